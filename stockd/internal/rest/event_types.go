package api

import (
	"slices"
	"strconv"

	"ticketrush/stockd/node"
)

// typeAccess says who sees and buys a ticket type.
type typeAccess struct {
	Type   text   `json:"type"`
	Access string `json:"access"`
}

// accessOf says who sees and buys a ticket type.
func (ev *event) accessOf(typ int) string {
	if typ < len(ev.TypeAccess) {
		return ev.TypeAccess[typ]
	}
	return node.AccessEverybody
}

// setAccess changes the access of some types. An event without hidden types has an empty list.
func (ev *event) setAccess(list []typeAccess, f *faults) {
	access, named := make([]string, len(ev.Types)), map[int]bool{}
	for typ := range access {
		access[typ] = ev.accessOf(typ)
	}
	for i, a := range list {
		at, typ := "/access/"+strconv.Itoa(i), indexText(ev.Types, string(a.Type))
		switch {
		case typ < 0:
			f.add(at+"/type", "There is no ticket type %q; there are %q.", a.Type, ev.Types)
		case named[typ]:
			f.add(at, "The type is there twice.")
		case !slices.Contains([]string{node.AccessEverybody, node.AccessCode, node.AccessKey, node.AccessNobody}, a.Access):
			f.add(at+"/access", "everybody, code, key or nobody.")
		default:
			access[typ], named[typ] = a.Access, true
		}
	}
	if ev.TypeAccess = access; ev.hiddenTypes() == 0 {
		ev.TypeAccess = nil
	}
}

// typesOf is the mask of the hidden types with one of some accesses.
func (ev *event) typesOf(access ...string) (mask uint32) {
	for typ, has := range ev.TypeAccess {
		if slices.Contains(access, has) {
			mask |= 1 << typ
		}
	}
	return mask
}

// hiddenTypes is the mask of the types that are not open to everybody.
func (ev *event) hiddenTypes() uint32 {
	return ev.typesOf(node.AccessCode, node.AccessKey, node.AccessNobody)
}

// withoutTypes returns a copy of the event that knows nothing of some types. Their names are empty, so that the others
// keep their indexes.
func (ev *event) withoutTypes(hidden uint32) *event {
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

// typeNames are the names that withoutTypes has left.
func (ev *event) typeNames() []string {
	return slices.DeleteFunc(slices.Clone(ev.Types), func(name string) bool { return name == "" })
}

// defaultType is the first type that withoutTypes has left; -1: there is none.
func (ev *event) defaultType() int16 {
	return int16(slices.IndexFunc(ev.Types, func(name string) bool { return name != "" }))
}

// accessDocs lists the types that are not open to everybody.
func (ev *event) accessDocs() (docs []typeAccess) {
	for typ, access := range ev.TypeAccess {
		if access != node.AccessEverybody {
			docs = append(docs, typeAccess{text(ev.Types[typ]), access})
		}
	}
	return docs
}

// warnOfHidden finds categories that only hidden types can buy.
func (ev *event) warnOfHidden(warn func(string, ...any)) {
	public := ev.withoutTypes(ev.hiddenTypes())
	for i, name := range ev.Categories {
		if ev.sells(int16(i)) && !public.sells(int16(i)) {
			warn("Category %q has no price that is open to everybody. Its places count as tickets left unless you "+
				"move them to an allocation.", name)
		}
	}
}
