package stock

import "github.com/google/uuid"

// Sale records that a seat or area unit is pinned or sold, as of its last commit. Nodes keep such records as evidence
// in case the ledger loses commits.
type Sale struct {
	Event   EventID
	Seat    SeatID
	Ver     int32
	State   State // Paying or Sold
	Type    int16
	Hold    uuid.UUID
	Order   uuid.UUID
	Attempt int32
}

// AppendSales appends the segment's pinned and sold seats to sales, in no particular order.
func (s *Segment) AppendSales(sales []Sale) []Sale {
	for _, slot := range s.byID {
		h := s.at(slot)
		if h.state != Paying && h.state != Sold {
			continue
		}
		for _, seat := range h.seats {
			ver := seat.ver
			if s.layout != nil {
				ver = s.ver[seat.index]
			}
			sales = append(sales, Sale{
				Event: s.event, Seat: NewSeatID(s.no, seat.index), Ver: ver, State: h.state, Type: seat.typ,
				Hold: h.id, Order: h.order, Attempt: h.attempt,
			})
		}
	}
	return sales
}
