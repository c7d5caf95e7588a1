package holds

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"math/bits"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

// AvailabilityType is the media type of the binary availability format.
const AvailabilityType = "application/vnd.ticketrush.avail"

// snapshotTTL is how long an availability snapshot is cached. However many clients poll, the nodes that own the
// segments receive at most five queries per second.
const snapshotTTL = 200 * time.Millisecond

type segmentCounts struct {
	Segment stock.SegmentNo `json:"segment"`
	Section string          `json:"section"`
	Area    bool            `json:"area"`
	rest.CountsDoc
}

type categoryFree struct {
	Category string `json:"category"`
	Free     int32  `json:"free"`
}

// AvailabilityDoc is the JSON form of an event's availability.
type AvailabilityDoc struct {
	Event    string          `json:"event"`
	AsOf     string          `json:"as_of"`
	Stale    bool            `json:"stale"`
	State    string          `json:"state"`
	Segments []segmentCounts `json:"segments"`
	Totals   rest.CountsDoc  `json:"totals"`
	// Categories counts the free tickets of each price category, in the chart's order.
	Categories []categoryFree    `json:"categories,omitempty"`
	Seats      map[string]string `json:"seats,omitempty"`
	// HeldByCategory counts the held tickets of the categories that have any.
	HeldByCategory map[string]int32 `json:"held_by_category,omitempty"`
	// WithCode counts the free tickets that require a sale code. A standalone edge admits visitors for them too.
	WithCode int32 `json:"with_code,omitempty"`
}

// snapshot is an event's availability at one point in time.
type snapshot struct {
	at    time.Time // when it was taken, by this node's clock
	doc   AvailabilityDoc
	asOf  time.Time
	seats map[stock.SegmentNo][]byte // two bits per seat; nil if only counts were requested
	count map[stock.SegmentNo]int    // number of seats per segment
}

// snapshotCache holds the latest availability snapshot for each event and set of allocations. It needs no eviction,
// because only organisers can create events and allocations.
type snapshotCache struct {
	mu  sync.Mutex
	all map[snapshotKey]*snapshotCell // guarded by mu
}

type snapshotKey struct {
	event       stock.EventID
	seats       bool
	allocations uint64
}

type snapshotCell struct {
	mu   sync.Mutex
	last *snapshot // guarded by mu
}

func (c *snapshotCache) cell(key snapshotKey) *snapshotCell {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.all == nil {
		c.all = map[snapshotKey]*snapshotCell{}
	}
	if c.all[key] == nil {
		c.all[key] = &snapshotCell{}
	}
	return c.all[key]
}

// snapshot returns the event's availability, cached for snapshotTTL. When the cached value has expired, concurrent
// requests share one reload.
func (s *Server) snapshot(ctx context.Context, ev *rest.Event, seats bool, allocations uint64) (*snapshot, error) {
	cell := s.snaps.cell(snapshotKey{ev.Number, seats, allocations})
	cell.mu.Lock()
	defer cell.mu.Unlock()
	if now := s.Now(); cell.last != nil && now.Sub(cell.last.at) < snapshotTTL &&
		cell.last.doc.State == ev.SaleState(now) {
		return cell.last, nil
	}
	snap, err := s.takeSnapshot(ctx, ev, seats, allocations)
	if err == nil {
		cell.last = snap
	}
	return snap, err
}

