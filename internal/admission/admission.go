// Package admission keeps the first check-in of each seat in the memory of all nodes, so that a ticket for that seat is
// not admitted a second time if Postgres loses the check-in.
package admission

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// Entry is a ticket scan that the ledger accepted as the first check-in for its seat.
type Entry struct {
	Event   stock.EventID `json:"event"`
	Seat    stock.SeatID  `json:"seat"`
	Ticket  uuid.UUID     `json:"ticket"`
	Gate    string        `json:"gate"`
	At      time.Time     `json:"at"`
	APIKey  uuid.UUID     `json:"api_key"`
	Request uuid.UUID     `json:"request"` // the same for all retries of a scan; zero for an uploaded scan
}

// SameScan reports whether two entries are one scan, which may have been retried or uploaded twice.
func (e *Entry) SameScan(o *Entry) bool {
	return e.Ticket == o.Ticket && e.Gate == o.Gate && e.Request == o.Request &&
		(e.Request != uuid.Nil || e.At.Equal(o.At))
}

type seatKey struct {
	event stock.EventID
	seat  stock.SeatID
}

func (e *Entry) key() seatKey { return seatKey{e.Event, e.Seat} }

// Memory detects duplicate ticket scans even if Postgres loses a check-in. It keeps each seat's first check-in in
// memory and shares it with the other nodes. It is safe for concurrent use. The zero value is empty and shares nothing.
type Memory struct {
	// Share calls Add on every reachable peer and returns the results.
	Share func(context.Context, []Entry) [][]Entry

	mu       sync.Mutex
	bySeat   map[seatKey]Entry
	byTicket map[uuid.UUID]seatKey
}

// Add stores each entry unless its seat already has one. For each given entry, it returns the entry that is now stored
// for that seat.
func (m *Memory) Add(entries []Entry) []Entry {
	m.mu.Lock()
	defer m.mu.Unlock()
	stored := make([]Entry, len(entries))
	for i, e := range entries {
		if _, ok := m.bySeat[e.key()]; !ok {
			m.put(e)
		}
		stored[i] = m.bySeat[e.key()]
	}
	return stored
}

func (m *Memory) put(e Entry) {
	if m.bySeat == nil {
		m.bySeat, m.byTicket = map[seatKey]Entry{}, map[uuid.UUID]seatKey{}
	}
	m.bySeat[e.key()], m.byTicket[e.Ticket] = e, e.key()
}

// Admit calls Add on this node and on all reachable peers. If any node has a different scan for an entry's seat, Admit
// returns that scan in place of the entry. Each node stores its entry before it queries the others, so if a seat is
// scanned twice concurrently, at most one caller gets its own entry back.
func (m *Memory) Admit(ctx context.Context, entries []Entry) []Entry {
	stored := m.Add(entries)
	if m.Share == nil || len(entries) == 0 {
		return stored
	}
	results := m.Share(ctx, slices.Clone(stored))
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, result := range results {
		for i, other := range result[:min(len(result), len(entries))] {
			if stored[i].SameScan(&entries[i]) && !other.SameScan(&entries[i]) {
				stored[i] = other
			}
			if other.At.Before(m.bySeat[other.key()].At) { // all nodes converge on the earliest scan
				m.put(other)
			}
		}
	}
	return stored
}

// Find returns the entries for the seats of the tickets.
func (m *Memory) Find(tickets ...uuid.UUID) (found []Entry) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, ticket := range tickets {
		if key, ok := m.byTicket[ticket]; ok {
			found = append(found, m.bySeat[key])
		}
	}
	return found
}

// All returns all entries, in no particular order.
func (m *Memory) All() []Entry {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Collect(maps.Values(m.bySeat))
}

// Len returns the number of entries.
func (m *Memory) Len() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.bySeat)
}

// Expire removes the entries of scans before t.
func (m *Memory) Expire(t time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.byTicket, func(_ uuid.UUID, key seatKey) bool { return m.bySeat[key].At.Before(t) })
	maps.DeleteFunc(m.bySeat, func(_ seatKey, e Entry) bool { return e.At.Before(t) })
}
