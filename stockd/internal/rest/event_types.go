package rest

import (
	"slices"

	"ticketrush/stockd/node"
)

// TypeAccess says who sees and buys a ticket type.
type TypeAccess struct {
	Type   Text   `json:"type"`
	Access string `json:"access"`
}

// AccessOfType returns the access level of a ticket type.
func (ev *Event) AccessOfType(typ int) string {
	if typ < len(ev.TypeAccess) {
		return ev.TypeAccess[typ]
	}
	return node.AccessEverybody
}

// TypesWithAccess returns the mask of the restricted ticket types that have one of the given access levels.
func (ev *Event) TypesWithAccess(access ...string) (mask uint32) {
	for typ, has := range ev.TypeAccess {
		if slices.Contains(access, has) {
			mask |= 1 << typ
		}
	}
	return mask
}

// HiddenTypes is the mask of the types that are not open to everybody.
func (ev *Event) HiddenTypes() uint32 {
	return ev.TypesWithAccess(node.AccessCode, node.AccessKey, node.AccessNobody)
}

// WithoutTypes returns a copy of the event that knows nothing of some types. Their names are empty, so that the others
// keep their indexes.
func (ev *Event) WithoutTypes(hidden uint32) *Event {
	seen := *ev
	seen.TypeAccess, seen.Types = nil, slices.Clone(ev.Types)
	for typ := range seen.Types {
		if hidden>>typ&1 != 0 {
			seen.Types[typ] = ""
		}
	}
	seen.Tiers = slices.DeleteFunc(slices.Clone(ev.Tiers), func(t node.Tier) bool { return hidden>>t.Type&1 != 0 })
	return &seen
}

// TypeNames are the names that WithoutTypes has left.
func (ev *Event) TypeNames() []string {
	return slices.DeleteFunc(slices.Clone(ev.Types), func(name string) bool { return name == "" })
}

// DefaultType is the first type that WithoutTypes has left; -1: there is none.
func (ev *Event) DefaultType() int16 {
	return int16(slices.IndexFunc(ev.Types, func(name string) bool { return name != "" }))
}
