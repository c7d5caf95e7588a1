package ledger_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/db"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

func claimedParts(c []owner.Claim) (parts []stock.PartitionID) {
	for _, p := range c {
		parts = append(parts, p.Part)
	}
	return parts
}

func (b *bench) openSession(node string, ttl time.Duration) int64 {
	b.t.Helper()
	id, err := b.db.SessionOpen(b.t.Context(), node, node+":api", node+":internal", ttl)
	if err != nil {
		b.t.Fatal(err)
	}
	return id
}

func TestClaim(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	other := b.openSession("n2", time.Minute)
	dead := b.openSession("n3", time.Minute)
	if err := b.db.SessionEnd(t.Context(), dead); err != nil {
		t.Fatal(err)
	}
	mine := b.openSession("n1", time.Minute) // a restart of the node that owns 7 and 8
	for _, c := range []struct {
		name    string
		session int64
		node    string
		parts   []stock.PartitionID
		want    []stock.PartitionID
	}{
		{"free", other, "n2", []stock.PartitionID{20, 10}, []stock.PartitionID{10, 20}},
		{"owned by a live node", other, "n2", []stock.PartitionID{testPart, areaPart}, nil},
		{"with a session that is over", dead, "n3", []stock.PartitionID{30}, nil},
		{"with a session that never was", 999999, "n4", []stock.PartitionID{30}, nil},
		{"its own, after a restart", mine, "n1", []stock.PartitionID{testPart, areaPart}, []stock.PartitionID{testPart,
			areaPart}},
		{"none", mine, "n1", nil, nil},
	} {
		got, err := b.db.Claim(t.Context(), c.session, c.node, c.parts)
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		if !slices.Equal(claimedParts(got), c.want) {
			t.Errorf("%s: claimed %v, want %v", c.name, claimedParts(got), c.want)
		}
	}
	owners, err := b.db.PartOwners(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	want := db.PartOwnersRow{Part: 10, Epoch: 1, Session: other, Node: "n2", APIAddr: "n2:api",
		InternalAddr: "n2:internal", Live: true}
	if !slices.Contains(owners, want) {
		t.Errorf("the owners are %+v, want among them %+v", owners, want)
	}
	if n := b.queryInt(`SELECT count(*) FROM ledger.part_epochs WHERE part = $1`, testPart); n != 2 {
		t.Errorf("%d epochs of the partition are recorded, want 2", n)
	}
}

func TestClaimAfterExpiry(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	other := b.openSession("n2", time.Minute)
	b.exec(`UPDATE ledger.sess SET expires_at = clock_timestamp() - interval '1 ms' WHERE id = $1`, b.session)
	if alive, err := b.db.SessionRenew(t.Context(), b.session, time.Minute); err != nil || alive {
		t.Errorf("a session that has expired is renewed: %v, %v", alive, err)
	}
	got, err := b.db.Claim(t.Context(), other, "n2", []stock.PartitionID{testPart})
	if err != nil || len(got) != 1 || got[0].Epoch != 2 {
		t.Fatalf("claimed %+v, %v; want epoch 2", got, err)
	}
}

func TestSessionRenew(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	if alive, err := b.db.SessionRenew(t.Context(), b.session, time.Hour); err != nil || !alive {
		t.Fatalf("renew: %v, %v", alive, err)
	}
	if n := b.queryInt(`SELECT count(*) FROM ledger.sess WHERE id = $1
		AND expires_at > clock_timestamp() + interval '59 min'`, b.session); n != 1 {
		t.Error("the renewal did not prolong the session")
	}
	if err := b.db.SessionEnd(t.Context(), b.session); err != nil {
		t.Fatal(err)
	}
	if alive, err := b.db.SessionRenew(t.Context(), b.session, time.Hour); err != nil || alive {
		t.Errorf("a session that has ended is renewed: %v, %v", alive, err)
	}
}

// A claim skips a partition that a flush has locked, and a later claim sees the flush's writes.
func TestClaimDuringAFlush(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	other := b.openSession("n2", time.Minute)
	if err := b.db.SessionEnd(t.Context(), b.session); err != nil {
		t.Fatal(err)
	}
	tx, err := b.db.SQL().BeginTx(t.Context(), nil) // simulates a flush in flight
	if err != nil {
		t.Fatal(err)
	}
	defer tx.Rollback()
	if _, err := tx.Exec(`SELECT 1 FROM ledger.part WHERE part = $1 FOR NO KEY UPDATE`, testPart); err != nil {
		t.Fatal(err)
	}
	got, err := b.db.Claim(t.Context(), other, "n2", []stock.PartitionID{testPart, areaPart})
	if err != nil || !slices.Equal(claimedParts(got), []stock.PartitionID{areaPart}) {
		t.Fatalf("claimed %v, %v; want only the partition that is not locked", claimedParts(got), err)
	}
	if err := tx.Rollback(); err != nil {
		t.Fatal(err)
	}
	// The old owner's session has expired, but the partition is unclaimed. Its flush still commits, and the successor
	// loads it.
	_, h := b.hold(seatID(3))
	b.want(b.flush(h), applied)
	got, err = b.db.Claim(t.Context(), other, "n2", []stock.PartitionID{testPart})
	if err != nil || len(got) != 1 || got[0].Seq != 1 {
		t.Fatalf("claimed %+v, %v; want applied_seq 1", got, err)
	}
	loaded, err := b.db.Load(t.Context(), []stock.PartitionID{testPart})
	if err != nil || len(loaded) != 1 || len(loaded[0].Seats) != 1 || len(loaded[0].Holds) != 1 ||
		loaded[0].Holds[0].RemainingMs >= 0 {
		t.Fatalf("loaded %+v, %v; want the seat and its hold", loaded, err)
	}
}

// When two nodes claim the same partitions concurrently, each partition is claimed exactly once.
func TestClaimRace(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	parts := make([]stock.PartitionID, 200)
	for i := range parts {
		parts[i] = stock.PartitionID(1000 + i)
	}
	b.exec(`UPDATE ledger.part SET session = $1 WHERE part >= 1000`, b.session) // owned by a node that dies
	if err := b.db.SessionEnd(t.Context(), b.session); err != nil {
		t.Fatal(err)
	}
	results := make(chan []owner.Claim)
	for _, node := range []string{"n2", "n3", "n4", "n5"} {
		session := b.openSession(node, time.Minute)
		go func() {
			got, err := b.db.Claim(t.Context(), session, node, parts)
			if err != nil {
				t.Error(err)
			}
			results <- got
		}()
	}
	for range 4 {
		for _, c := range <-results {
			if c.Epoch != 1 {
				t.Errorf("partition %d was claimed twice: epoch %d", c.Part, c.Epoch)
			}
		}
	}
}

func TestReleaseParts(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	id, h := b.hold(seatID(0))
	unit, u := b.hold(unitID(1))
	b.want(b.flush(h), applied)
	b.want(b.flush(u), applied)
	err := b.db.ReleaseParts(t.Context(), b.session, []owner.PartRelease{
		{Part: testPart, Epoch: b.epoch[testPart], Lives: []stock.Life{{Hold: id, RemainingMs: 1500}}},
		// already owned by another session
		{Part: areaPart, Epoch: b.epoch[areaPart] + 1, Lives: []stock.Life{{Hold: unit, RemainingMs: 1000}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	loaded, err := b.db.Load(t.Context(), []stock.PartitionID{testPart, areaPart})
	if err != nil {
		t.Fatal(err)
	}
	remaining := map[uuid.UUID]int64{}
	for _, s := range loaded {
		for _, h := range s.Holds {
			remaining[h.ID] = h.RemainingMs
		}
	}
	if remaining[id] != 1500 || remaining[unit] >= 0 {
		t.Errorf("the remaining TTLs are %v", remaining)
	}
	got, err := b.db.Claim(t.Context(), b.openSession("n2", time.Minute), "n2", []stock.PartitionID{testPart, areaPart})
	if err != nil || !slices.Equal(claimedParts(got), []stock.PartitionID{testPart}) {
		t.Errorf("the next node claimed %v, %v; want the one that was released", claimedParts(got), err)
	}
	_, late := b.hold(seatID(1))
	results, err := b.lane.Flush(b.batch(late))
	if err != nil || !results[0].Fenced {
		t.Errorf("a flush after the release gives %+v, %v; want fenced", results, err)
	}
}

// Load skips past events, except for segments with holds. LoadSegments still reads them, as a refund needs.
func TestLoadSkipsPastEvents(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	b.sellSeats(uuid.New(), seatID(0), seatID(1))
	_, u := b.hold(unitID(1))
	b.want(b.flush(u), applied)
	for past, ends := range map[string]string{
		"in progress":                   `starts_at = now() - interval '30 hours', ends_at = now() + interval '1 hour'`,
		"it has begun, no end is known": `starts_at = now() - interval '23 hours', ends_at = NULL`,
		"over: it has ended": `starts_at = now() - interval '3 hours', ends_at = now() - interval '1 ` +
			`second'`,
		"over: it began a day ago":            `starts_at = now() - interval '25 hours', ends_at = NULL`,
		"it was postponed after it had ended": `starts_at = now() + interval '30 days', ends_at = NULL`,
	} {
		b.exec(`UPDATE ledger.events SET ` + ends)
		loaded, err := b.db.Load(t.Context(), []stock.PartitionID{testPart, areaPart})
		if err != nil {
			t.Fatal(err)
		}
		segments, seats := 2, 3
		if strings.HasPrefix(past, "over") {
			segments, seats = 1, 1 // the area, which has a held unit
		}
		read := 0
		for _, s := range loaded {
			read += len(s.Seats)
		}
		if len(loaded) != segments || read != seats {
			t.Errorf("%s: %d segments and %d seats were read, want %d and %d", past, len(loaded), read, segments, seats)
		}
		named, err := b.db.LoadSegments(t.Context(), b.event, []stock.SegmentNo{testSegment})
		if err != nil || len(named) != 1 || len(named[0].Seats) != 2 || len(named[0].Holds) != 1 {
			t.Errorf("%s: the segment by its name is %+v, %v", past, named, err)
		}
	}
}

func TestLoad(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	buyer := uuid.New()
	_, sold1 := b.sellSeats(buyer, seatID(0), seatID(1))
	id, h := b.hold(seatID(2))
	b.want(b.flush(limited(h, buyer, 4)), applied)
	loaded, err := b.db.LoadSegments(t.Context(), b.event, []stock.SegmentNo{testSegment})
	if err != nil {
		t.Fatal(err)
	}
	if len(loaded) != 1 || loaded[0].Sold != 2 || loaded[0].Held != 1 || loaded[0].Capacity != testSeats {
		t.Fatalf("segments %+v", loaded)
	}
	if seats := loaded[0].Seats; len(seats) != 3 || seats[0].State != sold || seats[0].Order != sold1 ||
		seats[2].State != held || seats[2].Hold != id {
		t.Errorf("seats %+v", seats)
	}
	// The hold of sold seats has ended, but a refund needs its limit entries.
	if len(loaded[0].Holds) != 2 {
		t.Fatalf("holds %+v, want the live one and the one of the sold seats", loaded[0].Holds)
	}
	for _, h := range loaded[0].Holds {
		if len(h.Quotas) != 1 || h.Quotas[0].Key != buyer || h.Quotas[0].Limit != 4 {
			t.Errorf("the hold's limits are %+v", h.Quotas)
		}
	}
	row, seats, err := b.db.HoldByID(t.Context(), id)
	if err != nil || row.State != 1 || len(seats) != 1 || seats[0].Label != "A-1-02" {
		t.Errorf("the hold is %+v %+v, %v", row, seats, err)
	}
	if _, _, err := b.db.HoldByID(t.Context(), uuid.New()); !errors.Is(err, ledger.ErrNotFound) {
		t.Errorf("an unknown hold gives %v", err)
	}
}
