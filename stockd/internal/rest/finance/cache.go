package finance

import (
	"context"
	"io"
	"sync"
	"time"

	"ticketrush/ledger/finance"
)

// overviewTTL is how long an overview is cached. Computing one scans the whole ledger.
const overviewTTL = 10 * time.Second

// Reports provides the financial data of the operator or of one organiser, and caches the overview.
type Reports struct {
	source       *finance.Service
	ReadOverview func(context.Context, time.Time) (*finance.Overview, error)                     // from source
	ReadDetail   func(ctx context.Context, of string) ([]finance.Table, error)                   // from source
	Export       func(context.Context, finance.ExportOptions, io.Writer) (rows int64, err error) // from source

	mu      sync.Mutex // guards the fields below
	at      time.Time
	last    *finance.Overview
	loading *overviewLoad // nil if no load is in flight

	organisers map[string]*Reports
}

// overviewLoad is one computation of the overview, shared by all requests that arrive while it runs.
type overviewLoad struct {
	done     chan struct{} // closed when the other fields are set
	overview *finance.Overview
	err      error
}

// loadTimeout limits the duration of an overviewLoad. A load continues after the requests that wait for it have timed
// out, so that a later request can use its result.
const loadTimeout = 10 * time.Minute

// NewReports returns a Reports that reads its data from the finance service.
func NewReports(desk *finance.Service) *Reports {
	return &Reports{source: desk, ReadOverview: desk.Overview, ReadDetail: desk.Detail, Export: desk.Export,
		organisers: map[string]*Reports{}}
}

// forOrganiser returns the reports of one organiser, or b itself if organiser is empty.
func (b *Reports) forOrganiser(organiser string) *Reports {
	if organiser == "" {
		return b
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.organisers[organiser] == nil {
		b.organisers[organiser] = NewReports(b.source.Of(organiser))
	}
	return b.organisers[organiser]
}

// overview returns the data of the finance page, waiting for a load if the cache has expired.
func (b *Reports) overview(ctx context.Context) (*finance.Overview, error) {
	r, last := b.cachedOrLoad(ctx)
	if r == nil {
		return last, nil
	}
	select {
	case <-r.done:
		return r.overview, r.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// cachedOrLoad returns the cached overview if it is fresh. Otherwise it returns the load in flight, starting one if
// necessary.
func (b *Reports) cachedOrLoad(ctx context.Context) (*overviewLoad, *finance.Overview) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.last != nil && time.Since(b.at) < overviewTTL {
		return nil, b.last
	}
	if b.loading == nil {
		r := &overviewLoad{done: make(chan struct{})}
		b.loading = r
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), loadTimeout)
		go func() {
			defer cancel()
			r.overview, r.err = b.ReadOverview(ctx, time.Now())
			b.mu.Lock()
			defer b.mu.Unlock()
			if b.loading = nil; r.err == nil {
				b.at, b.last = time.Now(), r.overview
			}
			close(r.done)
		}()
	}
	return b.loading, nil
}
