package events

import (
	"net/http"
	"slices"
	"strconv"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
)

// setAccess sets the access levels of the listed ticket types. It leaves ev.TypeAccess nil if all types are public.
func setAccess(ev *rest.Event, list []rest.TypeAccess, f *problem.FieldErrors) {
	access, named := make([]string, len(ev.Types)), map[int]bool{}
	for typ := range access {
		access[typ] = ev.AccessOfType(typ)
	}
	for i, a := range list {
		at, typ := "/access/"+strconv.Itoa(i), rest.IndexText(ev.Types, string(a.Type))
		switch {
		case typ < 0:
			f.Add(at+"/type", "There is no ticket type %q; there are %q.", a.Type, ev.Types)
		case named[typ]:
			f.Add(at, "The type is listed twice.")
		case !slices.Contains([]string{node.AccessEverybody, node.AccessCode, node.AccessKey, node.AccessNobody}, a.Access):
			f.Add(at+"/access", "Must be everybody, code, key or nobody.")
		default:
			access[typ], named[typ] = a.Access, true
		}
	}
	if ev.TypeAccess = access; ev.HiddenTypes() == 0 {
		ev.TypeAccess = nil
	}
}

// accessDocs returns the access levels of the ticket types that are not public.
func accessDocs(ev *rest.Event) (docs []rest.TypeAccess) {
	for typ, access := range ev.TypeAccess {
		if access != node.AccessEverybody {
			docs = append(docs, rest.TypeAccess{Type: rest.Text(ev.Types[typ]), Access: access})
		}
	}
	return docs
}

// warnOfHidden warns about categories that have prices only for hidden ticket types.
func warnOfHidden(ev *rest.Event, warn func(string, ...any)) {
	public := ev.WithoutTypes(ev.HiddenTypes())
	for i, name := range ev.Categories {
		if ev.SellsCategory(int16(i)) && !public.SellsCategory(int16(i)) {
			warn("Category %q has no price that is open to everybody. Its stock counts as tickets left unless you move it to "+
				"an allocation.", name)
		}
	}
}

// visibleEvent returns the event as the caller may see it, and sets the caching headers. The shared result reports
// whether this is the public view. The public view gets the cache parameter as its Cache-Control header; all other
// views get no-store.
func (s *Server) visibleEvent(w http.ResponseWriter, r *http.Request, ev *rest.Event,
	cache string) (_ *rest.Event, shared bool,
	err error) {
	may, err := s.Entitlement(r, ev)
	if err != nil {
		return nil, false, err
	}
	h := w.Header()
	h.Set("Vary", rest.SaleCodeHeader)
	h.Set("Cache-Control", "no-store")
	if may.Code != nil {
		return may.ApplyPresale(may.FilterTypes(ev, nil)).WithDiscount(may.Code.Terms.Discount), false, nil
	}
	if len(ev.TypeAccess) > 0 || !ev.Announced() {
		h.Add("Vary", "Authorization")
		key, sent, err := s.LookupKey(r)
		if err != nil && problem.From(err).Type != problem.Unauthorized { // an invalid key gets the public view
			return nil, false, err
		}
		if sent && err == nil && key.CoversEvent(ev) {
			return ev, false, nil
		}
	}
	h.Set("Cache-Control", cache)
	return may.FilterTypes(ev, nil), true, nil
}
