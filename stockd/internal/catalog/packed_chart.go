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

// shelf keeps the chart of events that are over: compressed, and compiled only while somebody asks for it, as for a
// receipt or a refund. It needs no ledger, so looking an event up cannot fail.
type shelf struct {
	packed []byte

	mu    sync.Mutex
	chart *storedChart // guarded by mu; nil: nobody has asked lately
	asked bool         // since the last tidy; guarded by mu
}

// newShelf packs the body of a chart that compiles.
func newShelf(body []byte) *shelf {
	var packed bytes.Buffer
	w, _ := flate.NewWriter(&packed, flate.BestSpeed) // the level is valid, and a buffer takes every write
	_, _ = w.Write(body)
	_ = w.Close()
	return &shelf{packed: bytes.Clone(packed.Bytes())}
}

func (s *shelf) take() *storedChart {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.asked = true
	if s.chart != nil {
		return s.chart
	}
	body, err := io.ReadAll(flate.NewReader(bytes.NewReader(s.packed)))
	if err == nil {
		s.chart, err = compile(ledger.Chart{Body: body})
	}
	if err != nil {
		panic(fmt.Sprintf("node: a chart that compiled once does not compile again: %v", err))
	}
	return s.chart
}

// tidy drops the compiled chart if nobody has asked for it since the last call.
func (s *shelf) tidy() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.asked {
		s.chart = nil
	}
	s.asked = false
}

// shelvePast returns the catalog without the charts that only events that are over have.
func (c *Catalog) shelvePast(now time.Time) *Catalog {
	sold := map[uuid.UUID]bool{}
	for _, e := range c.events {
		sold[e.ChartID] = sold[e.ChartID] || !e.Over(now)
	}
	events, shelves := slices.Clone(c.events), map[*shelf]bool{}
	for i, e := range events {
		switch {
		case e.shelved():
			shelves[e.shelf] = true
		case !sold[e.ChartID]:
			events[i] = e.withChart(&storedChart{})
		}
	}
	for s := range shelves {
		s.tidy()
	}
	return New(c.Version, events...)
}

func (e *Event) shelved() bool { return e.shelf != nil && e.Chart == nil }

// whole returns the event with its chart. A nil event stays nil.
func (e *Event) whole() *Event {
	if e == nil || !e.shelved() {
		return e
	}
	return e.withChart(e.shelf.take())
}

// withChart returns a copy of the event that refers to c, which may be empty, in place of its chart.
func (e *Event) withChart(c *storedChart) *Event {
	out := *e
	out.Chart, out.Compiled, out.labels = c.chart, c.compiled, c.labels
	out.Segments = slices.Clone(e.Segments)
	for i := range out.Segments {
		s := &out.Segments[i]
		s.Seats, s.layout = nil, nil
		if c.compiled != nil {
			of := &c.compiled.Segments[s.Home-1]
			s.Seats, s.layout = of.Seats, of.Layout
		}
	}
	return &out
}
