package api

import (
	"cmp"
	"net/http"
	"slices"
	"time"
)

// eventsAtOnce is how many events are in one answer.
const eventsAtOnce = 100

type eventsDoc struct {
	Events []eventDoc `json:"events"`
	Next   string     `json:"next,omitempty"`
}

// listed reports whether everybody finds the event in the list: it is on sale, or will be.
func (ev *event) listed(now time.Time) bool {
	return ev.announced() && ev.saleState(now) != stateClosed && !ev.node().Over(now)
}

func byStart(a, b *event) int {
	return cmp.Or(a.StartsAt.Compare(b.StartsAt), cmp.Compare(a.Number, b.Number))
}

func (s *server) getEvents(w http.ResponseWriter, r *http.Request) error {
	key, keyed, err := s.apiKey(r)
	if err != nil {
		return err
	}
	var after *event
	if text := r.URL.Query().Get("after"); text != "" {
		_, isID := EventID(text) // a slug would tell which drafts there are
		if after, _ = s.eventByName(text); after == nil || !isID {
			return invalid(fault{"after", "Send next of the last answer."})
		}
	}
	var list []*event
	now := s.Now()
	for _, e := range s.Node.Catalog().Events() {
		ev := (*event)(e)
		if (keyed && key.covers(ev) || !keyed && ev.listed(now)) && (after == nil || byStart(after, ev) < 0) {
			list = append(list, ev)
		}
	}
	slices.SortFunc(list, byStart)
	doc := eventsDoc{Events: []eventDoc{}}
	for _, ev := range list[:min(len(list), eventsAtOnce)] {
		if !keyed {
			ev = ev.withoutTypes(ev.hiddenTypes())
		}
		doc.Events = append(doc.Events, s.eventDoc(ev))
	}
	if len(list) > eventsAtOnce {
		doc.Next = doc.Events[eventsAtOnce-1].ID
	}
	if w.Header().Set("Vary", "Authorization"); !keyed {
		w.Header().Set("Cache-Control", "public, max-age=1")
	}
	return answer(w, http.StatusOK, doc)
}
