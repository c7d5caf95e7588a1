package api

import (
	"cmp"
	"net/http"

	"ticketrush/ledger"
	"ticketrush/stockd/stock"
)

// dryOrKeyed reports whether a write is a dry run, and requires an Idempotency-Key if it is not. A node of an earlier
// version ignores dry_run but requires the key, so a dry run without one is safe during an upgrade.
func dryOrKeyed(r *http.Request) (dry bool, err error) {
	if dry, err = dryRun(r); err == nil && !dry {
		_, err = idempotencyKey(r)
	}
	return dry, err
}

// checkCategories allows a dry run to name categories in place of a chart that is not imported yet.
func (b *eventBody) checkCategories(dry bool) error {
	if b.Categories != nil && (!dry || b.Chart != "" || len(b.Categories) > stock.CategoriesMax) {
		return invalid(fault{"/categories", "For a dry run only, in place of chart: those of a chart's dry run."})
	}
	return nil
}

// tryEvent answers the dry run of a new event.
func (s *server) tryEvent(w http.ResponseWriter, r *http.Request, want *newEvent, body *eventBody,
	room *ledger.RoomAccess) error {
	warnings := s.warnings(r.Context(), &want.event, body)
	if there, ok := s.eventByName(want.Slug); ok {
		want.ChartID = cmp.Or(want.ChartID, there.ChartID)
		return s.eventAgain(w, r, want, warnings)
	}
	if want.byOrganiser && room != nil && !room.Allows(want.Organiser) {
		return errForeignRoom(want.Room, want.Organiser)
	}
	ev := &want.event
	if ev.Version = 1; want.hall != nil {
		wanted := want.wanted()
		planned, err := wanted.Plan(0, want.hall)
		if err != nil {
			return err
		}
		ev = (*event)(planned)
	}
	doc := s.eventDoc(ev)
	doc.Warnings = append(warnings, s.roomWarnings(want, room)...)
	w.Header().Set("ETag", ev.version())
	return answer(w, http.StatusOK, doc)
}

// tryCancellation answers the dry run of a cancellation. Its amount is what the sold tickets cost.
func (s *server) tryCancellation(w http.ResponseWriter, r *http.Request, ev *event, key Key, reason string) error {
	if !ev.CancelledAt.IsZero() {
		replayed(w)
		return s.getCancellation(w, r)
	}
	if !ev.RecognisedAt.IsZero() {
		return endProblem(ledger.ErrEventHeld, "cancel")
	}
	segments, err := s.Node.SegmentSales(r.Context(), ev.Number)
	if err != nil {
		return err
	}
	doc := cancellationDoc{Event: prefixEvent + ev.ID.String(), Reason: reason, Actor: key.Name, BegunAt: stamp(s.Now()),
		Currency: ev.Currency}
	for _, g := range segments {
		doc.Amount += g.Amount
	}
	return answer(w, http.StatusAccepted, doc)
}
