package api

import (
	"net/http"
	"time"

	"ticketrush/internal/placement"
	"ticketrush/stockd/node"
)

// offer returns the event with the ticket types that a caller may buy. A code counts before an API key: a shop that
// sells with its key sends its buyer's code.
func (may reach) offer(ev *event, key *Key) *event {
	switch {
	case may.code != nil:
		return ev.withoutTypes(ev.hiddenTypes() &^ (may.code.Terms.Types & ev.typesOf(node.AccessCode)))
	case len(ev.TypeAccess) == 0:
		return ev
	case key != nil:
		return ev.withoutTypes(ev.typesOf(node.AccessNobody))
	}
	return ev.withoutTypes(ev.hiddenTypes())
}

// opened returns the event without its opening time for a code of the presale.
func (may reach) opened(ev *event) *event {
	if may.code != nil && may.code.Terms.Presale && ev.State != stateDraft {
		ev = new(*ev)
		ev.OpensAt = time.Time{}
	}
	return ev
}

// shown returns the event as the caller may see it, and sets the headers for caches. shared reports whether everybody
// sees the same: only then the answer gets the Cache-Control that is passed.
func (s *server) shown(w http.ResponseWriter, r *http.Request, ev *event, cache string) (_ *event, shared bool,
	err error) {
	may, err := s.reach(r, ev)
	if err != nil {
		return nil, false, err
	}
	h := w.Header()
	h.Set("Vary", saleCodeHeader)
	h.Set("Cache-Control", "no-store")
	if may.code != nil {
		return may.opened(may.offer(ev, nil)).lowered(may.code.Terms.Discount), false, nil
	}
	if len(ev.TypeAccess) > 0 || !ev.announced() {
		h.Add("Vary", "Authorization")
		key, sent, err := s.apiKey(r)
		if err != nil && asProblem(err).kind != kindUnauthorized { // a wrong key sees what everybody sees
			return nil, false, err
		}
		if sent && err == nil && key.covers(ev) {
			return ev, false, nil
		}
	}
	h.Set("Cache-Control", cache)
	return may.offer(ev, nil), true, nil
}

// wishWithin turns the body of a hold into a wish for what its sender may buy.
func (s *server) wishWithin(r *http.Request, ev *event, body *holdBody,
	key *Key) (placement.Request, reach, error) {
	may, err := s.reach(r, ev)
	if err == nil {
		may, err = may.only(ev, body.Allocation, "/allocation", key)
	}
	if err != nil {
		return placement.Request{}, may, err
	}
	offer := may.offer(ev, key)
	if offer.defaultType() < 0 {
		return placement.Request{}, may, codeRefused("missing", "No ticket type is open to you. Tickets need a code that opens one.")
	}
	want, err := body.resolve(offer)
	want.SetAllocations(may.allocations)
	return want, may, err
}
