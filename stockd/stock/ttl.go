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

// Lives returns the remaining TTLs that a partition handover must pass to the next owner, sorted by hold ID. It
// includes only committed holds whose in-memory deadline differs from the one in the ledger. That happens when the
// deadline was adjusted on loading: after a crash, or after an earlier handover that passed on such TTLs. The TTL of an
// overdue hold is 0.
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
