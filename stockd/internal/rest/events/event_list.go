package events

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

// eventsPerPage is the page size of the event list.
const eventsPerPage = 100

// EventsDoc is one page of the event list.
type EventsDoc struct {
	Events []eventDoc `json:"events"`
	Next   string     `json:"next,omitempty"`
}

// isListed reports whether the event appears in the public list: it is announced, and neither closed nor over.
func isListed(ev *rest.Event, now time.Time) bool {
	return ev.Announced() && ev.SaleState(now) != rest.StateClosed && !ev.NodeEvent().Over(now)
}

func byStart(a, b *rest.Event) int {
	return cmp.Or(a.StartsAt.Compare(b.StartsAt), cmp.Compare(a.Number, b.Number))
}

// ListEvents handles GET /v1/events.
func (s *Server) ListEvents(w http.ResponseWriter, r *http.Request) error {
	key, keyed, err := s.LookupKey(r)
	if err != nil {
		return err
	}
	var after *rest.Event
	if text := r.URL.Query().Get("after"); text != "" {
		_, isID := rest.EventID(text) // accepting slugs would reveal which drafts exist
		if after, _ = s.EventByName(text); after == nil || !isID {
			return problem.InvalidField("after", "Use next from the previous response.")
		}
	}
	var list []*rest.Event
	now := s.Now()
	for _, e := range s.Node.Catalog().Events() {
		ev := (*rest.Event)(e)
		if (keyed && key.CoversEvent(ev) || !keyed && isListed(ev, now)) && (after == nil || byStart(after, ev) < 0) {
			list = append(list, ev)
		}
	}
	slices.SortFunc(list, byStart)
	doc := EventsDoc{Events: []eventDoc{}}
	for _, ev := range list[:min(len(list), eventsPerPage)] {
		if !keyed {
			ev = ev.WithoutTypes(ev.HiddenTypes())
		}
		doc.Events = append(doc.Events, s.eventDoc(ev))
	}
	if len(list) > eventsPerPage {
		doc.Next = doc.Events[eventsPerPage-1].ID
	}
	if w.Header().Set("Vary", "Authorization"); !keyed {
		w.Header().Set("Cache-Control", "public, max-age=1")
	}
	return rest.WriteJSON(w, http.StatusOK, doc)
}
