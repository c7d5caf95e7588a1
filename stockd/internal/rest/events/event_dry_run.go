package events

import (
	"cmp"
	"net/http"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/stock"
)

// dryOrKeyed reports whether a write request is a dry run. If it is not, dryOrKeyed requires an Idempotency-Key header.
// A dry run that omits the header is safe during a rolling upgrade: an older node, which ignores dry_run, rejects the
// request for the missing header instead of executing it.
func dryOrKeyed(r *http.Request) (dry bool, err error) {
	if dry, err = rest.IsDryRun(r); err == nil && !dry {
		_, err = rest.IdempotencyKey(r)
	}
	return dry, err
}

// checkCategories rejects the "categories" field unless the request is a dry run without a seating chart. The field
// lets a client validate an event before its chart has been imported.
func (b *EventBody) checkCategories(dry bool) error {
	if b.Categories != nil && (!dry || b.Chart != "" || len(b.Categories) > stock.CategoriesMax) {
		return problem.InvalidField("/categories",
			"Allowed only in a dry run, in place of chart. Send the categories from the chart's dry run.")
	}
	return nil
}

// dryRunEvent responds with the event that a request would create, without storing it.
func (s *Server) dryRunEvent(w http.ResponseWriter, r *http.Request, want *newEvent, body *EventBody,
	room *ledger.RoomAccess) error {
	warnings := s.warnings(r.Context(), &want.Event, body)
	if there, ok := s.EventByName(want.Slug); ok {
		want.ChartID = cmp.Or(want.ChartID, there.ChartID)
		return s.replayEvent(w, r, want, warnings)
	}
	if want.byOrganiser && room != nil && !room.Allows(want.Organiser) {
		return errForeignRoom(want.Room, want.Organiser)
	}
	ev := &want.Event
	if ev.Version = 1; want.chart != nil {
		wanted := want.nodeRequest()
		planned, err := wanted.Plan(0, want.chart)
		if err != nil {
			return err
		}
		ev = (*rest.Event)(planned)
	}
	doc := s.eventDoc(ev)
	doc.Warnings = append(warnings, s.roomWarnings(want, room)...)
	w.Header().Set("ETag", versionTag(ev))
	return rest.WriteJSON(w, http.StatusOK, doc)
}

// dryRunCancellation responds with a preview of a cancellation. Its amount is the total price of the sold tickets.
func (s *Server) dryRunCancellation(w http.ResponseWriter, r *http.Request, ev *rest.Event, key rest.Key,
	reason string) error {
	if !ev.CancelledAt.IsZero() {
		rest.MarkReplayed(w)
		return s.GetCancellation(w, r)
	}
	if !ev.RecognisedAt.IsZero() {
		return endProblem(ledger.ErrEventHeld, "cancel")
	}
	segments, err := s.Node.SegmentSales(r.Context(), ev.Number)
	if err != nil {
		return err
	}
	doc := CancellationDoc{Event: rest.PrefixEvent + ev.ID.String(), Reason: reason, Actor: key.Name,
		BegunAt:  rest.FormatTime(s.Now()),
		Currency: ev.Currency}
	for _, g := range segments {
		doc.Amount += g.Amount
	}
	return rest.WriteJSON(w, http.StatusAccepted, doc)
}
