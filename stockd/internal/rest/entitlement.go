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
	Allocations uint64       // mask
	Code        *ledger.Code // their sale code; nil: none
}

// Entitlement returns the caller's entitlement for a request that names no allocation.
func (s *Shared) Entitlement(r *http.Request, ev *Event) (may Entitlement, err error) {
	may.Allocations = ev.NodeEvent().Open()
	if r.Header.Get(SaleCodeHeader) == "" {
		return may, nil
	}
	if may.Code, err = s.RequireSaleCode(r, ev); err == nil {
		may.Allocations |= may.Code.Terms.Allocations & ev.NodeEvent().OpenTo(node.AccessCode)
	}
	return may, err
}

// Restrict narrows the reach to the allocation that a request names at pointer; "" leaves it. An API key that may sell
// reaches each allocation that is on sale. Others do not learn which ones there are.
func (may Entitlement) Restrict(ev *Event, name, pointer string, key *Key) (Entitlement, error) {
	if name == "" {
		return may, nil
	}
	a, found := ev.FindAllocation(name)
	switch {
	case key == nil && (!found || !a.No.In(may.Allocations)):
		return may, problem.InvalidField(pointer, fmt.Sprintf("No allocation %q is open to you.", name))
	case !found:
		return may, problem.InvalidField(pointer, ev.UnknownAllocation(name))
	case a.Access == node.AccessNobody:
		return may, problem.New(problem.Forbidden,
			fmt.Sprintf("Nobody may buy from the allocation %q. Set its access to key, or "+
				"move the places.", a.Name))
	}
	may.Allocations = a.No.Mask()
	return may, nil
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
