package rest

import (
	"time"

	"ticketrush/stockd/node"
)

// FilterTypes returns the event with the ticket types that a caller may buy. A code counts before an API key: a shop
// that sells with its key sends its buyer's code.
func (may Entitlement) FilterTypes(ev *Event, key *Key) *Event {
	switch {
	case may.Code != nil:
		return ev.WithoutTypes(ev.HiddenTypes() &^ (may.Code.Terms.Types & ev.TypesWithAccess(node.AccessCode)))
	case len(ev.TypeAccess) == 0:
		return ev
	case key != nil:
		return ev.WithoutTypes(ev.TypesWithAccess(node.AccessNobody))
	}
	return ev.WithoutTypes(ev.HiddenTypes())
}

// ApplyPresale returns the event without its opening time for a code of the presale.
func (may Entitlement) ApplyPresale(ev *Event) *Event {
	if may.Code != nil && may.Code.Terms.Presale && ev.State != StateDraft {
		ev = new(*ev)
		ev.OpensAt = time.Time{}
	}
	return ev
}
