package catalog

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"sync"

	"github.com/google/uuid"
	"golang.org/x/text/unicode/norm"

	"ticketrush/ledger"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/stock"
)

// ErrBadChart wraps the validation errors of a chart. The message may be shown to the client.
var ErrBadChart = errors.New("the chart cannot be used")

// chartNamespace is the UUID namespace of chart IDs. IDs derive from the content, so uploads are idempotent.
var chartNamespace = uuid.MustParse("8b8c5f2c-5d53-4f8e-9a52-0c2f5b9be1a7")

// ChartInfo describes a stored chart.
type ChartInfo struct {
	ID       uuid.UUID
	Digest   [32]byte
	Chart    *chart.Chart
	Compiled *chart.Compiled
	Warnings []chart.Warning // import warnings; nil for a chart read from the ledger
	// Organisers lists the organisers that may use the chart. Nil means all.
	Organisers []string
}

// ReadChart validates a chart file. It returns the chart that CreateChart would store, and its encoding.
func ReadChart(o chart.Options, body []byte) (ChartInfo, []byte, error) {
	parsed, warnings, err := chart.Import(body, o)
	if err != nil {
		return ChartInfo{}, nil, fmt.Errorf("%w: %w", ErrBadChart, err)
	}
	text, err := parsed.Encode()
	if err != nil {
		return ChartInfo{}, nil, fmt.Errorf("%w: %w", ErrBadChart, err)
	}
	c, err := compile(ledger.Chart{UID: uuid.NewSHA1(chartNamespace, text), Digest: sha256.Sum256(text), Body: text})
	if err != nil {
		return ChartInfo{}, nil, fmt.Errorf("%w: %w", ErrBadChart, err)
	}
	return ChartInfo{ID: c.id, Digest: c.digest, Chart: c.chart, Compiled: c.compiled, Warnings: warnings}, text, nil
}

// CreateChart validates a chart file and stores it for an organiser, or for the operator if organiser is empty. The
// created result is false if the organiser already had the chart.
func (m *Cache) CreateChart(ctx context.Context, o chart.Options, body []byte,
	organiser string) (info ChartInfo, created bool, err error) {
	read, text, err := ReadChart(o, body)
	if err != nil {
		return ChartInfo{}, false, err
	}
	row := ledger.Chart{UID: read.ID, Name: read.Chart.Name, Body: text}
	if organiser != "" {
		row.Organisers = []string{organiser}
	}
	_, err = m.store.ChartInsert(ctx, row)
	if created = err == nil; errors.Is(err, ledger.ErrExists) {
		created, err = m.store.ChartShare(ctx, row.UID, organiser)
		created = created && organiser != "" // the operator may already use every chart
	}
	if err != nil {
		return ChartInfo{}, false, fmt.Errorf("store the chart: %w", err)
	}
	info, ok, err := m.Chart(ctx, row.UID)
	if err == nil && !ok {
		err = errors.New("the chart was not found after it was stored")
	}
	info.Warnings = read.Warnings
	return info, created, err
}

// Chart returns a stored chart, and reports whether it exists.
func (m *Cache) Chart(ctx context.Context, id uuid.UUID) (ChartInfo, bool, error) {
	c, row, err := m.chartByID(ctx, id)
	if errors.Is(err, ledger.ErrNotFound) {
		return ChartInfo{}, false, nil
	}
	if err != nil {
		return ChartInfo{}, false, err
	}
	return ChartInfo{ID: c.id, Digest: c.digest, Chart: c.chart, Compiled: c.compiled,
		Organisers: row.Organisers}, true, nil
}

func (m *Cache) chartByID(ctx context.Context, id uuid.UUID) (*storedChart, ledger.Chart, error) {
	row, err := m.store.ChartByUID(ctx, id)
	if err != nil {
		return nil, row, err
	}
	c, err := m.loadChart(ctx, row.ID)
	return c, row, err
}

// chartCache caches compiled charts by number. Stored charts are immutable.
type chartCache struct {
	mu  sync.Mutex
	all map[int32]*storedChart
}

// reset empties the cache. After a failover or restore, the ledger may reuse chart numbers.
func (c *chartCache) reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all = nil
}

// dropUnused evicts the compiled charts that no event currently refers to and that were not accessed since the last
// call.
func (c *chartCache) dropUnused(events []*Event) {
	used := map[uuid.UUID]bool{}
	for _, e := range events {
		used[e.ChartID] = used[e.ChartID] || !e.isPacked()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.all, func(_ int32, s *storedChart) bool { return !used[s.id] && !s.accessed })
	for _, s := range c.all {
		s.accessed = false
	}
}

type storedChart struct {
	accessed bool // since the last dropUnused; guarded by chartCache.mu
	id       uuid.UUID
	digest   [32]byte
	chart    *chart.Chart
	compiled *chart.Compiled
	labels   map[string]stock.SeatID
	packed   *packedChart
}

// loadChart returns a compiled chart, reading it from the ledger on a cache miss.
func (m *Cache) loadChart(ctx context.Context, number int32) (*storedChart, error) {
	m.charts.mu.Lock()
	defer m.charts.mu.Unlock()
	if c := m.charts.all[number]; c != nil {
		c.accessed = true
		return c, nil
	}
	row, err := m.store.ChartGet(ctx, number)
	if err != nil {
		return nil, fmt.Errorf("read chart %d: %w", number, err)
	}
	c, err := compile(row)
	if err != nil {
		return nil, err
	}
	if m.charts.all == nil {
		m.charts.all = map[int32]*storedChart{}
	}
	c.accessed, c.packed = true, packChart(row.Body)
	m.charts.all[number] = c
	return c, nil
}

func compile(row ledger.Chart) (*storedChart, error) {
	parsed, err := chart.Decode(row.Body)
	if err != nil {
		return nil, fmt.Errorf("stored chart %s: %w", row.UID, err)
	}
	c, err := compileChart(parsed)
	if err != nil {
		return nil, fmt.Errorf("stored chart %s: %w", row.UID, err)
	}
	c.id, c.digest = row.UID, row.Digest
	return c, nil
}

func compileChart(parsed *chart.Chart) (*storedChart, error) {
	compiled, err := parsed.Compile()
	if err != nil {
		return nil, err
	}
	seats, _ := parsed.Counts()
	c := &storedChart{chart: parsed, compiled: compiled, labels: make(map[string]stock.SeatID, seats)}
	for i := range compiled.Segments {
		for _, seat := range compiled.Segments[i].Seats {
			c.labels[seat.Label] = seat.ID
		}
	}
	for i := range compiled.Segments { // also index labels by their NFC form, which older charts may not use
		for _, seat := range compiled.Segments[i].Seats {
			if composed := norm.NFC.String(seat.Label); composed != seat.Label {
				if _, taken := c.labels[composed]; !taken {
					c.labels[composed] = seat.ID
				}
			}
		}
	}
	return c, nil
}
