package serve

import (
	"context"
	"slices"
	"sync"
	"time"

	"ticketrush/stockd/web/admin"
)

// Resolution and retention of the history. Samples are taken every sampleEvery. Those older than historyFine are
// downsampled to one per minute, and those older than historyKept are dropped.
const (
	sampleEvery = 5 * time.Second
	historyFine = 5 * time.Minute
	historyKept = 4 * time.Hour
)

// history is an in-memory time series of sales and queue totals, for the admin page's charts.
type history struct {
	mu sync.Mutex
	of map[string][]admin.Sample // by organiser, "" for all events; guarded by mu
}

// add appends one sample per organiser and downsamples older ones. It drops organisers that are absent from samples.
func (h *history) add(samples map[string]admin.Sample) {
	h.mu.Lock()
	defer h.mu.Unlock()
	next := make(map[string][]admin.Sample, len(samples))
	for organiser, sample := range samples {
		kept := h.of[organiser][:0]
		for _, old := range h.of[organiser] {
			age := sample.At.Sub(old.At)
			crowded := age > historyFine && len(kept) > 0 && old.At.Sub(kept[len(kept)-1].At) < time.Minute
			if age <= historyKept && !crowded {
				kept = append(kept, old)
			}
		}
		next[organiser] = append(kept, sample)
	}
	h.of = next
}

// read returns a copy of an organiser's samples, oldest first.
func (h *history) read(organiser string) []admin.Sample {
	h.mu.Lock()
	defer h.mu.Unlock()
	return append([]admin.Sample{}, h.of[organiser]...)
}

// record samples the totals periodically until ctx is cancelled.
func (s *status) record(ctx context.Context) {
	tick := time.NewTicker(sampleEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-tick.C:
			s.sample(ctx, now.UTC())
		}
	}
}

// sample records the totals of all events that have not ended. It skips the sample if a query fails.
func (s *status) sample(ctx context.Context, now time.Time) {
	ctx, cancel := context.WithTimeout(ctx, sampleEvery)
	defer cancel()
	rooms, err := s.rooms.List(ctx)
	if err != nil {
		return
	}
	owners, err := s.roomOwners(ctx)
	if err != nil {
		return
	}
	catalog := s.node.Catalog()
	rates, events := s.rates(now), catalog.Events()
	var current []int32
	for _, e := range events {
		if !e.Over(s.node.Now()) {
			current = append(current, int32(e.Number))
		}
	}
	// Query the ledger, because Node.Counts would permanently subscribe this node to the seats of every event.
	totals, err := s.node.Ledger().EventTotals(ctx, current)
	if err != nil {
		return
	}
	samples := map[string]admin.Sample{"": {FlushP50Ms: rates.FlushP50Ms, FlushP99Ms: rates.FlushP99Ms}}
	for _, t := range totals {
		e, _ := catalog.ByNumber(t.Event)
		for i := range e.Segments {
			t.Free = max(0, t.Free-int64(e.Segments[i].Unsold)) // the ledger counts stock without a price as free
		}
		for _, organiser := range slices.Compact([]string{"", e.Organiser}) {
			sum := samples[organiser]
			sum.Free, sum.Held, sum.Paying, sum.Sold = sum.Free+t.Free, sum.Held+t.Held, sum.Paying+t.Paying, sum.Sold+t.Sold
			samples[organiser] = sum
		}
	}
	for organiser, sum := range samples {
		sum.At = now
		for _, r := range rooms {
			if organiser == "" || owners[r.Room] == organiser {
				sum.Waiting, sum.Inside = sum.Waiting+int64(r.Waiting), sum.Inside+int64(r.Inside)
			}
		}
		samples[organiser] = sum
	}
	s.history.add(samples)
}
