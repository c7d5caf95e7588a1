package draw

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"ticketrush/internal/testkit"
)

func mustReceipt(tb testing.TB, d *Drawn, tid Tid) (*Receipt, []byte) {
	tb.Helper()
	r, ok := d.Receipt(tid)
	if !ok {
		tb.Fatalf("no receipt for %x", tid)
	}
	text, err := json.Marshal(r)
	if err != nil {
		tb.Fatal(err)
	}
	return r, text
}

func TestEveryMembersReceiptVerifies(t *testing.T) {
	t.Parallel()
	for _, n := range []int{1, 2, 3, 255, 256, 257, 1000} {
		d := mustDraw(t, numberedList(t, n), testEntered)
		terms := d.Terms()
		seen := map[int64]bool{}
		for i := range n {
			r, text := mustReceipt(t, d, testTid(i))
			parsed, err := ParseReceipt(text)
			if err != nil || !reflect.DeepEqual(parsed, r) {
				t.Fatalf("%d of %d: %v\n%s", i, n, err, text)
			}
			if err := parsed.Verify(Trusted{Commitment: terms.Commitment, Root: terms.Root}); err != nil {
				t.Fatalf("%d of %d: %v\n%s", i, n, err, text)
			}
			seen[r.Ordinal] = true
		}
		if len(seen) != n {
			t.Errorf("got %d distinct ordinals, want %d", len(seen), n)
		}
		if r, ok := d.Receipt(testTid(n)); ok {
			t.Errorf("got a receipt for a tid that is not on the list: %+v", r)
		}
	}
}

// TestAnyChangedByteFails flips bits in each byte of a receipt. It may still verify only if the parsed value is
// unchanged apart from the ordinal, which a receipt does not prove.
func TestAnyChangedByteFails(t *testing.T) {
	testkit.SkipIfShort(t, "is slow")
	t.Parallel()
	for _, beacon := range []Beacon{{}, testEntered, round1000} {
		d := mustDraw(t, numberedList(t, 300), beacon)
		r, text := mustReceipt(t, d, testTid(7))
		changes := []byte{1, 2, 4, 8, 16, 32, 64, 128}
		if beacon.Mode() == ModeDrand {
			changes = []byte{1} // each signature check takes two milliseconds
		}
		for i := range text {
			for _, change := range changes {
				changed := append([]byte(nil), text...)
				changed[i] ^= change
				got, err := ParseReceipt(changed)
				if err != nil {
					continue
				}
				if got.Ordinal >= 1 && got.Ordinal <= got.N {
					got.Ordinal = r.Ordinal
				}
				if err := got.Verify(Trusted{}); err == nil && !reflect.DeepEqual(got, r) {
					t.Fatalf("receipt verifies with byte %d set to %q instead of %q:\n%s", i, changed[i], text[i], changed)
				}
			}
		}
	}
}

// TestReceiptsOfAnotherDrawFail replaces whole fields with those of another valid draw.
func TestReceiptsOfAnotherDrawFail(t *testing.T) {
	t.Parallel()
	a, b := mustDraw(t, numberedList(t, 300), testEntered), mustDraw(t, numberedList(t, 301),
		Beacon{Source: "dice", Value: "5", Round: 2})
	other := Secret(sequentialBytes(77))
	for name, tc := range map[string]struct {
		change func(r, foreign *Receipt)
		step   Step
	}{
		"format":     {func(r, _ *Receipt) { r.Format = "ticketrush-receipt/2" }, StepFormat},
		"rule":       {func(r, _ *Receipt) { r.Rule = "ticketrush/draw/v2" }, StepFormat},
		"room":       {func(r, _ *Receipt) { r.Room = "autumn-tour" }, StepRank},
		"edition":    {func(r, _ *Receipt) { r.Edition++ }, StepRank},
		"commitment": {func(r, _ *Receipt) { r.Commitment[5]++ }, StepSecret},
		"secret":     {func(r, _ *Receipt) { r.Secret = other }, StepSecret},
		"both":       {func(r, _ *Receipt) { r.Secret, r.Commitment = other, other.Commitment() }, StepRank},
		"root":       {func(r, f *Receipt) { r.Root = f.Root }, StepInclusion},
		// The inclusion proof is also valid in a tree of 301 leaves, so only the seed detects a wrong N.
		"n":           {func(r, _ *Receipt) { r.N++ }, StepRank},
		"beacon":      {func(r, f *Receipt) { r.Beacon = f.Beacon }, StepRank},
		"no beacon":   {func(r, _ *Receipt) { r.Beacon = Beacon{} }, StepRank},
		"tid":         {func(r, f *Receipt) { r.Tid = f.Tid }, StepInclusion},
		"index":       {func(r, _ *Receipt) { r.Index ^= 1 }, StepInclusion},
		"index < 0":   {func(r, _ *Receipt) { r.Index = -1 }, StepInclusion},
		"index = n":   {func(r, _ *Receipt) { r.Index = r.N }, StepInclusion},
		"short path":  {func(r, _ *Receipt) { r.Path = r.Path[1:] }, StepInclusion},
		"long path":   {func(r, _ *Receipt) { r.Path = append(r.Path, PathHash{}) }, StepInclusion},
		"no path":     {func(r, _ *Receipt) { r.Path = nil }, StepInclusion},
		"rank":        {func(r, _ *Receipt) { r.Rank-- }, StepRank},
		"priority":    {func(r, _ *Receipt) { r.Rank &= belowLobby }, StepRank},
		"ordinal 0":   {func(r, _ *Receipt) { r.Ordinal = 0 }, StepOrdinal},
		"ordinal > n": {func(r, _ *Receipt) { r.Ordinal = r.N + 1 }, StepOrdinal},
		"n < 0":       {func(r, _ *Receipt) { r.N = -1 }, StepFormat},
	} {
		r, _ := mustReceipt(t, a, firstTid(a))
		foreign, _ := mustReceipt(t, b, testTid(8))
		tc.change(r, foreign)
		var f *Fault
		if err := r.Verify(Trusted{}); !errors.As(err, &f) || f.Step != tc.step {
			t.Errorf("%s: %v, want the step %q", name, err, tc.step)
		}
	}
	r, _ := mustReceipt(t, a, testTid(7))
	foreign := b.Terms()
	for step, known := range map[Step]Trusted{StepRoot: {Root: foreign.Root}, StepCommitment: {Commitment: foreign.Root}} {
		var f *Fault
		if err := r.Verify(known); !errors.As(err, &f) || f.Step != step || !errors.Is(err, errNotPublished) {
			t.Errorf("%s: %v", step, err)
		}
	}
}