func (s *Server) takeSnapshot(ctx context.Context, ev *rest.Event, seats bool, allocations uint64) (*snapshot, error) {
	counts, asOf, stale := s.counts(ev, allocations)
	snap := &snapshot{at: s.Now(), asOf: asOf, count: map[stock.SegmentNo]int{}, doc: AvailabilityDoc{
		Event: rest.PrefixEvent + ev.ID.String(), AsOf: rest.FormatTime(asOf), Stale: stale, State: ev.SaleState(s.Now()),
		Segments: make([]segmentCounts, 0, len(ev.Segments)), HeldByCategory: map[string]int32{},
	}}
	if seats {
		snap.seats, snap.doc.Seats = map[stock.SegmentNo][]byte{}, map[string]string{}
	}
	snap.doc.WithCode = ev.NodeEvent().FreeWithCode(s.Node.CountsIn)
	for _, name := range ev.Categories {
		snap.doc.Categories = append(snap.doc.Categories, categoryFree{Category: name})
	}
	for seg := range ev.PrimarySegments() {
		c, known := counts[seg.No]
		if !known { // no owner has reported counts yet
			capacity, unsold := ev.SegmentSize(seg)
			c = stock.Counts{Capacity: capacity - unsold, Free: capacity - unsold}
			snap.doc.Stale = true
		}
		one := rest.NewCountsDoc(c)
		snap.doc.Segments = append(snap.doc.Segments, segmentCounts{seg.No, seg.Section, seg.Area, one})
		snap.doc.Totals.Add(one)
		snap.count[seg.No] = len(seg.Seats)
		alike := bits.OnesCount64(seg.Categories) == 1
		if alike {
			snap.doc.addToCategory(seg.Category(), one.Free, one.Held)
		}
		if seg.Area || !seats && alike {
			continue
		}
		states, err := s.Node.SeatStates(ctx, ev.Number, seg.No, allocations)
		if err != nil {
			if ctx.Err() != nil {
				return nil, err
			}
			snap.doc.Stale = true // a partial result is more useful than an error
			states = make([]stock.State, len(seg.Seats))
		}
		markUnpriced(ev, seg, states)
		if err == nil && !alike {
			for i, state := range states {
				if state == stock.Available {
					snap.doc.addToCategory(seg.Seats[i].Category, 1, 0)
				} else if state != stock.Sold {
					snap.doc.addToCategory(seg.Seats[i].Category, 0, 1)
				}
			}
		}
		if !seats {
			continue
		}
		packed := stock.Pack(states)
		snap.seats[seg.No] = packed
		snap.doc.Seats[strconv.Itoa(int(seg.No))] = base64.StdEncoding.EncodeToString(packed)
	}
	return snap, nil
}

// markUnpriced marks the seats of categories without a price as sold, so that seat maps do not offer them.
func markUnpriced(ev *rest.Event, seg *node.Segment, states []stock.State) {
	if seg.Unsold == 0 {
		return
	}
	for i := range states {
		if !ev.SellsCategory(seg.Seats[i].Category) {
			states[i] = stock.Sold
		}
	}
}

// addToCategory adds free and held tickets to a category's counts.
func (d *AvailabilityDoc) addToCategory(category int16, free, held int32) {
	if int(category) >= len(d.Categories) {
		return
	}
	d.Categories[category].Free += free
	if held > 0 {
		d.HeldByCategory[d.Categories[category].Category] += held
	}
}

// forSegment returns a copy of the snapshot that is restricted to one segment.
func (snap *snapshot) forSegment(no stock.SegmentNo) *snapshot {
	one := *snap
	one.doc.Segments, one.doc.Categories, one.doc.HeldByCategory = nil, nil, nil
	for _, seg := range snap.doc.Segments {
		if seg.Segment == no {
			one.doc.Segments, one.doc.Totals = []segmentCounts{seg}, seg.CountsDoc
		}
	}
	if snap.doc.Seats != nil {
		one.doc.Seats = map[string]string{}
		if text, ok := snap.doc.Seats[strconv.Itoa(int(no))]; ok {
			one.doc.Seats[strconv.Itoa(int(no))] = text
		}
	}
	return &one
}

// tag returns the ETag of the snapshot in the given format. It does not depend on the snapshot's time.
func (snap *snapshot) tag(form string) (string, error) {
	doc := snap.doc
	doc.AsOf = form
	body, err := json.Marshal(doc)
	return rest.EntityTag(body), err
}

// binary encodes the snapshot in the binary format that openapi.yaml describes.
func (snap *snapshot) binary() []byte {
	b := []byte("TRA1")
	flags := uint32(0)
	if snap.doc.Stale {
		flags = 1
	}
	b = binary.BigEndian.AppendUint32(b, flags)
	b = binary.BigEndian.AppendUint64(b, uint64(snap.asOf.UnixMilli()))
	b = binary.BigEndian.AppendUint32(b, uint32(len(snap.doc.Segments)))
	for _, seg := range snap.doc.Segments {
		for _, n := range []int32{int32(seg.Segment), seg.Capacity, seg.Free, seg.Held, seg.Sold,
			int32(snap.count[seg.Segment])} {
			b = binary.BigEndian.AppendUint32(b, uint32(n))
		}
		b = append(b, snap.seats[seg.Segment]...)
	}
	return b
}

