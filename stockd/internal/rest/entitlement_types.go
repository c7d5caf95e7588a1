package rest

import (
	"time"

	"ticketrush/stockd/node"
)

// FilterTypes returns the event with only the ticket types that the caller may buy. If the request has both a sale code
// and an API key, the code decides, because a shop that authenticates with its own key forwards its buyer's code.
func (e Entitlement) FilterTypes(ev *Event, key *Key) *Event {
	switch {
	case e.Code != nil:
		return ev.WithoutTypes(ev.HiddenTypes() &^ (e.Code.Terms.Types & ev.TypesWithAccess(node.AccessCode)))
	case len(ev.TypeAccess) == 0:
		return ev
	case key != nil:
		return ev.WithoutTypes(ev.TypesWithAccess(node.AccessNobody))
	}
	return ev.WithoutTypes(ev.HiddenTypes())
}

// ApplyPresale returns the event with its sale opening time cleared if the caller has a presale code, so that the
// caller can buy early.
func (e Entitlement) ApplyPresale(ev *Event) *Event {
	if e.Code != nil && e.Code.Terms.Presale && ev.State != StateDraft {
		ev = new(*ev)
		ev.OpensAt = time.Time{}
	}
	return ev
}
