package admission

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"ticketrush/stockd/stock"
)

// rememberedScans is the number of scans that a Memory keeps for each seat.
const rememberedScans = 4

type seatKey struct {
	event stock.EventID
	seat  stock.SeatID
}

// Memory keeps the latest committed scans of each seat, and shares them with the other nodes, in case Postgres loses
// them. It is safe for concurrent use. The zero value is empty and shares nothing.
type Memory struct {
	// Share calls Add on every reachable peer and returns the results.
	Share func(context.Context, []Scan) [][]Scan

	mu    sync.Mutex
	seats map[seatKey]History
}

// Add stores the scans. It returns the remembered scans and undos of their seats that are not among them.
func (m *Memory) Add(scans []Scan) (others []Scan) {
	given := map[seatKey]History{}
	for _, s := range scans {
		key := seatKey{s.Event, s.Seat}
		given[key] = given[key].merge(s)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.seats == nil {
		m.seats = map[seatKey]History{}
	}
	for key, h := range given {
		for _, s := range m.seats[key] {
			if !h.has(&s) {
				others = append(others, s)
			}
			h = h.merge(s)
		}
		m.seats[key] = slices.Clone(h.latest())
	}
	return others
}

func (h History) latest() History { return h[max(0, len(h)-rememberedScans):] }

// exchange stores the histories on this node and on all reachable peers, and reports whether any of them remembers a
// scan or undo that the histories lack. Each node stores before it queries the others, so of two scans that reached
// different Postgres primaries, at least one learns of the other.
func (m *Memory) exchange(ctx context.Context, histories map[stock.SeatID]History) (lacking bool) {
	var scans []Scan
	for _, h := range histories {
		scans = append(scans, h.latest()...)
	}
	others := m.Add(scans)
	if m.Share != nil && len(scans) > 0 {
		others = append(others, slices.Concat(m.Share(ctx, scans)...)...)
		m.Add(others)
	}
	return slices.ContainsFunc(others, func(s Scan) bool { return !histories[s.Seat].has(&s) })
}

func (m *Memory) history(event stock.EventID, seat stock.SeatID) History {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.seats[seatKey{event, seat}])
}

func (m *Memory) all() (scans []Scan) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, h := range m.seats {
		scans = append(scans, h...)
	}
	return scans
}

func (m *Memory) empty() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.seats) == 0
}

// expire forgets the seats whose latest scan was before t.
func (m *Memory) expire(t time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.seats, func(_ seatKey, h History) bool { return h[len(h)-1].At.Before(t) })
}
