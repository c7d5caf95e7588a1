// Package roomevents distinguishes the events that share a waiting room. stockd lists them in its sync responses, and
// a [Selector] finds a visitor's event from the requested path. A lookup never causes a request or a cache entry, so
// invented slugs cost nothing.
package roomevents

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"strings"
	"time"

	"ticketrush/caddymodule/page"
	"ticketrush/room"
)

// Event is an immutable snapshot of one event.
type Event struct {
	room.Event
	// Page describes the event on the waiting page. The pointer changes only when the description does, because it is
	// part of the page cache's key. It is nil for an unknown event.
	Page *page.Event

	header, etag string
}

// unknown represents every slug that stockd does not list for the room.
var unknown = newEvent(room.Event{State: "unknown"}, nil)

func newEvent(e room.Event, shown *page.Event) *Event {
	header, _ := json.Marshal(struct { // strings and numbers cannot fail
		Slug  string          `json:"slug,omitempty"`
		State room.EventState `json:"state"`
		Left  *int64          `json:"left,omitempty"`
		Held  int64           `json:"held,omitempty"`
	}{e.Slug, e.State, e.Left, e.Held})
	sum := sha256.Sum256(header)
	return &Event{Event: e, Page: shown, header: string(header), etag: base64.RawURLEncoding.EncodeToString(sum[:6])}
}

// Over reports whether the event is cancelled or its sale has ended. The receiver may be nil.
func (e *Event) Over() bool {
	return e != nil && (e.State == room.EventCancelled || e.State == room.EventClosed)
}

// Unavailable reports whether the event has nothing to sell, so that its visitors should not be taken to the site. The
// receiver may be nil.
func (e *Event) Unavailable() bool { return e.Over() || e != nil && e.State == room.EventSoldOut }

// Apply returns the status of a visitor of this event, given their status in the room. The receiver may be nil.
func (e *Event) Apply(view room.View) room.View {
	switch {
	case !e.Unavailable() || view.Standing == room.StandingAdmitted:
	case e.State == room.EventCancelled:
		return room.View{Standing: room.StandingCancelled, NextPoll: time.Minute}
	case e.State == room.EventClosed:
		return room.View{Standing: room.StandingEnded, NextPoll: time.Minute}
	case view.Standing == room.StandingQueued || view.Standing == room.StandingEligible:
		return room.View{Standing: room.StandingSoldOut, Position: view.Position, NextPoll: time.Minute}
	}
	return view
}

// SetHeader reports the event's state and tickets in the response header Wr-Event. A nil receiver sets nothing.
func (e *Event) SetHeader(h http.Header) {
	if e != nil {
		h.Set("Wr-Event", e.header)
	}
}

// ETag returns a variant of etag that also changes with the event's header. A nil receiver returns etag itself.
func (e *Event) ETag(etag string) string {
	if e == nil {
		return etag
	}
	return strings.TrimSuffix(etag, `"`) + "." + e.etag + `"`
}

// List is an immutable snapshot of a room's events. It is nil if the room's owner does not list them.
type List struct {
	tag    string
	bySlug map[string]*Event
}

// Tag returns the value for room.Report.EventsTag.
func (l *List) Tag() string {
	if l == nil {
		return room.NoEvents
	}
	return l.tag
}

// Update returns the list that results from the response to a sync.
func (l *List) Update(answer *room.Answer) *List {
	switch answer.EventsTag {
	case "":
		return nil
	case l.Tag():
		return l
	}
	next := &List{tag: answer.EventsTag, bySlug: make(map[string]*Event, len(answer.Events))}
	for _, e := range answer.Events {
		previous := l.find(e.Slug)
		shown := previous.Page
		if previous.About != e.About {
			shown = Describe(e.About)
		}
		next.bySlug[e.Slug] = newEvent(e, shown)
	}
	return next
}

func (l *List) find(slug string) *Event {
	if l == nil || l.bySlug[slug] == nil {
		return unknown
	}
	return l.bySlug[slug]
}

// Describe converts stockd's description of an event for the waiting page. It returns nil if the name is empty.
func Describe(about room.About) *page.Event {
	if about.Name == "" {
		return nil
	}
	e := &page.Event{Name: about.Name, Venue: about.Venue, Image: about.Image}
	if zone, err := time.LoadLocation(about.Zone); err == nil && about.Starts != 0 {
		e.Starts, e.Ends = time.UnixMilli(about.Starts).In(zone), time.UnixMilli(about.Ends)
	}
	return e
}
