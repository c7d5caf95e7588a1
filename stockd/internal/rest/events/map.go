package events

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/google/uuid"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

type mapDoc struct {
	Event      string        `json:"event"`
	Name       string        `json:"name"`
	Width      float64       `json:"width"`
	Height     float64       `json:"height"`
	Focal      [2]float64    `json:"focal"`
	Currency   string        `json:"currency"`
	Categories []mapCategory `json:"categories"`
	Types      []mapType     `json:"types"`
	Prices     []mapPrice    `json:"prices"`
	Sections   []mapSection  `json:"sections"`
	Segments   []mapSegment  `json:"segments"`
	Areas      []mapArea     `json:"areas"`
}

type mapCategory struct {
	Index int    `json:"index"`
	Name  string `json:"name"`
	Color string `json:"color,omitempty"`
}

type mapType struct {
	Index int    `json:"index"`
	Name  string `json:"name"`
}

type mapPrice struct {
	Category int16 `json:"category"`
	Type     int16 `json:"type"`
	rest.PriceDoc
	stock.ListPrice
}

type mapSection struct {
	ID       string            `json:"id"`
	Name     string            `json:"name"`
	Segments []stock.SegmentNo `json:"segments"`
	Area     bool              `json:"area"`
}

type mapSegment struct {
	Segment stock.SegmentNo `json:"segment"`
	Section string          `json:"section"`
	Seats   []mapSeat       `json:"seats"`
}

type mapSeat struct {
	ID       string  `json:"id"`
	X        float64 `json:"x"`
	Y        float64 `json:"y"`
	Category int16   `json:"c"`
	Flags    uint8   `json:"f"`
	Name     string  `json:"n,omitempty"`
}

type mapArea struct {
	ID       string            `json:"id"`
	Name     string            `json:"name"`
	Segment  stock.SegmentNo   `json:"segment"`
	Segments []stock.SegmentNo `json:"segments"`
	Capacity int32             `json:"capacity"`
	Category int16             `json:"c"`
	Polygon  [][2]float64      `json:"polygon"`
}

// mapView is the compressed seat map of one version of an event. 200,000 seats take 10 MB as JSON and 0.7 MB with gzip.
type mapView struct {
	version int32
	zipped  []byte
	tag     string
}

// mapsMax is the maximum number of cached seat maps. A map of 20,000 seats takes 70 kB.
const mapsMax = 64

// mapCache caches the seat maps of events.
type mapCache struct {
	mu    sync.Mutex
	views map[uuid.UUID]*mapView // guarded by mu
}

