package sim

import (
	"cmp"
	"slices"

	"ticketrush/stockd/stock"
)

// grantRow is a capacity transfer between two shards of an area.
type grantRow struct {
	event    stock.EventID
	from, to stock.SegmentNo
	n        int32
	given    batchKey
	taken    *batchKey // nil while in flight
}

// GrantsUntaken returns the capacity transfers that are still in flight.
func (l *Ledger) GrantsUntaken() []stock.Untaken {
	var left []stock.Untaken
	for id, g := range l.grants {
		if g.taken == nil {
			left = append(left, stock.Untaken{ID: id, Event: g.event,
				Grant: stock.Grant{From: g.from, To: g.to, Quantity: g.n}})
		}
	}
	slices.SortFunc(left, func(a, b stock.Untaken) int {
		return cmp.Or(cmp.Compare(a.Event, b.Event), cmp.Compare(a.To, b.To), byID(a.ID, b.ID))
	})
	return left
}

// areaOf returns all segments that an area is split into. The home parameter is the first of them.
func (l *Ledger) areaOf(event stock.EventID, home stock.SegmentNo) []*segmentRow {
	return slices.DeleteFunc(l.sortedSegments(), func(s *segmentRow) bool {
		return s.ref.Event != event ||
			s.home != home
	})
}

// moveGrants applies outgoing capacity transfers and then incoming ones. Each is credited once, and only to its target
// segment.
func (f *flush) moveGrants() error {
	for i := range f.ops {
		op := &f.ops[i]
		if !f.pending(i) || op.Kind != stock.KindGrantOut {
			continue
		}
		if f.grants[op.Hold] != nil {
			f.out[i] = stock.OutcomeReplay
			continue
		}
		s, to := f.segments[segmentKey{op.Event, op.Segment}], f.segments[segmentKey{op.Event, op.Other}]
		if to == nil || to.home != s.home || to == s {
			return constraintError("segment %d transfers %d units to segment %d, which is not another shard of its area",
				op.Segment, op.Quantity, op.Other)
		}
		f.grants[op.Hold] = &grantRow{event: op.Event, from: op.Segment, to: op.Other, n: op.Quantity, given: f.at(op.work)}
		if s.capacity -= op.Quantity; s.held+s.paying+s.sold > s.capacity {
			return constraintError("segment %d transferred capacity that is in use: %d held, %d paying, %d sold of %d",
				op.Segment, s.held,
				s.paying, s.sold, s.capacity)
		}
	}
	for i := range f.ops {
		op := &f.ops[i]
		if !f.pending(i) || op.Kind != stock.KindGrantIn {
			continue
		}
		g := f.grants[op.Hold]
		if g == nil || g.event != op.Event || g.from != op.Other || g.to != op.Segment || g.n != op.Quantity ||
			g.taken != nil && f.mutant != GrantTakenTwice {
			f.out[i] = stock.OutcomeGrantGone
			continue
		}
		at := f.at(op.work)
		g.taken = &at
		f.segments[segmentKey{op.Event, op.Segment}].capacity += op.Quantity
	}
	return nil
}

func (f *flush) at(work int) batchKey {
	return batchKey{f.batch.Works[work].Part, f.batch.Works[work].Seq}
}

// verifySoldOut rejects a "sold out" result unless the whole area is sold. Capacity in transit counts as unsold.
func (f *flush) verifySoldOut() error {
	for i := range f.ops {
		op := &f.ops[i]
		if !f.pending(i) || op.Kind != stock.KindNote || op.Refused != stock.CodeSoldOut || f.mutant == SoldOutOfOneSegment {
			continue
		}
		if !allSold(f.areaOf(op.Event, f.segments[segmentKey{op.Event, op.Segment}].home)) {
			f.out[i] = stock.OutcomeNotSold
		}
	}
	return nil
}

// allSold reports whether the segments have sold their entire combined capacity.
func allSold(all []*segmentRow) bool {
	left := int32(0)
	for _, s := range all {
		left += s.opened + s.added - s.sold
	}
	return left == 0
}
