package rest

import (
	"slices"

	"ticketrush/stockd/node"
)

// TypeAccess is the JSON form of a ticket type's access level, which controls who can see and buy it.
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

// HiddenTypes returns the mask of the ticket types that are not public.
func (ev *Event) HiddenTypes() uint32 {
	return ev.TypesWithAccess(node.AccessCode, node.AccessKey, node.AccessNobody)
}

// WithoutTypes returns a copy of the event that omits the ticket types in the given bit mask, and their prices. It
// blanks the names of those types instead of removing them, so that the other types keep their indexes.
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

// TypeNames returns the names of the ticket types, except those that WithoutTypes has removed.
func (ev *Event) TypeNames() []string {
	return slices.DeleteFunc(slices.Clone(ev.Types), func(name string) bool { return name == "" })
}

// DefaultType returns the index of the first ticket type that WithoutTypes has not removed, or -1 if there is none.
func (ev *Event) DefaultType() int16 {
	return int16(slices.IndexFunc(ev.Types, func(name string) bool { return name != "" }))
}
