package stock

import (
	"slices"

	"github.com/google/uuid"
)

// Quarantined is a seat or area unit that stays off sale to prevent a double sale: it was pinned or sold, but the
// ledger lost that commit in a data loss.
type Quarantined struct {
	Seat  SeatID // a unit may have been created by another segment of the area
	Hold  uuid.UUID
	Order uuid.UUID
}

// quarantineHold is the ID of the hold that contains a segment's quarantined seats. It exists only in memory and stays
// tentative, so its seats count as held, it never expires, and no command changes it.
var quarantineHold = uuid.Max

// Quarantine takes seats off sale until the next Load, to avoid selling them twice after the ledger has lost data. A
// seat that is in use is taken off sale once it becomes free. A seat that is already sold to its Quarantined.Order
// needs no quarantine and is skipped.
func (s *Segment) Quarantine(seats []Quarantined) {
	s.quarantined = slices.Clone(seats)
	s.withholdQuarantined()
}

// withholdQuarantined takes the seats in s.quarantined off sale if they are free, by adding them to the placeholder
// hold quarantineHold. Seats that another buyer is using stay in the list for a later call.
func (s *Segment) withholdQuarantined() {
	pending := len(s.quarantined)
	s.quarantined = slices.DeleteFunc(s.quarantined, func(q Quarantined) bool {
		if h := s.holderOf(q); h != nil {
			return h.id == quarantineHold || h.state == Sold && h.order == q.Order
		}
		return s.withhold(q)
	})
	if slot, ok := s.byID[quarantineHold]; ok && len(s.quarantined) < pending {
		sortSeats(s.at(slot).seats)
	}
}

// holderOf returns the hold that contains q's seat, or nil. For an area unit it checks only q.Hold.
func (s *Segment) holderOf(q Quarantined) *hold {
	if s.layout != nil {
		if slot := s.owner[q.Seat.Index()]; slot != 0 {
			return s.at(slot)
		}
		return nil
	}
	slot, ok := s.byID[q.Hold]
	if !ok || !slices.ContainsFunc(s.at(slot).seats, func(u heldSeat) bool { return NewSeatID(s.no, u.index) == q.Seat }) {
		return nil
	}
	return s.at(slot)
}

// withhold adds q's seat, or any free unit of an area, to the quarantine hold. It returns false if no unit is free.
func (s *Segment) withhold(q Quarantined) bool {
	seat := heldSeat{index: q.Seat.Index()}
	if s.layout != nil {
		seat.allocation = s.allocationOf(seat.index)
	} else {
		for s.freeUnits(seat.allocation) <= 0 {
			if seat.allocation++; s.lots == nil || int(seat.allocation) >= len(s.lots.counts) {
				return false
			}
		}
		seat.index = s.nextUnit
		s.nextUnit++
	}
	slot, ok := s.byID[quarantineHold]
	if !ok {
		var h *hold
		slot, h = s.newHold(quarantineHold)
		h.state, h.tentative, h.busy = Held, true, KindHold
	}
	h := s.at(slot)
	h.seats = append(h.seats, seat)
	taken := h.seats[len(h.seats)-1:]
	s.held++
	s.countAllocated(taken, Available, Held)
	if s.layout != nil {
		s.takeSeat(slot, seat.index)
		s.reindex(taken)
	}
	return true
}