// visibleAllocations returns the bit mask of the allocations (pools of stock) whose availability the caller sees. These
// are the ones that the caller may buy from, or the one named by the "allocation" query parameter.
func (s *Server) visibleAllocations(r *http.Request, ev *rest.Event) (uint64, error) {
	ent, err := s.Entitlement(r, ev)
	name := r.URL.Query().Get("allocation")
	if err != nil || name == "" {
		return ent.Allocations, err
	}
	var seller *rest.Key
	if _, sent := rest.BearerToken(r); sent {
		_, key, err := s.EventForKey(r, rest.ScopeSell)
		if err != nil {
			return 0, err
		}
		seller = &key
	}
	ent, err = ent.Restrict(ev, name, "allocation", seller)
	return ent.Allocations, err
}

// GetAvailability handles GET /v1/events/{ev}/availability.
func (s *Server) GetAvailability(w http.ResponseWriter, r *http.Request) error {
	ev, err := s.Event(r)
	if err != nil {
		return err
	}
	allocations, err := s.visibleAllocations(r, ev)
	if err != nil {
		return err
	}
	binaryForm, err := wantsBinary(r)
	if err != nil {
		return err
	}
	query := r.URL.Query()
	seats := query.Get("seats") == "1" || binaryForm
	if text := query.Get("seats"); text != "" && text != "0" && text != "1" {
		return problem.InvalidField("seats", "Must be 0 or 1.")
	}
	var only *node.Segment
	if text := query.Get("segment"); text != "" {
		no, err := strconv.ParseInt(text, 10, 32)
		if only = ev.PrimarySegment(stock.SegmentNo(no)); err != nil || only == nil {
			return problem.InvalidField("segment", "There is no such segment.")
		}
	}
	return s.atEventNode(w, r, ev, func() error {
		snap, err := s.snapshot(r.Context(), ev, seats, allocations)
		if err != nil {
			return err
		}
		if only != nil {
			snap = snap.forSegment(only.No)
		}
		if w.Header().Set("Cache-Control", "no-cache"); allocations != ev.NodeEvent().Open() {
			w.Header().Set("Cache-Control", "private, no-cache")
		}
		return snap.write(w, r, binaryForm)
	})
}

func (snap *snapshot) write(w http.ResponseWriter, r *http.Request, binaryForm bool) error {
	form := "json"
	if binaryForm {
		form = "binary"
	}
	tag, err := snap.tag(form)
	if err != nil {
		return err
	}
	w.Header().Set("Vary", "Accept")
	if rest.NotModified(w, r, tag) {
		return nil
	}
	if !binaryForm {
		return rest.WriteJSON(w, http.StatusOK, snap.doc)
	}
	w.Header().Set("Content-Type", AvailabilityType)
	w.Write(snap.binary())
	return nil
}

// wantsBinary reports whether the Accept header requests the binary availability format. It returns an error if the
// header accepts neither the binary format nor JSON.
func wantsBinary(r *http.Request) (bool, error) {
	accept := r.Header.Get("Accept")
	if strings.Contains(accept, AvailabilityType) {
		return true, nil
	}
	if accept == "" || strings.Contains(accept, "*/*") || strings.Contains(accept, "application/json") ||
		strings.Contains(accept, "application/*") {
		return false, nil
	}
	return false, problem.New(problem.NotAcceptable, "Accept application/json or "+AvailabilityType+".")
}

// counts returns the stock counts of the given allocations by segment. It also returns the time of the counts and
// whether they are stale.
func (s *Server) counts(ev *rest.Event,
	allocations uint64) (counts map[stock.SegmentNo]stock.Counts, asOf time.Time, stale bool) {
	counts, asOf, stale = s.Node.CountsIn(ev.Number, allocations)
	return ev.NodeEvent().Areas(counts, counts), asOf, stale
}
