package events

import (
	"cmp"
	"slices"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/node"
)

// admissionDoc describes an event's general admission, so that a shop can sell it without loading the map.
type admissionDoc struct {
	Areas            []areaRow `json:"areas,omitempty"`
	GeneralAdmission bool      `json:"general_admission,omitempty"` // the event has no seats
}

type areaRow struct {
	ID       string `json:"id"`
	Name     string `json:"name"`
	Category string `json:"category"`
}

func newAdmissionDoc(ev *rest.Event) (doc admissionDoc) {
	if ev.Settings.Goods {
		return doc
	}
	for seg := range ev.PrimarySegments() {
		if seg.Area {
			category := rest.NameAt(ev.Categories, seg.Category())
			doc.Areas = append(doc.Areas, areaRow{seg.Section, cmp.Or(seg.Name, seg.Section), category})
		}
	}
	doc.GeneralAdmission = doc.Areas != nil &&
		!slices.ContainsFunc(ev.Segments, func(s node.Segment) bool { return !s.Area })
	return doc
}
