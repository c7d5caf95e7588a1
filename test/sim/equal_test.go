package sim

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"pgregory.net/rapid"

	"ticketrush/internal/testkit"
	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/internal/witness"
	"ticketrush/ledger"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// pair applies each step to both the Postgres ledger and the simulated one, and requires equal results.
type pair struct {
	*rapid.T
	db   *ledger.DB
	lane *ledger.Lane
	sim  *Ledger

	ctx      context.Context
	mostly   stepMix
	run      int
	event    stock.EventID
	segments []owner.SegmentRef
	engines  map[stock.SegmentNo]*stock.Segment
	holds    []heldBy
	wides    []uuid.UUID // multi-segment holds
	orders   []uuid.UUID
	grants   []stock.Untaken
	refs     []Payment
	external []uuid.UUID // external payments
	format   int32
	sent     []*owner.Batch
	sessions map[string]int64
	ids      uint64
	seen     map[string]int
}

type heldBy struct {
	id      uuid.UUID
	segment stock.SegmentNo
}

// stepMix selects the kind of step that dominates a sequence.
type stepMix int

const (
	allSorts       stepMix = iota
	mostlyWide             // multi-segment holds
	mostlyRefunds          // refunds, late payments and event cancellation
	mostlyMoves            // allocation moves
	mostlyHalts            // sales are halted and resumed
	mostlyExternal         // external payments
)

// hour is a time offset large enough to hide the difference between the two ledgers' clock readings.
const hour = int64(3600_000)

func nowMs() int64 { return time.Now().UnixMilli() }

// TestLedgerEqualsPostgres runs the same random sequences against package ledger on Postgres and against the simulated
// ledger. They cover sessions, claims, releases, loads, flushes from real engines, resends, fencing and the order life
// cycle. Every result and all final rows must be equal.
func TestLedgerEqualsPostgres(t *testing.T) {
	t.Parallel()
	compareLedgers(t, allSorts, []string{
		"outcome 0", "outcome 10", "outcome 11", "outcome 20", "outcome 21", "outcome 30", "limit 1", "limit 2", "limit 3",
		"outcome 41", "outcome 50", "outcome 51", "granted", "taken", "fenced", "resent", "claimed", "not claimed",
		"verdict 0", "verdict 1", "verdict 2", "verdict 3", "verdict 5", "verdict 7", "verdict 8", "issued 0", "loaded",
	})
}

// TestWideHoldsEqualPostgres is TestLedgerEqualsPostgres with mostly multi-segment holds.
func TestWideHoldsEqualPostgres(t *testing.T) {
	t.Parallel()
	compareLedgers(t, mostlyWide, []string{
		"outcome 60", "outcome 61", "wide begin 1", "wide begin 2", "wide begin 0", "wide begin -10", "wide begin -11",
		"wide begin -20", "wide begin -41", "wide begin -100", "wide begin limit 1",
		"wide begin limit 3", "named", "given back",
		"wide commit 0", "wide commit 60", "wide commit 62", "wide extend 0", "wide extend 10",
		"wide extend 20", "wide extend 30",
		"wide end 0", "wide end 10", "wide end 20", "wide end 21", "wide end 30", "wide order 0", "wide order 10",
		"wide order 20", "wide order 32", "wide order 62", "wide sold",
	})
}

// TestRefundsEqualPostgres is TestLedgerEqualsPostgres with mostly refunds, late payments and event cancellation.
func TestRefundsEqualPostgres(t *testing.T) {
	t.Parallel()
	compareLedgers(t, mostlyRefunds, []string{
		"refund 0", "refund 1", "refund 2", "refund 3", "refund 4", "refund 5", "refund 6", "sent true", "sent false",
		"voided true", "voided false", "to unsell", "verdict 15", "adopted 0", "adopted 1", "adopted 2",
		"adopted 3", "offered true", "offered false", "accepted 0", "accepted 1", "accepted 2", "accepted 3",
		"late decided 0", "late decided 1", "late decided 3", "late returned true", "late returned false", "cancelled",
		"mass refunded", "mass refund finished",
	})
}

