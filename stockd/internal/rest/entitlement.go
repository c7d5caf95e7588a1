package rest

import (
	"fmt"
	"net/http"
	"strings"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
)

// Entitlement describes the allocations and ticket types that a caller may buy.
type Entitlement struct {
	Allocations uint64       // bit mask
	Code        *ledger.Code // the caller's sale code, or nil
}

// Entitlement returns what the caller may buy by default: the unrestricted allocations, plus those that the request's
// sale code unlocks. It returns an error if that code is invalid.
func (s *Shared) Entitlement(r *http.Request, ev *Event) (e Entitlement, err error) {
	e.Allocations = ev.NodeEvent().Open()
	if r.Header.Get(SaleCodeHeader) == "" {
		return e, nil
	}
	if e.Code, err = s.RequireSaleCode(r, ev); err == nil {
		e.Allocations |= e.Code.Terms.Allocations & ev.NodeEvent().OpenTo(node.AccessCode)
	}
	return e, err
}

// Restrict narrows the entitlement to the named allocation; an empty name leaves it unchanged. Errors refer to the
// request field at the given JSON pointer. An API key may select any allocation that is on sale. Errors for other
// callers do not reveal which allocations exist.
func (e Entitlement) Restrict(ev *Event, name, pointer string, key *Key) (Entitlement, error) {
	if name == "" {
		return e, nil
	}
	a, found := ev.FindAllocation(name)
	switch {
	case key == nil && (!found || !a.No.In(e.Allocations)):
		return e, problem.InvalidField(pointer, fmt.Sprintf("No allocation %q is open to you.", name))
	case !found:
		return e, problem.InvalidField(pointer, ev.UnknownAllocation(name))
	case a.Access == node.AccessNobody:
		return e, problem.New(problem.Forbidden,
			fmt.Sprintf("The allocation %q is off sale. Set its access to key, or move its stock.", a.Name))
	}
	e.Allocations = a.No.Mask()
	return e, nil
}

// FindAllocation returns the allocation with the given name, ignoring case.
func (ev *Event) FindAllocation(name string) (node.Allocation, bool) {
	for _, a := range ev.NodeEvent().AllAllocations() {
		if SameText(strings.ToLower(a.Name), strings.ToLower(name)) {
			return a, true
		}
	}
	return node.Allocation{}, false
}

// UnknownAllocation returns the error message for an unknown allocation name.
func (ev *Event) UnknownAllocation(name string) string {
	var names []string
	for _, a := range ev.NodeEvent().AllAllocations() {
		names = append(names, a.Name)
	}
	return fmt.Sprintf("There is no allocation %q; there are %q.", name, names)
}
