package ledger_test

import (
	"errors"
	"maps"
	"strings"
	"testing"

	"github.com/google/uuid"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// shareSegment is a second segment of the area, in the partition after the area's.
const (
	shareSegment = 3
	sharePart    = 9
	sharePlaces  = 50
)

// splitArea adds a second segment to the area, owned by the same node.
func (b *bench) splitArea() {
	b.t.Helper()
	b.exec(`INSERT INTO ledger.segments(event, segment, part, section, name, area, score, home, opened, capacity)
		VALUES ($1, $2, $3, 'F', 'floor (2)', true, 0, $4, $5, $5)`,
		b.event, shareSegment, sharePart, areaSegment, sharePlaces)
	claimed, err := b.db.Claim(b.t.Context(), b.session, "n1", []stock.PartitionID{sharePart})
	if err != nil || len(claimed) != 1 {
		b.t.Fatalf("claimed %v, %v", claimed, err)
	}
	b.epoch[sharePart], b.seq[sharePart] = claimed[0].Epoch, claimed[0].Seq
}

// grant builds one side of a transfer of n units between segment and other.
func (b *bench) grant(kind stock.Kind, id uuid.UUID, segment, other stock.SegmentNo, n int32) stock.Op {
	return stock.Op{Kind: kind, Event: b.event, Segment: segment, Other: other, Area: true, Hold: id, Quantity: n,
		Deadline: b.now.UnixMilli(), MaxExpires: b.now.UnixMilli()}
}

// flushAt sends operations as the next batch of a partition.
func (b *bench) flushAt(part stock.PartitionID, ops ...stock.Op) []stock.Outcome {
	b.t.Helper()
	return b.send(&owner.Batch{ID: uuid.New(), Session: b.session, Now: b.now.UnixMilli(),
		Works: []owner.Work{{Part: part, Epoch: b.epoch[part], Seq: b.seq[part] + 1, Ops: pointers(ops)}}})
}

// wantCapacities compares the capacities of the area's segments.
func (b *bench) wantCapacities(home, share int) {
	b.t.Helper()
	for segment, want := range map[int]int{areaSegment: home, shareSegment: share} {
		if got := b.queryInt(`SELECT capacity FROM ledger.segments WHERE event = $1 AND segment = $2`, b.event,
			segment); got != want {
			b.t.Errorf("segment %d has a capacity of %d, want %d", segment, got, want)
		}
	}
}

func TestGrantIsTakenOnce(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	b.splitArea()
	id := uuid.New()
	out, in := b.grant(grantOut, id, areaSegment, shareSegment, 30), b.grant(grantIn, id, shareSegment, areaSegment, 30)
	b.want(b.flushAt(sharePart, in), grantGone) // not sent yet
	b.want(b.flush(out), applied)
	b.wantCapacities(70, 50)
	b.wantClean()
	untaken, err := b.db.GrantsUntaken(t.Context(), 10)
	if err != nil || len(untaken) != 1 ||
		untaken[0] != (stock.Untaken{ID: id, Event: b.event,
			Grant: stock.Grant{From: areaSegment, To: shareSegment, Quantity: 30}}) {
		t.Fatalf("untaken grants %+v, %v", untaken, err)
	}
	b.want(b.flush(out), replay) // repeated with the same ID
	wrong := in
	wrong.Quantity++
	b.want(b.flushAt(sharePart, wrong), grantGone)
	wrong = in
	wrong.Segment, wrong.Other = areaSegment, shareSegment
	b.want(b.flush(wrong), grantGone) // not for this segment
	b.want(b.flushAt(sharePart, in), applied)
	b.want(b.flushAt(sharePart, in), grantGone)
	b.wantCapacities(70, 80)
	b.wantClean()
	if untaken, _ = b.db.GrantsUntaken(t.Context(), 10); len(untaken) != 0 {
		t.Errorf("still untaken: %+v", untaken)
	}
	if _, err := b.db.SQL().Exec(`UPDATE ledger.grants SET taken_seq = taken_seq + 1`); err == nil ||
		!strings.Contains(err.Error(), "append-only") {
		t.Errorf("a taken grant was changed by hand: %v", err)
	}
}

// Resending an applied capacity transfer returns its outcome and changes nothing. A fenced one is not applied.
func TestGrantsAreFenced(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	b.splitArea()
	f := b.batch(b.grant(grantOut, uuid.New(), areaSegment, shareSegment, 10))
	b.want(b.send(f), applied)
	b.want(b.send(f), applied)
	b.wantCapacities(90, 50)
	late := b.batch(b.grant(grantOut, uuid.New(), areaSegment, shareSegment, 10))
	late.Works[0].Epoch--
	results, err := b.lane.Flush(late)
	if err != nil || !results[0].Fenced {
		t.Fatalf("a grant under an old epoch: %+v, %v", results, err)
	}
	b.wantCapacities(90, 50)
	b.wantClean()
}

// The database rejects transfers of held or sold capacity, and transfers out of the area.
func TestInvalidGrantIsRejected(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	b.splitArea()
	_, h := b.hold(unitID(1), unitID(2))
	b.want(b.flush(h), applied)
	for name, op := range map[string]stock.Op{
		"more than is free": b.grant(grantOut, uuid.New(), areaSegment, shareSegment, areaPlaces-1),
		"to seats":          b.grant(grantOut, uuid.New(), areaSegment, testSegment, 1),
		"to itself":         b.grant(grantOut, uuid.New(), areaSegment, areaSegment, 1),
		"to nowhere":        b.grant(grantOut, uuid.New(), areaSegment, 99, 1),
		"of nothing":        b.grant(grantOut, uuid.New(), areaSegment, shareSegment, 0),
	} {
		if _, err := b.lane.Flush(b.batch(op)); err == nil {
			t.Errorf("the transfer %q was accepted", name)
		}
	}
	b.want(b.flush(b.grant(grantOut, uuid.New(), areaSegment, shareSegment, areaPlaces-2)), applied)
	b.wantCapacities(2, 50)
	b.wantClean()
}

// An area is sold out only if all its segments are sold and no capacity is in transit.
func TestSoldOutCoversWholeArea(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	b.splitArea()
	soldOut := stock.Op{Kind: note, Event: b.event, Segment: areaSegment, Area: true, Hold: uuid.New(), Refused: 4,
		Deadline: b.now.UnixMilli(), MaxExpires: b.now.UnixMilli()}
	b.exec(`UPDATE ledger.segments SET sold = capacity WHERE segment = $1`, areaSegment)
	b.want(b.flush(soldOut), notSold) // the other segment has capacity
	id := uuid.New()
	b.want(b.flushAt(sharePart, b.grant(grantOut, id, shareSegment, areaSegment, sharePlaces)), applied)
	b.want(b.flush(soldOut), notSold) // it is in transit
	b.want(b.flush(b.grant(grantIn, id, areaSegment, shareSegment, sharePlaces)), applied)
	b.want(b.flush(soldOut), notSold) // it has arrived, and is free
	b.exec(`UPDATE ledger.segments SET sold = capacity WHERE segment = $1`, areaSegment)
	b.want(b.flush(soldOut), applied)
	seats := soldOut
	seats.Segment, seats.Area = testSegment, false
	b.want(b.flush(seats), notSold)
}

// Capacity in transit between segments counts as free capacity of the area.
func TestCapacityInTransitIsCounted(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	b.splitArea()
	before, id := b.freeByQuery(), uuid.New()
	b.want(b.flush(b.grant(grantOut, id, areaSegment, shareSegment, 30)), applied)
	if now := b.freeByQuery(); !maps.Equal(now, before) {
		t.Errorf("with 30 in transit: %v, before: %v", now, before)
	}
	b.want(b.flushAt(sharePart, b.grant(grantIn, id, shareSegment, areaSegment, 30)), applied)
	if now := b.freeByQuery(); !maps.Equal(now, before) {
		t.Errorf("when they have arrived: %v, before: %v", now, before)
	}
}

// freeByQuery returns an event's free capacity according to each query that reports it. Nothing may be held.
func (b *bench) freeByQuery() map[string]int64 {
	b.t.Helper()
	ctx, free := b.t.Context(), map[string]int64{}
	segments, err1 := b.db.SegmentSales(ctx, b.event)
	for _, g := range segments {
		free["SegmentSales"] += g.Capacity
	}
	allocations, err2 := b.db.AllocationSales(ctx, b.event)
	for _, a := range allocations {
		free["AllocationSales"] += a.Free
	}
	places, err3 := b.db.FreePlaces(ctx, 0, b.event)
	for _, p := range places {
		free["FreePlaces"] += int64(p.Places)
	}
	all, err4 := b.db.StockOf(ctx, b.event, []stock.SegmentNo{areaSegment, shareSegment}, false)
	for _, s := range all {
		free["StockOf"] += int64(s.Counts.Free)
	}
	totals, err5 := b.db.EventTotals(ctx, []int32{int32(b.event)})
	for _, e := range totals {
		free["EventTotals"] += e.Free
	}
	if err := errors.Join(err1, err2, err3, err4, err5); err != nil || len(free) != 5 {
		b.t.Fatal(free, err)
	}
	return free
}
