package holds

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

// heartbeat is the interval of keep-alive comments on a stream. Proxies close connections that are idle for a minute.
const heartbeat = 20 * time.Second

// StreamWriteMax is the timeout for one write to a stream, after which a slow client is disconnected.
const StreamWriteMax = 10 * time.Second

// statePollInterval is how often a stream checks the in-memory catalog for a paused, opened or closed sale.
const statePollInterval = time.Second

// After a write, a stream collects changes for streamPause times the number of open streams, at most streamPauseMax.
// Each write wakes the edge and the browser, so a crowd on the seat map would otherwise cost more than its purchases.
const (
	streamPause    = 5 * time.Millisecond
	streamPauseMax = time.Second
)

// encodedDeltasMax is the size of the cache of encoded changes, which all streams read at about the same time.
const encodedDeltasMax = 256

// deltaKey identifies an availability change as a group of clients sees it.
type deltaKey struct {
	event       *rest.Event // a version of the event
	allocations uint64
	id          string
}

type seatChanges struct {
	Segment stock.SegmentNo `json:"segment"`
	Seats   [][2]int32      `json:"seats"` // pairs of seat index and state
}

// deltaDoc is the JSON form of an availability change. It includes only the segments that changed.
type deltaDoc struct {
	State    string          `json:"state,omitempty"` // the event's sale state, if it changed
	Segments []segmentCounts `json:"segments,omitempty"`
	Changes  []seatChanges   `json:"changes,omitempty"`
}

// StreamAvailability handles GET /v1/events/{ev}/availability/stream.
func (s *Server) StreamAvailability(w http.ResponseWriter, r *http.Request) error {
	ev, err := s.Event(r)
	if err != nil {
		return err
	}
	allocations, err := s.visibleAllocations(r, ev)
	if err != nil {
		return err
	}
	return s.atEventNode(w, r, ev, func() error {
		select {
		case s.Streams <- struct{}{}:
		default:
			return problem.New(problem.Overloaded, "Too many streams are open. Poll the availability instead.").
				WithRetryAfter(problem.Jitter(problem.StreamRetry))
		}
		s.openStreams.Inc()
		defer func() {
			<-s.Streams
			s.openStreams.Dec()
		}()
		return s.stream(w, r, ev, allocations)
	})
}

// stream sends server-sent events until the client disconnects or falls behind. A browser then reconnects with the ID
// of the last event.
func (s *Server) stream(w http.ResponseWriter, r *http.Request, ev *rest.Event, allocations uint64) error {
	deltas, cancel := s.Node.Subscribe(ev.Number, r.Header.Get("Last-Event-ID"))
	defer cancel()
	h := w.Header()
	h.Set("Content-Type", "text/event-stream")
	h.Set("Cache-Control", "no-store")
	h.Set("X-Accel-Buffering", "no")
	w.WriteHeader(http.StatusOK)
	out := streamWriter{w: w, control: http.NewResponseController(w), allocations: allocations}
	beat := time.NewTicker(heartbeat)
	defer beat.Stop()
	watch := time.NewTicker(statePollInterval)
	defer watch.Stop()
	state := ev.SaleState(s.Now())
	var pause <-chan time.Time // set while events are being collected
	for {
		var err error
		select {
		case <-r.Context().Done():
			return nil
		case <-pause:
			pause = nil
		case <-beat.C:
			out.pending = append(out.pending, ": alive\n\n"...)
		case <-watch.C:
			now, ok := s.EventByName(r.PathValue("ev"))
			if !ok {
				continue
			}
			if now.Version != ev.Version && !sameStock(now, ev) {
				if out.allocations, err = s.visibleAllocations(r, now); err == nil {
					err = s.writeSnapshot(r, &out, now, "")
				}
			}
			if ev = now; err == nil && ev.SaleState(s.Now()) != state {
				state = ev.SaleState(s.Now())
				err = out.event("counts", "", deltaDoc{State: state})
			}
		case delta, open := <-deltas:
			if !open {
				_ = out.flush() // the stream ends either way
				return nil
			}
			err = s.writeDelta(r, &out, ev, delta)
		}
		if err == nil && pause == nil && len(out.pending) > 0 {
			err = out.flush()
			pause = time.After(min(time.Duration(len(s.Streams))*streamPause, streamPauseMax))
		}
		if err != nil {
			return nil
		}
	}
}