// firstTid returns the smallest tid, whose inclusion proof has the same length in a list with one more tid.
func firstTid(d *Drawn) Tid {
	for tid := range d.Tids() {
		return tid
	}
	panic("empty")
}

func TestMalformedReceipts(t *testing.T) {
	t.Parallel()
	_, good := mustReceipt(t, mustDraw(t, numberedList(t, 3), testEntered), testTid(1))
	swap := func(was, is string) string {
		if !strings.Contains(string(good), was) {
			t.Fatalf("%s does not contain %s", good, was)
		}
		return strings.Replace(string(good), was, is, 1)
	}
	for name, text := range map[string]string{
		"nothing":       "",
		"null":          "null",
		"a list":        "[]",
		"two":           string(good) + string(good),
		"unknown field": swap(`"tid"`, `"who"`),
		"short tid":     swap(`"tid":"`, `"tid":"00`),
		"rank number":   swap(`"rank":"`, `"rank":7,"x":"`),
		"big":           string(good) + strings.Repeat(" ", receiptMax),
		"path":          swap(`"path":["`, `"path":["AAAA","`),
		"loose base64":  swap(`"path":["`, `"path":["AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAB=","`),
	} {
		r, err := ParseReceipt([]byte(text))
		if err == nil {
			err = r.Verify(Trusted{})
		}
		var f *Fault
		if !errors.As(err, &f) || f.Step != StepFormat {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// FuzzReceipt checks that no receipt with a wrong tid, rank or N verifies against a draw's root.
func FuzzReceipt(f *testing.F) {
	d := mustDraw(f, numberedList(f, 40), testEntered)
	terms := d.Terms()
	for i := range 40 {
		_, text := mustReceipt(f, d, testTid(i))
		f.Add(text)
	}
	f.Add([]byte(fmt.Sprintf(`{"format":%q,"rule":%q,"room":"r","n":1}`, ReceiptFormat, Rule)))
	f.Fuzz(func(t *testing.T, text []byte) {
		r, err := ParseReceipt(text)
		if err != nil || r.Verify(Trusted{Commitment: terms.Commitment, Root: terms.Root}) != nil || r.Terms != terms {
			return
		}
		if rank, _, ok := d.Place(Tid(r.Tid)); !ok || rank != r.Rank {
			t.Fatalf("a receipt that is not in the draw verifies: %s", text)
		}
	})
}

func TestRandomReceiptsOfRandomDraws(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		d := mustDraw(t, listOf(t, tidsGen.Filter(func(tids []Tid) bool { return len(tids) > 0 }).Draw(rt, "tids")...),
			Beacon{})
		index := rapid.Int64Range(0, d.N()-1).Draw(rt, "index")
		r, ok := d.Receipt(*d.list.at(index))
		if !ok || r.Index != index {
			rt.Fatalf("%+v", r)
		}
		if err := r.Verify(Trusted{Root: d.Root()}); err != nil {
			rt.Fatal(err)
		}
	})
}