// get returns an event's seat map. It builds a missing map under the lock, so that the burst of requests at the start
// of a sale builds it once.
func (c *mapCache) get(ev *rest.Event, shared bool) (*mapView, error) {
	key := ev.ID
	if !shared { // callers with the same prices have the same map
		key = rest.HashID("map", ev.ID[:], fmt.Append(nil, ev.Tiers))
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if v := c.views[key]; v != nil && v.version == ev.Version {
		return v, nil
	}
	body, err := json.Marshal(newMapDoc(ev))
	if err != nil {
		return nil, err
	}
	var zipped bytes.Buffer
	writer := gzip.NewWriter(&zipped)
	if _, err := writer.Write(body); err != nil {
		return nil, err
	}
	if err := writer.Close(); err != nil {
		return nil, err
	}
	v := &mapView{version: ev.Version, zipped: zipped.Bytes(), tag: rest.EntityTag(body)}
	if c.views == nil {
		c.views = map[uuid.UUID]*mapView{}
	}
	for id := range c.views {
		if len(c.views) < mapsMax {
			break
		}
		delete(c.views, id) // evict an arbitrary entry; it is rebuilt on demand
	}
	c.views[key] = v
	return v, nil
}

func newMapDoc(ev *rest.Event) mapDoc {
	doc := mapDoc{
		Event: rest.PrefixEvent + ev.ID.String(), Name: ev.Name, Width: ev.Chart.Width, Height: ev.Chart.Height,
		Focal: [2]float64{ev.Chart.Focal.X, ev.Chart.Focal.Y}, Currency: ev.Currency,
		Categories: []mapCategory{}, Types: []mapType{}, Prices: []mapPrice{}, Sections: []mapSection{},
		Segments: []mapSegment{}, Areas: []mapArea{},
	}
	for i, name := range ev.Categories {
		doc.Categories = append(doc.Categories, mapCategory{i, name, ev.Chart.Categories[i].Color})
	}
	types := ev.TypeNames() // renumbered, because a gap would reveal a hidden type
	for i, name := range types {
		doc.Types = append(doc.Types, mapType{i, name})
	}
	for _, t := range ev.Tiers {
		typ := int16(slices.Index(types, ev.Types[t.Type]))
		doc.Prices = append(doc.Prices,
			mapPrice{t.Category, typ, rest.PriceDoc{Face: t.Face, Fee: t.Fee, Tax: t.Tax, Currency: ev.Currency}, t.List})
	}
	for seg := range ev.PrimarySegments() {
		doc.add(ev, seg)
	}
	return doc
}

// add appends a segment to its section or area.
func (doc *mapDoc) add(ev *rest.Event, seg *node.Segment) {
	at := slices.IndexFunc(doc.Sections, func(s mapSection) bool { return s.ID == seg.Section && s.Area == seg.Area })
	if at < 0 {
		at = len(doc.Sections)
		doc.Sections = append(doc.Sections, mapSection{ID: seg.Section, Name: seg.Name, Area: seg.Area})
	}
	doc.Sections[at].Segments = append(doc.Sections[at].Segments, seg.No)
	if seg.Area {
		area := mapArea{ID: seg.Section, Name: seg.Name, Segment: seg.No, Segments: []stock.SegmentNo{seg.No},
			Category: seg.Category(), Polygon: [][2]float64{}}
		area.Capacity, _ = ev.SegmentSize(seg)
		for _, a := range ev.Chart.Areas {
			if a.ID == seg.Section && a.Polygon != nil {
				area.Polygon = a.Polygon
			}
		}
		doc.Areas = append(doc.Areas, area)
		return
	}
	seats := make([]mapSeat, len(seg.Seats))
	for i, seat := range seg.Seats {
		seats[i] = mapSeat{ID: seat.Label, X: float64(seat.X), Y: float64(seat.Y), Category: seat.Category,
			Flags: uint8(seat.Flags)}
		if name := seat.Label[seat.NameAt:]; strings.Contains(name, "-") {
			seats[i].Name = name
		}
	}
	doc.Segments = append(doc.Segments, mapSegment{seg.No, seg.Section, seats})
}

// GetMap handles GET /v1/events/{ev}/map.
func (s *Server) GetMap(w http.ResponseWriter, r *http.Request) error {
	ev, err := s.Event(r)
	if err != nil {
		return err
	}
	ev, shared, err := s.visibleEvent(w, r, ev, "public, max-age=60")
	if err != nil {
		return err
	}
	view, err := s.maps.get(ev, shared)
	if err != nil {
		return err
	}
	w.Header().Add("Vary", "Accept-Encoding")
	zipped, tag := acceptsGzip(r), view.tag
	if zipped {
		tag = "W/" + tag // a weak tag, because only the encoding differs
	}
	if rest.NotModified(w, r, tag) {
		return nil
	}
	w.Header().Set("Content-Type", "application/json")
	if zipped {
		w.Header().Set("Content-Encoding", "gzip")
		w.Write(view.zipped)
		return nil
	}
	reader, err := gzip.NewReader(bytes.NewReader(view.zipped))
	if err == nil {
		_, err = io.Copy(w, reader)
	}
	return err
}

// acceptsGzip reports whether the Accept-Encoding header allows gzip (RFC 9110, 12.5.3).
func acceptsGzip(r *http.Request) bool {
	for coding := range strings.SplitSeq(strings.Join(r.Header.Values("Accept-Encoding"), ","), ",") {
		name, weight, _ := strings.Cut(strings.ReplaceAll(coding, " ", ""), ";q=")
		if q, err := strconv.ParseFloat(weight, 64); strings.EqualFold(name, "gzip") && (err != nil || q > 0) {
			return true
		}
	}
	return false
}