// sameStock reports whether two versions of an event have the same allocations and segment capacities.
func sameStock(ev *rest.Event, o *rest.Event) bool {
	return slices.Equal(ev.Allocations, o.Allocations) && slices.EqualFunc(ev.Segments, o.Segments,
		func(a, b node.Segment) bool { return a.Capacity == b.Capacity && a.Unsold == b.Unsold })
}

func (s *Server) writeDelta(r *http.Request, out *streamWriter, ev *rest.Event, d node.Delta) error {
	if d.Reset {
		return s.writeSnapshot(r, out, ev, d.ID)
	}
	key := deltaKey{ev, out.allocations, d.ID}
	text, ok := s.encodedDeltas.Get(key)
	if !ok {
		var err error
		if text, err = s.encodeDelta(ev, out.allocations, d); err != nil {
			return err
		}
		s.encodedDeltas.Add(key, text)
	}
	out.pending = append(out.pending, text...)
	return nil
}

// encodeDelta returns the server-sent event for a change, as a client with access to the given allocations sees it.
func (s *Server) encodeDelta(ev *rest.Event, allocations uint64, d node.Delta) ([]byte, error) {
	doc, kind := deltaDoc{}, "counts"
	all, _, _ := s.Node.CountsIn(ev.Number, allocations)
	changed := d.Counts // across all allocations
	if len(ev.Allocations) > 0 {
		changed = make(map[stock.SegmentNo]stock.Counts, len(d.Counts))
		for no := range d.Counts {
			changed[no] = all[no]
		}
	}
	for no, c := range ev.NodeEvent().Areas(changed, all) {
		if seg := ev.PrimarySegment(no); seg != nil {
			doc.Segments = append(doc.Segments, segmentCounts{no, seg.Section, seg.Area, rest.NewCountsDoc(c)})
		}
	}
	slices.SortFunc(doc.Segments, func(a, b segmentCounts) int { return int(a.Segment - b.Segment) })
	for _, change := range d.Seats {
		kind = "seats"
		if !change.Allocation.In(allocations) {
			change.State = stock.Sold
		}
		no := change.Seat.Segment()
		at := slices.IndexFunc(doc.Changes, func(c seatChanges) bool { return c.Segment == no })
		if at < 0 {
			at = len(doc.Changes)
			doc.Changes = append(doc.Changes, seatChanges{Segment: no})
		}
		doc.Changes[at].Seats = append(doc.Changes[at].Seats, [2]int32{change.Seat.Index(), int32(change.State)})
	}
	return encodeEvent(kind, d.ID, doc)
}

// writeSnapshot sends an event's full availability as a server-sent event. Call it after subscribing to changes, so
// that none is missed. A change may then arrive both in the snapshot and as a delta, which is harmless.
func (s *Server) writeSnapshot(r *http.Request, out *streamWriter, ev *rest.Event, id string) error {
	snap, err := s.takeSnapshot(r.Context(), ev, true, out.allocations)
	if err != nil {
		return err
	}
	return out.event("snapshot", id, snap.doc)
}

// streamWriter collects server-sent events, and sends them together. Package api sets the write deadlines.
type streamWriter struct {
	w           http.ResponseWriter
	control     *http.ResponseController
	allocations uint64 // mask of the allocations that the client may see
	pending     []byte
}

func (o *streamWriter) event(kind, id string, doc any) error {
	text, err := encodeEvent(kind, id, doc)
	o.pending = append(o.pending, text...)
	return err
}

// flush sends the pending events. It drops the buffer, so that an idle stream does not keep the size of its snapshot.
func (o *streamWriter) flush() error {
	_, err := o.w.Write(o.pending)
	if o.pending = nil; err != nil {
		return err
	}
	return o.control.Flush()
}

func encodeEvent(kind, id string, doc any) ([]byte, error) {
	data, err := json.Marshal(doc)
	if err != nil {
		return nil, err
	}
	var text []byte
	if id != "" {
		text = fmt.Appendf(text, "id: %s\n", id)
	}
	return fmt.Appendf(text, "event: %s\ndata: %s\n\n", kind, data), nil
}
