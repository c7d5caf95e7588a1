package holds

import (
	"fmt"
	"strings"

	"ticketrush/internal/placement"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

// shortage is a SKU of which a basket requests more units than are free.
type shortage struct {
	SKU       string `json:"sku"`
	Requested int32  `json:"requested"`
	Free      int32  `json:"free"`
	Held      int32  `json:"held"`
}

// withShortages names the SKUs that caused the rejection of a basket, according to the published counts.
func (s *Server) withShortages(p *problem.Problem, ev *rest.Event, want *placement.Request) *problem.Problem {
	parts := want.Parts
	if len(want.Segments) == 1 {
		parts = []placement.Part{{Segment: want.Segments[0], Ask: want.Ask}}
	}
	counts, _, stale := s.counts(ev, want.Ask.Allocations)
	var shortages []shortage
	var details []string
	for _, part := range parts {
		c, known := counts[part.Segment]
		if stale || !known || c.Free >= part.Ask.Quantity {
			continue
		}
		one := shortage{ev.PrimarySegment(part.Segment).Section, part.Ask.Quantity, c.Free, c.Held + c.Paying}
		shortages = append(shortages, one)
		details = append(details,
			fmt.Sprintf("%s: %d requested, %d free and %d held.", one.SKU, one.Requested, one.Free, one.Held))
	}
	if shortages == nil {
		return p
	}
	p.Detail = strings.Join(details, " ")
	return p.With("shortages", shortages)
}
