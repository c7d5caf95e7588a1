package draw

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"ticketrush/internal/testkit"
)

const (
	scriptBytesMax = 3 << 10
	scriptMillis   = 50.0
)

func TestScriptIsSmall(t *testing.T) {
	t.Parallel()
	if len(VerifyScript) > scriptBytesMax {
		t.Errorf("verify.js has %d bytes, want at most %d", len(VerifyScript), scriptBytesMax)
	}
}

// scriptCase is a receipt and the result of verifying it in Go.
type scriptCase struct {
	Receipt json.RawMessage `json:"receipt"`
	Known   map[string]Hash `json:"known,omitempty"`
	Step    Step            `json:"step"`
}

// TestScriptAgreesWithGo checks that verify.js and Go report the same step for valid and bit-flipped receipts. It needs
// Node.js; `make browser` also runs the script, in Chromium.
func TestScriptAgreesWithGo(t *testing.T) {
	testkit.SkipIfShort(t, "is slow")
	t.Parallel()
	node, err := exec.LookPath("node")
	if err != nil {
		t.Log("Node.js is not installed")
		return
	}
	var cases []scriptCase
	for n, beacon := range map[int]Beacon{1: {}, 2: round1000, 3: testEntered, 7: {}, 300: testEntered} {
		d := mustDraw(t, numberedList(t, n), beacon)
		for i := range min(n, 8) {
			_, text := mustReceipt(t, d, testTid(i))
			cases = append(cases, verifyInGo(text, Trusted{}))
		}
		_, text := mustReceipt(t, d, testTid(0))
		terms := d.Terms()
		other := terms.Root
		other[0]++
		cases = append(cases, verifyInGo(text, Trusted{terms.Commitment, terms.Root}), verifyInGo(text, Trusted{Root: other}),
			verifyInGo(text, Trusted{Commitment: other}))
		cases = append(cases, verifyInGo(bytes.Replace(text, []byte(`"ordinal":`), []byte(`"ordinal":9`), 1), Trusted{}))
		cases = append(cases, flips(text)...)
	}
	runScript(t, node, cases)
}

// verifyInGo returns a test case with the result of the Go implementation.
func verifyInGo(text []byte, known Trusted) scriptCase {
	c := scriptCase{Receipt: text, Known: map[string]Hash{}}
	if known.Commitment != (Hash{}) {
		c.Known["commitment"] = known.Commitment
	}
	if known.Root != (Hash{}) {
		c.Known["root"] = known.Root
	}
	r, err := ParseReceipt(text)
	if err == nil {
		err = r.Verify(known)
	}
	if f := (*Fault)(nil); errors.As(err, &f) {
		c.Step = f.Step
	}
	return c
}

// flips returns receipts with one bit flipped in each byte. It omits changes that Go and JavaScript parse differently
// (the case or repetition of field names), and the drand signature, which the script does not check.
func flips(text []byte) (cases []scriptCase) {
	for i := range text {
		changed := append([]byte(nil), text...)
		changed[i] ^= 1 << (i % 7)
		var fields map[string]any
		if json.Unmarshal(changed, &fields) != nil || !sameNames(text, changed) {
			continue
		}
		if c := verifyInGo(changed, Trusted{}); c.Step != StepBeacon {
			cases = append(cases, c)
		}
	}
	return cases
}

func sameNames(a, b []byte) bool {
	names := func(text []byte) (out []string) {
		dec := json.NewDecoder(bytes.NewReader(text))
		for {
			tok, err := dec.Token()
			if err != nil {
				return out
			}
			if s, ok := tok.(string); ok {
				switch s {
				case "format", "room", "edition", "rule", "commitment", "secret", "root", "n", "beacon", "source", "round", "value",
					"signature", "tid", "index", "path", "rank", "ordinal":
					out = append(out, s)
				}
			}
		}
	}
	return fmt.Sprint(names(a)) == fmt.Sprint(names(b))
}

// runScript verifies the cases with Node.js and compares the results.
func runScript(t *testing.T, node string, cases []scriptCase) {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "verify.mjs"), VerifyScript, 0o600); err != nil {
		t.Fatal(err)
	}
	const runner = `
import { verify } from './verify.mjs';
let text = '';
for await (const piece of process.stdin) text += piece;
const cases = JSON.parse(text);
const out = [];
for (const { receipt, known } of cases) out.push(await verify(receipt, known));
console.log(JSON.stringify(out));`
	input, err := json.Marshal(cases)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), node, "--input-type=module", "-e", runner)
	cmd.Dir, cmd.Stdin, cmd.Stderr = dir, bytes.NewReader(input), os.Stderr
	answer, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	var got []struct {
		OK   bool `json:"ok"`
		Step Step `json:"step"`
	}
	if err := json.Unmarshal(answer, &got); err != nil || len(got) != len(cases) {
		t.Fatalf("got %d results, want %d; error %v", len(got), len(cases), err)
	}
	bad, steps := 0, map[Step]int{}
	for i, c := range cases {
		steps[c.Step]++
		if c.Step == StepFormat && got[i].Step == StepRank {
			continue // the script does not distinguish a non-numeric rank from a wrong one
		}
		if got[i].Step != c.Step || got[i].OK != (c.Step == "") {
			if bad++; bad < 5 {
				t.Errorf("script result = %+v, want step %q for %s", got[i], c.Step, c.Receipt)
			}
		}
	}
	for _, step := range []Step{"", StepFormat, StepCommitment, StepRoot, StepSecret,
		StepInclusion, StepRank, StepOrdinal} {
		if steps[step] == 0 {
			t.Errorf("no case covers step %q", step)
		}
	}
	t.Logf("%d cases, %d wrong: %v", len(cases), bad, steps)
}
