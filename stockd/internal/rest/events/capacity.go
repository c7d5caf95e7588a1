package events

import (
	"context"
	"fmt"
	"net/http"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

type capacityBody struct {
	Capacity *int32    `json:"capacity"`
	Reason   rest.Text `json:"reason,omitempty"`
}

// SetCapacity handles PUT /v1/events/{ev}/areas/{area}.
func (s *Server) SetCapacity(w http.ResponseWriter, r *http.Request) error {
	var body capacityBody
	ev, key, dry, err := s.readStockChange(w, r, &body)
	if err != nil {
		return err
	}
	area := ev.FindSection(r.PathValue("area"), true)
	if area == nil {
		return problem.New(problem.NotFound, fmt.Sprintf("The event has no area %q.", r.PathValue("area")))
	}
	f, capacity := checkReason(body.Reason), rest.ValueOr(body.Capacity, -1)
	if capacity < 0 || capacity > chart.CapacityMax {
		f.Add("/capacity", "Must be 0 to %d.", chart.CapacityMax)
	}
	if len(f) > 0 {
		return problem.Validation(f...)
	}
	had, _ := ev.SegmentSize(area)
	steps := []owner.MoveStep{{Segment: area.No, Shares: area.Shares,
		Allot: stock.Allot{Resize: true, Added: area.Added + capacity - had}}}
	id, err := capacityMoveID(r, ev, key, area.Section, body)
	if err != nil {
		return err
	}
	replayed := true
	m, err := s.moveOnce(w, r, ev, id, id, dry, func() (ledger.Move, error) {
		replayed = false
		if err := s.checkCapacity(r.Context(), ev, steps, capacity); err != nil {
			return ledger.Move{}, err
		}
		change := max(capacity-had, had-capacity)
		return s.startMove(r, ev, key, &newMove{Move: owner.Move{ID: id, Event: ev.Number, Steps: steps},
			free: change, moveRecord: moveRecord{Fingerprint: id, Reason: body.Reason.String(), Expected: change,
				What: fmt.Sprintf("capacity of area %s from %d to %d", area.Section, had, capacity)}}, dry)
	})
	// Buyers may have taken units since the check.
	if err == nil && m.State == ledger.MoveDone && m.Moved < recordOf(&m).Expected {
		if err = s.checkCapacity(r.Context(), ev, steps, capacity); err == nil && replayed && had != capacity {
			err = problem.New(problem.NotEnough, "Too few units were free at the first attempt. Retry with a new "+
				"Idempotency-Key.")
		}
	}
	if err != nil {
		return err
	}
	return rest.WriteJSON(w, http.StatusOK, newMoveDoc(&m))
}

// capacityMoveID returns the ID of the move for a capacity change. The Idempotency-Key is optional here, and may be
// reused: only requests with the same valid key, area and body share an ID.
func capacityMoveID(r *http.Request, ev *rest.Event, key rest.Key, area string, body capacityBody) (uuid.UUID, error) {
	if _, err := rest.IdempotencyKey(r); err != nil {
		return uuid.NewRandom()
	}
	req, err := rest.IdempotentRequest(r, rest.HashID("scope/capacity", key.ID[:], ev.ID[:]), "capacity", area, body)
	return rest.AsUUIDv8(rest.HashID("move/capacity", req.Scope[:], req.Key[:], req.Fingerprint[:])), err
}

// checkCapacity rejects an area capacity below the number of units that are held, sold or in non-public allocations.
func (s *Server) checkCapacity(ctx context.Context, ev *rest.Event, steps []owner.MoveStep, capacity int32) error {
	all, err := s.stockFor(ctx, ev, steps)
	if err != nil {
		return err
	}
	var taken, kept int32
	for _, state := range all {
		taken += state.Counts.Capacity - state.Counts.Free
		kept += state.CountsIn(^stock.Public.Mask()).Free
	}
	if capacity >= taken+kept {
		return nil
	}
	detail := fmt.Sprintf("The capacity cannot be below %d. Held or sold: %d.", taken+kept, taken)
	if kept > 0 {
		detail += fmt.Sprintf(" Free in other allocations: %d; move these to public first.", kept)
	}
	return problem.New(problem.NotEnough, detail).With("least_capacity", taken+kept)
}
