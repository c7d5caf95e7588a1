package api

import (
	"fmt"
	"net/http"
	"strings"

	"ticketrush/ledger"
	"ticketrush/stockd/node"
)

// reach is what a caller may buy of an event.
type reach struct {
	allocations uint64       // mask
	code        *ledger.Code // their sale code; nil: none
}

// reach finds out what the caller of a request may buy without naming an allocation.
func (s *server) reach(r *http.Request, ev *event) (may reach, err error) {
	may.allocations = ev.node().Open()
	if r.Header.Get(saleCodeHeader) == "" {
		return may, nil
	}
	if may.code, err = s.saleCode(r, ev); err == nil {
		may.allocations |= may.code.Terms.Allocations & ev.node().OpenTo(node.AccessCode)
	}
	return may, err
}

// only narrows the reach to the allocation that a request names at pointer; "" leaves it. An API key that may sell
// reaches each allocation that is on sale. Others do not learn which ones there are.
func (may reach) only(ev *event, name, pointer string, key *Key) (reach, error) {
	if name == "" {
		return may, nil
	}
	a, found := ev.allocation(name)
	switch {
	case key == nil && (!found || !a.No.In(may.allocations)):
		return may, invalid(fault{pointer, fmt.Sprintf("No allocation %q is open to you.", name)})
	case !found:
		return may, invalid(fault{pointer, ev.noAllocation(name)})
	case a.Access == node.AccessNobody:
		return may, refuse(kindForbidden, fmt.Sprintf("Nobody may buy from the allocation %q. Set its access to key, or "+
			"move the places.", a.Name))
	}
	may.allocations = a.No.Mask()
	return may, nil
}

// allocation finds an allocation by its name, in capitals or not.
func (ev *event) allocation(name string) (node.Allocation, bool) {
	for _, a := range ev.node().AllAllocations() {
		if sameText(strings.ToLower(a.Name), strings.ToLower(name)) {
			return a, true
		}
	}
	return node.Allocation{}, false
}

func (ev *event) noAllocation(name string) string {
	var names []string
	for _, a := range ev.node().AllAllocations() {
		names = append(names, a.Name)
	}
	return fmt.Sprintf("There is no allocation %q; there are %q.", name, names)
}