// limitSequences lowers the default of -rapid.checks to 40, because 100 sequences take a minute on a real server.
var limitSequences = sync.OnceFunc(func() {
	if f := flag.Lookup("rapid.checks"); f.Value.String() == f.DefValue {
		if err := f.Value.Set("40"); err != nil {
			panic(err) // the value is a valid number
		}
	}
})

// compareLedgers runs random sequences against both ledgers, and fails unless they cover every case in musts.
func compareLedgers(t *testing.T, mostly stepMix, musts []string) {
	database := ledgertest.Database(t)
	db, err := ledger.Open(t.Context(), database.DSN, ledger.Options{AllowNoFsync: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { db.Close() })
	lane, err := db.OpenLane(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { lane.Close() })
	limitSequences()
	run, seen := 0, map[string]int{}
	check := func(rt *rapid.T) {
		run++
		p := &pair{T: rt, db: db, lane: lane, ctx: t.Context(), mostly: mostly, run: run, seen: seen,
			engines: map[stock.SegmentNo]*stock.Segment{}, sessions: map[string]int64{}}
		p.setFormat(ledger.FormatLevel)
		p.begin()
		if mostly == mostlyRefunds {
			for range rapid.IntRange(1, 3).Draw(rt, "orders") {
				p.buyOrder(rapid.Bool().Draw(rt, "late"))
			}
		}
		steps := rapid.IntRange(30, 160).Draw(rt, "steps")
		oldSteps := steps * rapid.IntRange(0, 3).Draw(rt, "thirds at format level 1") / 3
		for i := range steps {
			if i == 0 && oldSteps > 0 {
				p.setFormat(1)
			} else if i == oldSteps {
				p.setFormat(ledger.FormatLevel)
			}
			p.step()
		}
		p.compareRows()
		p.compareAllocations()
	}
	testkit.CheckCovering(t, musts, seen, check)
}

// setFormat sets the format level in Postgres. The simulated ledger has none: only external payments need a level.
func (p *pair) setFormat(level int32) {
	p.must(p.db.FormatSet(p.ctx, level))
	p.format = level
}

func (p *pair) must(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

func (p *pair) assertEqual(what string, fromPostgres, simulated any) {
	p.Helper()
	if a, b := fmt.Sprintf("%+v", fromPostgres), fmt.Sprintf("%+v", simulated); a != b {
		p.Fatalf("%s:\n  Postgres  %s\n  simulated %s", what, a, b)
	}
}

// holdLoadOrder returns a hold's sort rank in a loaded segment: live holds, then holds of sold seats, then legs.
func holdLoadOrder(h *owner.StoredHold) int {
	if h.Leg {
		return 9
	}
	return int(h.State)
}

// begin puts an event on sale in both ledgers, and copies the existing partition rows to the simulated one.
func (p *pair) begin() {
	p.sim = NewLedger(func() int64 { return time.Now().UnixMicro() })
	chart, err := p.db.ChartInsert(p.ctx, ledger.Chart{UID: uuid.New(), Name: "hall", Body: []byte("{}")})
	p.must(err)
	p.must(p.db.SQL().QueryRowContext(p.ctx, `SELECT coalesce(max(id), 0) + 1 FROM ledger.events`).Scan(&p.event))
	begins := 24 * time.Hour
	if rapid.IntRange(0, 5).Draw(p.T, "has begun") == 5 { // late payments are then refunded
		begins = -time.Hour
	}
	e := ledger.Event{
		UID: uuid.New(), Slug: fmt.Sprintf("run-%d", p.run), Name: "An event", Chart: chart, State: "on_sale",
		StartsAt: time.Now().Add(begins), Currency: "EUR",
		HoldTTL: time.Hour, MaxHoldTTL: time.Hour, SectionName: map[string]string{"A": "Hall"},
		Tiers: []ledger.Tier{{CategoryName: "A", TypeName: "adult", Face: 1}},
	}
	var seats []ledger.SeatInfo
	for no := stock.SegmentNo(1); no <= 4; no++ {
		ref := owner.SegmentRef{Event: p.event, Segment: no, Part: stock.PartitionOf(p.event, no)}
		area, places, home := no >= 3, hallOf(no).Capacity(), min(no, 3)
		p.engines[no] = stock.NewSegment(hallOf(no), p.event, no)
		if area {
			places = 6
			p.engines[no] = stock.NewShare(p.event, no, home, places)
		}
		p.segments = append(p.segments, ref)
		p.sim.AddSegment(ref, home, area, places)
		e.Segments = append(e.Segments, ledger.SegmentInfo{Segment: no, Part: ref.Part, Section: "A",
			Name: fmt.Sprint("S", no), Area: area, Home: home, Capacity: places})
		for i := range places {
			if !area {
				seats = append(seats, ledger.SeatInfo{Seat: stock.NewSeatID(no, i), Label: fmt.Sprintf("%d-%d", no, i)})
			}
		}
		p.copyPartition(ref.Part)
	}
	p.sim.events[p.event].begins = time.Now().Add(begins).UnixMilli()
	id, err := p.db.EventInsert(p.ctx, e, seats)
	p.must(err)
	p.assertEqual("event", id, p.event)
	for i, ref := range p.segments {
		if slices.ContainsFunc(p.segments[:i], func(other owner.SegmentRef) bool { return other.Part == ref.Part }) {
			p.Skip("two segments share a partition, but this test builds one work per segment")
		}
	}
	p.must(p.db.SQL().QueryRowContext(p.ctx, `SELECT coalesce(max(id), 0) FROM ledger.sess`).Scan(&p.sim.lastSess))
	p.sim.Digest = func(b *owner.Batch, work int) (digest []byte) {
		w := &b.Works[work]
		p.must(p.db.SQL().QueryRowContext(p.ctx, `SELECT digest FROM ledger.flush_batches WHERE part = $1 AND seq = $2`,
			int32(w.Part), w.Seq).Scan(&digest))
		return digest
	}
	for _, node := range []string{"n1", "n2"} {
		p.open(node)
	}
	p.claim("n1")
}

// copyPartition copies a partition's row to the simulated ledger and ends its owner's session.
func (p *pair) copyPartition(part stock.PartitionID) {
	row := p.sim.part(part)
	var head []byte
	p.must(p.db.SQL().QueryRowContext(p.ctx,
		`UPDATE ledger.part SET session = 0 WHERE part = $1 RETURNING epoch, released, applied_seq, head_hash`, int32(part)).
		Scan(&row.epoch, &row.released, &row.seq, &head))
	copy(row.head[:], head)
}

func (p *pair) id() uuid.UUID {
	p.ids++
	return uuid.NewSHA1(uuid.NameSpaceOID, fmt.Appendf(nil, "%d/%d", p.run, p.ids))
}

func (p *pair) open(node string) {
	id, err := p.db.SessionOpen(p.ctx, node, node+":1", node+":2", time.Hour)
	p.must(err)
	p.assertEqual("session", id, p.sim.SessionOpen(node, uuid.Nil, time.Hour.Microseconds()))
	p.sessions[node] = id
}

func (p *pair) node() string { return rapid.SampledFrom([]string{"n1", "n2"}).Draw(p.T, "node") }

// step runs one random step. rapid favours low numbers, so the first cases are the most frequent.
func (p *pair) step() {
	switch what := rapid.IntRange(0, 30).Draw(p.T, "what"); {
	case p.mostly == mostlyHalts && what%3 == 2:
		p.haltedSteps()
	case p.mostly == mostlyExternal && what%4 == 3:
		p.postSaleStepAny()
	case p.mostly == mostlyExternal && what%4 < 2:
		p.externalStep()
	case p.mostly == mostlyWide && what < 12:
		p.wide()
	case p.mostly == mostlyRefunds && what < 20:
		p.postSaleStepAny()
	case what < 10 || p.mostly == mostlyWide && what < 16:
		p.flush()
	case what < 11:
		p.wide()
	case what < 23:
		p.orderStep()
	case what < 25:
		p.resend()
	case what < 27:
		p.load()
	case what < 28:
		p.release()
	case what < 29:
		p.session()
	default:
		p.claim(p.node())
	}
}

// session randomly renews, ends, expires or reopens a session.
func (p *pair) session() {
	node := p.node()
	id := p.sessions[node]
	switch rapid.IntRange(0, 4).Draw(p.T, "session") {
	case 0:
		p.must(p.db.SessionEnd(p.ctx, id))
		p.sim.SessionEnd(id, uuid.Nil)
	case 1:
		_, err := p.db.SQL().ExecContext(p.ctx,
			`UPDATE ledger.sess SET expires_at = clock_timestamp() - interval '1 s' WHERE id = $1`, id)
		p.must(err)
		p.sim.sessions[id].expires = p.sim.Clock() - 1_000_000
	case 2:
		p.open(node)
	default:
		last := witness.Session{ID: id, Renewals: p.sim.sessions[id].renewals}
		last.Renewals += rapid.Int64Range(-1, 1).Draw(p.T, "acknowledged renewals")
		renewed, alive, err := p.db.Probe(uuid.Nil).RenewSession(p.ctx, last, time.Hour)
		p.must(err)
		simulated, simulatedAlive := p.sim.SessionRenew(last, time.Hour.Microseconds())
		p.assertEqual("renewal", []any{renewed, alive}, []any{simulated, simulatedAlive})
	}
}

func (p *pair) claim(node string) {
	var parts []stock.PartitionID
	for _, ref := range p.segments {
		if rapid.IntRange(0, 4).Draw(p.T, "asks") > 0 {
			parts = append(parts, ref.Part)
		}
	}
	claimed, err := p.db.Claim(p.ctx, p.sessions[node], node, parts)
	p.must(err)
	p.assertEqual("claim", claimed, p.sim.Claim(p.sessions[node], node, parts))
	p.seen["claimed"] += len(claimed)
	p.seen["not claimed"] += len(parts) - len(claimed)
}

func (p *pair) release() {
	ref := rapid.SampledFrom(p.segments).Draw(p.T, "segment")
	node := p.node()
	r := owner.PartRelease{Part: ref.Part, Epoch: p.sim.part(ref.Part).epoch, Lives: p.engines[ref.Segment].Lives(nowMs())}
	p.must(p.db.ReleaseParts(p.ctx, p.sessions[node], []owner.PartRelease{r}))
	p.sim.Release(p.sessions[node], []owner.PartRelease{r})
}

// load loads a random partition from both ledgers, compares the rows, and rebuilds its engine.
func (p *pair) load() { p.loadPart(rapid.SampledFrom(p.segments).Draw(p.T, "segment")) }

func (p *pair) loadPart(ref owner.SegmentRef) {
	loaded, err := p.db.Load(p.ctx, []stock.PartitionID{ref.Part})
	p.must(err)
	var fromPostgres []owner.StoredSegment
	for _, s := range loaded {
		if s.Event == p.event {
			fromPostgres = append(fromPostgres, withoutClockFields(s))
		}
	}
	simulated := p.sim.Load([]stock.PartitionID{ref.Part}, nil)
	p.assertEqual("load", fromPostgres, simulated)
	for i := range simulated {
		s := &simulated[i]
		engine := stock.NewShare(s.Event, s.Segment, s.Home, s.Capacity)
		if !s.Area {
			engine = stock.NewSegment(hallOf(s.Segment), s.Event, s.Segment)
		}
		var holds []stock.HoldRow
		for _, h := range s.Holds {
			holds = append(holds, h.HoldRow)
		}
		p.must(engine.Load(s.Seats, holds, s.AreaRow))
		p.engines[s.Segment] = engine
	}
	p.seen["loaded"]++
}

// withoutClockFields clears the values that depend on each ledger's own clock, and sorts the holds.
func withoutClockFields(s owner.StoredSegment) owner.StoredSegment {
	for i := range s.Holds {
		if h := &s.Holds[i]; h.State == holdTrying || h.State == holdDropped {
			h.Deadline, h.MaxExpires = 0, 0
		}
	}
	slices.SortStableFunc(s.Holds, func(a, b owner.StoredHold) int {
		return cmp.Or(cmp.Compare(holdLoadOrder(&a), holdLoadOrder(&b)), byID(a.ID, b.ID))
	})
	return s
}
