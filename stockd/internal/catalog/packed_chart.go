package catalog

import (
	"bytes"
	"compress/flate"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
)

// packedChart holds a compressed chart for past events and compiles it on demand, for example for a receipt or a
// refund. It does not use the ledger, so looking up an event cannot fail.
type packedChart struct {
	data []byte

	mu       sync.Mutex
	chart    *storedChart // guarded by mu; nil unless accessed recently
	accessed bool         // since the last evictIfIdle; guarded by mu
}

// packChart compresses an encoded chart, which must be known to compile.
func packChart(body []byte) *packedChart {
	var packed bytes.Buffer
	w, _ := flate.NewWriter(&packed, flate.BestSpeed) // the level is valid, and writes to a buffer cannot fail
	_, _ = w.Write(body)
	_ = w.Close()
	return &packedChart{data: bytes.Clone(packed.Bytes())}
}

func (s *packedChart) unpack() *storedChart {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.accessed = true
	if s.chart != nil {
		return s.chart
	}
	body, err := io.ReadAll(flate.NewReader(bytes.NewReader(s.data)))
	if err == nil {
		s.chart, err = compile(ledger.Chart{Body: body})
	}
	if err != nil {
		panic(fmt.Sprintf("catalog: cannot recompile a packed chart: %v", err))
	}
	return s.chart
}

// evictIfIdle drops the compiled chart unless it was accessed since the last call.
func (s *packedChart) evictIfIdle() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.accessed {
		s.chart = nil
	}
	s.accessed = false
}

// packPastEvents returns a copy of c without the compiled charts that only past events use.
func (c *Catalog) packPastEvents(now time.Time) *Catalog {
	inUse := map[uuid.UUID]bool{}
	for _, e := range c.events {
		inUse[e.ChartID] = inUse[e.ChartID] || !e.Over(now)
	}
	events, packed := slices.Clone(c.events), map[*packedChart]bool{}
	for i, e := range events {
		switch {
		case e.isPacked():
			packed[e.packed] = true
		case !inUse[e.ChartID]:
			events[i] = e.withChart(&storedChart{})
		}
	}
	for s := range packed {
		s.evictIfIdle()
	}
	return New(c.Version, events...)
}

func (e *Event) isPacked() bool { return e.packed != nil && e.Chart == nil }

// unpacked returns e with its compiled chart, or nil if e is nil.
func (e *Event) unpacked() *Event {
	if e == nil || !e.isPacked() {
		return e
	}
	return e.withChart(e.packed.unpack())
}

// withChart returns a copy of e that refers to chart c. An empty c removes all references to the chart.
func (e *Event) withChart(c *storedChart) *Event {
	out := *e
	out.Chart, out.Compiled, out.labels = c.chart, c.compiled, c.labels
	out.Segments = slices.Clone(e.Segments)
	for i := range out.Segments {
		s := &out.Segments[i]
		s.Seats, s.layout = nil, nil
		if c.compiled != nil {
			source := &c.compiled.Segments[s.Home-1]
			s.Seats, s.layout = source.Seats, source.Layout
		}
	}
	return &out
}
