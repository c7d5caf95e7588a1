package finance

import (
	"context"
	"io"
	"sync"
	"time"

	"ticketrush/ledger/finance"
)

// overviewFor is how long an overview is shown again: making one reads the whole ledger, and several people may look.
const overviewFor = 10 * time.Second

// Reports provides the financial data of the operator or of one organiser, and caches the overview.
type Reports struct {
	desk         *finance.Desk
	ReadOverview func(context.Context, time.Time) (*finance.Overview, error)                     // desk.Overview
	ReadDetail   func(ctx context.Context, of string) ([]finance.Table, error)                   // desk.Detail
	Export       func(context.Context, finance.ExportOptions, io.Writer) (rows int64, err error) // desk.Export

	mu      sync.Mutex // guards what follows
	at      time.Time
	last    *finance.Overview
	reading *reading // nil: nobody reads the ledger just now

	organisers map[string]*Reports
}

// reading is one look at the whole ledger. All requests that arrive meanwhile share it.
type reading struct {
	done     chan struct{} // closed when the other fields are set
	overview *finance.Overview
	err      error
}

// readingMax bounds a look at the whole ledger. It goes on when the requests that wait for it have given up, so that
// the next one finds its result.
const readingMax = 10 * time.Minute

// NewReports returns the reports that are read from desk.
func NewReports(desk *finance.Desk) *Reports {
	return &Reports{desk: desk, ReadOverview: desk.Overview, ReadDetail: desk.Detail, Export: desk.Export,
		organisers: map[string]*Reports{}}
}

// of returns the books of one organiser; with "" those of all.
func (b *Reports) of(organiser string) *Reports {
	if organiser == "" {
		return b
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.organisers[organiser] == nil {
		b.organisers[organiser] = NewReports(b.desk.Of(organiser))
	}
	return b.organisers[organiser]
}

// overview is what the finance page shows.
func (b *Reports) overview(ctx context.Context) (*finance.Overview, error) {
	r, last := b.read(ctx)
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

// read returns the last overview, or else the reading that is under way. It begins one where there is none.
func (b *Reports) read(ctx context.Context) (*reading, *finance.Overview) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.last != nil && time.Since(b.at) < overviewFor {
		return nil, b.last
	}
	if b.reading == nil {
		r := &reading{done: make(chan struct{})}
		b.reading = r
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), readingMax)
		go func() {
			defer cancel()
			r.overview, r.err = b.ReadOverview(ctx, time.Now())
			b.mu.Lock()
			defer b.mu.Unlock()
			if b.reading = nil; r.err == nil {
				b.at, b.last = time.Now(), r.overview
			}
			close(r.done)
		}()
	}
	return b.reading, nil
}
