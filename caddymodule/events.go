package caddymodule

import (
	"net/http"

	"ticketrush/caddymodule/internal/roomevents"
	"ticketrush/caddymodule/page"
)

// eventAt returns the event of a visitor who requested the given URI, or nil if the whole room's data applies.
func (h *Handler) eventAt(uri string) *roomevents.Event {
	return h.events.Select(h.keeper.Events(), h.events.Slug(uri))
}

// queriedEvent is like eventAt for a request to an endpoint, which names the event in its query.
func (h *Handler) queriedEvent(r *http.Request) *roomevents.Event {
	var slug string
	if r.URL.RawQuery != "" {
		slug = r.URL.Query().Get("event")
	}
	return h.events.Select(h.keeper.Events(), slug)
}

// shownEvent returns the description of the event for a visitor who requested the given URI, or nil.
func (h *Handler) shownEvent(uri string) *page.Event {
	switch event := h.eventAt(uri); {
	case h.about != nil && (event == nil || event.Page == nil || h.events.Slug(uri) == ""):
		return h.about
	case event != nil:
		return event.Page
	}
	return h.keeper.Event()
}
