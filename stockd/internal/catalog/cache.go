package catalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/stock"
)

// A Cache holds a node's current Catalog and its compiled charts, and writes new events and charts to the ledger. It
// is safe for concurrent use once SetStore has returned.
type Cache struct {
	store   Store
	current atomic.Pointer[Catalog]
	refresh sync.Mutex // serializes calls of Refresh
	charts  chartCache

	resets       atomic.Int64 // number of calls of Invalidate
	resetsAtRead atomic.Int64 // value of resets when the current catalog was read
}

// SetStore sets the ledger that the cache reads and writes.
func (m *Cache) SetStore(s Store) { m.store = s }

// Load returns the current catalog, or nil before the first Store.
func (m *Cache) Load() *Catalog { return m.current.Load() }

// Store replaces the current catalog.
func (m *Cache) Store(c *Catalog) { m.current.Store(c) }

// Invalidate makes the next Refresh reload all events and charts. Call it after a failover or restore of the ledger.
func (m *Cache) Invalidate() { m.resets.Add(1) }

// Stale reports whether the current catalog was read before the last Invalidate.
func (m *Cache) Stale() bool { return m.resets.Load() != m.resetsAtRead.Load() }

// EvictCharts frees the compiled charts that only past events use and that were not accessed recently.
func (m *Cache) EvictCharts(now time.Time) {
	before := m.Load()
	m.current.CompareAndSwap(before, before.packPastEvents(now)) // if a refresh wins the race, the next call catches up
	m.charts.dropUnused(m.Load().Events())
}

// Refresh reloads the catalog if the ledger's version has changed, and then calls onChange. It reads the version before
// the events, so the next call picks up any concurrent change. Events that fail to load are omitted and reported in the
// error.
func (m *Cache) Refresh(ctx context.Context, onChange func()) error {
	m.refresh.Lock()
	defer m.refresh.Unlock()
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	before, resets := m.Load(), m.resets.Load()
	if resets != m.resetsAtRead.Load() { // numbers and versions may have been reused; readers keep the old catalog for now
		before = &Catalog{}
		m.charts.reset()
	}
	version, err := m.store.CatalogVersion(ctx)
	if err != nil {
		return err
	}
	if version == before.Version && version != 0 {
		return nil
	}
	events, problems, err := m.readEvents(ctx, before)
	if err != nil {
		return err
	}
	if len(problems) > 0 {
		version = 0 // forces a retry on the next call
	}
	m.Store(New(version, events...))
	m.resetsAtRead.Store(resets)
	onChange()
	return errors.Join(problems...)
}

// readEvents returns all events, sorted by number. It reuses the events of the previous catalog whose rows have not
// changed. An event that fails to load is omitted and reported in the problems result, so that the others stay on sale.
func (m *Cache) readEvents(ctx context.Context, before *Catalog) (events []*Event, problems []error, err error) {
	all, err := m.store.EventStamps(ctx)
	if err != nil {
		return nil, nil, err
	}
	var ids []int32
	stamps := map[stock.EventID]int64{}
	for _, s := range all {
		if e := before.byNumber[s.ID]; e != nil && e.stamp == s.Stamp {
			events = append(events, e)
		} else {
			ids, stamps[s.ID] = append(ids, int32(s.ID)), s.Stamp
		}
	}
	known := func(id uuid.UUID, ver int32) bool { return before.byID[id] != nil && before.byID[id].Version == ver }
	rows, err := m.store.EventsBeside(ctx, ids, known)
	if err != nil {
		return nil, nil, err
	}
	for i := range rows {
		var e *Event
		if row := &rows[i]; known(row.UID, row.Ver) {
			e = before.byID[row.UID].withRow(row)
		} else if e, err = m.loadEvent(ctx, row); err != nil {
			problems = append(problems, err)
			continue
		}
		e.stamp = stamps[e.Number] // if the row is newer than the stamp, the next refresh rereads it
		events = append(events, e)
	}
	slices.SortFunc(events, func(a, b *Event) int { return cmp.Compare(a.Number, b.Number) })
	return events, problems, nil
}

// loadEvent builds an event from its row and its chart.
func (m *Cache) loadEvent(ctx context.Context, row *ledger.Event) (*Event, error) {
	c, err := m.loadChart(ctx, row.Chart)
	if err != nil {
		return nil, fmt.Errorf("event %s: %w", row.Slug, err)
	}
	return c.buildEvent(row)
}
