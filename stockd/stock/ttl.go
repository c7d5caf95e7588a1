package stock

import (
	"bytes"
	"slices"

	"github.com/google/uuid"
)

// Life is the remaining TTL of a hold, passed to the next owner in a handover.
type Life struct {
	Hold        uuid.UUID
	RemainingMs int64
}

// Lives returns the remaining TTL of each committed hold whose deadline differs from the ledger's, sorted by ID. The
// TTL of an overdue hold is 0. Deadlines differ only after a crash, or after a handover that passed on such TTLs.
func (s *Segment) Lives(now int64) []Life {
	var lives []Life
	for id, slot := range s.byID {
		if h := s.at(slot); h.state == Held && !h.tentative && !h.leg && h.rearmed {
			lives = append(lives, Life{Hold: id, RemainingMs: max(h.deadline-now, 0)})
		}
	}
	slices.SortFunc(lives, func(a, b Life) int { return bytes.Compare(a.Hold[:], b.Hold[:]) })
	return lives
}
