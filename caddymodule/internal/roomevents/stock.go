package roomevents

import "ticketrush/caddymodule/upstream"

// Stock is the response of the room's stock endpoint.
type Stock struct {
	Left       *int64          `json:"left"`
	Categories []upstream.Left `json:"categories,omitempty"`
	Sections   []upstream.Left `json:"sections,omitempty"`

	Held           int64            `json:"held,omitempty"`
	HeldByCategory map[string]int64 `json:"held_by_category,omitempty"`
	HeldBySection  map[string]int64 `json:"held_by_section,omitempty"`
}

// Totals returns the available and held tickets of e. If e is nil, they are those of the default event in the
// availability cache. left is nil if they are unknown.
func (s Selector) Totals(e *Event, counts *upstream.Counts) (left *int64, held int64) {
	if e != nil {
		return e.Left, e.Held
	}
	if s.fallback == "" {
		return nil, 0
	}
	if supply := counts.Supply(s.fallback); supply != nil {
		return &supply.Left, supply.Held
	}
	return nil, 0
}

// Stock returns the result of Totals, and the counts by section and category if the availability cache has them.
func (s Selector) Stock(e *Event, counts *upstream.Counts) (out Stock) {
	slug := s.fallback
	if e != nil {
		slug = e.Slug
	}
	if out.Left, out.Held = s.Totals(e, counts); out.Left != nil {
		out.HeldBySection, out.HeldByCategory = counts.HeldParts(slug)
		out.Sections, out.Categories = counts.Parts(slug)
	}
	return out
}
