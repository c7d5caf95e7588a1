package gate

import (
	"bytes"
	"slices"
	"sort"
	"time"

	"github.com/google/uuid"
)

const (
	idBytes = len(uuid.UUID{})
	// commitDelay is the longest expected delay between signing a ticket and committing it.
	commitDelay = time.Minute
)

// SetTickets sets the list of valid tickets, which the caller must have read after b.AsOf. It also sets
// b.CompleteUntil, the signing time up to which the list is complete.
//
// CompleteUntil is normally slightly before AsOf, because a ticket signed just before AsOf may not have been committed
// yet. Tickets signed before lastLoss, the latest time at which the ledger may have lost commits, get no such grace
// period.
func (b *Bundle) SetTickets(ids []uuid.UUID, lastLoss time.Time) {
	b.Tickets = make([]byte, 0, len(ids)*idBytes)
	compare := func(x, y uuid.UUID) int { return bytes.Compare(x[:], y[:]) }
	for _, id := range slices.SortedFunc(slices.Values(ids), compare) {
		b.Tickets = append(b.Tickets, id[:]...)
	}
	b.CompleteUntil = b.AsOf.Add(-commitDelay)
	if lastLoss.After(b.AsOf) {
		b.CompleteUntil = b.AsOf
	} else if lastLoss.After(b.CompleteUntil) {
		b.CompleteUntil = lastLoss.UTC().Truncate(time.Millisecond)
	}
}

func (b *Bundle) ticketAt(i int) []byte { return b.Tickets[i*idBytes : (i+1)*idBytes] }

// hasTicket reports whether id is in the list of valid tickets.
func (b *Bundle) hasTicket(id uuid.UUID) bool {
	_, found := sort.Find(len(b.Tickets)/idBytes, func(i int) int { return bytes.Compare(id[:], b.ticketAt(i)) })
	return found
}

// ticketsSorted reports whether the list consists of whole IDs in ascending order.
func (b *Bundle) ticketsSorted() bool {
	for i := 1; i < len(b.Tickets)/idBytes; i++ {
		if bytes.Compare(b.ticketAt(i-1), b.ticketAt(i)) > 0 {
			return false
		}
	}
	return len(b.Tickets)%idBytes == 0
}
