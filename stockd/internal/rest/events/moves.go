package events

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

const (
	movesMax = 500
	moveWait = 4 * time.Second // a longer move is reported as running; edges retry a write after 5 s
	// replayWait replaces moveWait for a retry, whose client may have a timeout below moveWait.
	replayWait = time.Second
)

// moveRecord is stored in the ledger with an allocation move. It holds the request's fingerprint, to recognize retries,
// and the move's description for responses.
type moveRecord struct {
	Fingerprint uuid.UUID `json:"fingerprint"`
	What        string    `json:"what"`
	To          string    `json:"to,omitempty"`
	Reason      string    `json:"reason,omitempty"`
	Expected    int32     `json:"expected"` // seats and units; 0 means all that are free
	Warnings    []string  `json:"warnings,omitempty"`
}

type moveDoc struct {
	ID       string   `json:"id"`
	State    string   `json:"state"`
	What     string   `json:"what"`
	To       string   `json:"to,omitempty"`
	Moved    int32    `json:"moved"`
	At       string   `json:"at"`
	Person   string   `json:"person"`
	Reason   string   `json:"reason,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
}

func recordOf(m *ledger.Move) (record moveRecord) {
	_ = json.Unmarshal(m.Request, &record) // cannot fail: only startMove writes it
	return record
}

func newMoveDoc(m *ledger.Move) moveDoc {
	record := recordOf(m)
	doc := moveDoc{ID: rest.PrefixMove + m.ID.String(), State: m.State, What: record.What, To: record.To, Moved: m.Moved,
		At: rest.FormatTime(m.DueAt), Person: m.Person, Reason: record.Reason, Warnings: record.Warnings}
	if m.State == ledger.MoveDone && m.Moved < record.Expected {
		doc.Warnings = append(doc.Warnings, fmt.Sprintf("Only %d of %d seats or units were moved: too few were free by then.",
			m.Moved, record.Expected))
	}
	return doc
}

// newMove is a validated allocation move.
type newMove struct {
	owner.Move
	moveRecord
	at   *time.Time // nil for an immediate move
	free int32      // the seats and units that would move now
}

// MoveStock handles POST /v1/events/{ev}/moves.
func (s *Server) MoveStock(w http.ResponseWriter, r *http.Request) error {
	var body moveBody
	ev, key, dry, err := s.readStockChange(w, r, &body)
	if err != nil {
		return err
	}
	req, err := rest.IdempotentRequest(r, rest.HashID("scope/move", key.ID[:], ev.ID[:]), "move", ev.ID.String(), body)
	if err != nil {
		return err
	}
	id := rest.AsUUIDv8(rest.RequestID(req))
	var now []string // warnings about a scheduled move; they describe the current stock and are not stored
	m, err := s.moveOnce(w, r, ev, id, req.Fingerprint, dry, func() (ledger.Move, error) {
		made, err := s.planMove(r.Context(), ev, &body)
		if err != nil {
			return ledger.Move{}, err
		}
		if made.ID, made.Fingerprint = id, req.Fingerprint; body.At != nil {
			now, made.Warnings = made.Warnings, nil
		}
		return s.startMove(r, ev, key, made, dry)
	})
	if err != nil {
		return err
	}
	doc := newMoveDoc(&m)
	doc.Warnings = append(doc.Warnings, now...)
	return rest.WriteJSON(w, http.StatusCreated, doc)
}

// moveOnce returns the move that an earlier attempt of the request has stored under id, or else the result of start. A
// retry therefore costs a lookup, and completes even if its client never waits long enough for a whole move.
func (s *Server) moveOnce(w http.ResponseWriter, r *http.Request, ev *rest.Event, id, fingerprint uuid.UUID, dry bool,
	start func() (ledger.Move, error)) (ledger.Move, error) {
	ctx := r.Context()
	m, err := s.Node.MoveOf(ctx, ev.Number, id)
	if errors.Is(err, ledger.ErrNotFound) {
		started, startErr := start()
		if startErr == nil {
			return started, nil
		}
		// A concurrent attempt may have stored the move, or taken its stock.
		if m, err = s.Node.MoveOf(ctx, ev.Number, id); errors.Is(err, ledger.ErrNotFound) {
			return m, startErr
		}
	}
	if err != nil {
		return m, err
	}
	if recordOf(&m).Fingerprint != fingerprint {
		return m, problem.New(problem.KeyReused, "Use a new key for a different request.")
	}
	rest.MarkReplayed(w)
	if m.State != ledger.MoveRunning || dry {
		return m, nil
	}
	return s.runMove(ctx, ev, id, replayWait)
}

// planMove checks a move request against the current stock. A conflict is an error for an immediate move, but only a
// warning for a scheduled one.
func (s *Server) planMove(ctx context.Context, ev *rest.Event, body *moveBody) (*newMove, error) {
	sel, steps, err := body.resolve(ev, s.Now())
	if err != nil {
		return nil, err
	}
	all, err := s.stockFor(ctx, ev, steps)
	if err != nil {
		return nil, err
	}
	v := sel.survey(ev, steps, all)
	m := &newMove{Move: owner.Move{Event: ev.Number, Quantity: sel.quantity, Steps: steps}, at: body.At,
		free: min(cmp.Or(sel.quantity, v.free), v.free),
		moveRecord: moveRecord{What: body.describe(sel), To: sel.to.Name, Reason: body.Reason.String(),
			Expected: sel.quantity}}
	switch rejection := sel.rejection(ev, &v); {
	case rejection != nil && body.At == nil:
		return nil, rejection
	case rejection != nil:
		m.Warnings = []string{"The move would be rejected now. " + rejection.Detail}
	case body.At == nil:
		m.Steps, m.Expected, m.Warnings = v.steps, m.free, sel.warnings(ev, &v)
	}
	return m, nil
}

// stockFor finishes the event's running allocation moves, and then returns the stock of the segments that the given
// steps affect. It fails if those moves take longer than moveWait, because the client will have retried by then.
func (s *Server) stockFor(ctx context.Context, ev *rest.Event, steps []owner.MoveStep) (ledger.Stock, error) {
	within, cancel := context.WithTimeout(ctx, moveWait)
	defer cancel()
	if err := s.Node.FinishMoves(within, ev.Number); err != nil {
		return nil, err
	}
	var segments []stock.SegmentNo
	for _, step := range steps {
		segments = append(append(segments, step.Segment), step.Shares...)
	}
	return s.Node.StockOf(ctx, ev.Number, segments, true)
}

// startMove stores a move, and runs it unless it is scheduled for later. A dry run only returns the expected result.
func (s *Server) startMove(r *http.Request, ev *rest.Event, key rest.Key, made *newMove,
	dry bool) (m ledger.Move, err error) {
	ctx := r.Context()
	old, err := s.Node.NodesWithoutAllocations(ctx)
	if err != nil {
		return m, err
	}
	if len(old) > 0 {
		return m, stateProblem("upgrading", "move", fmt.Sprintf("These nodes run a version without allocations: %s. "+
			"Upgrade them first.", strings.Join(old, ", ")))
	}
	m = ledger.Move{ID: made.ID, State: ledger.MoveRunning, Person: key.Person, DueAt: s.Now()}
	action, detail := "stock.move", made.What
	if made.at != nil {
		m.State, m.DueAt, detail = ledger.MovePlanned, *made.at, detail+" at "+rest.FormatTime(*made.at)
	}
	if made.Steps[0].Resize {
		action = "area.capacity"
	}
	if m.Request, err = json.Marshal(made.moveRecord); err != nil || dry {
		if m.Moved = made.free; made.at == nil {
			m.State = ledger.MoveDone
		}
		return m, err
	}
	detached := r.WithContext(context.WithoutCancel(ctx)) // a disconnect must not prevent the audit entry
	if err := s.Node.MoveInsert(detached.Context(), m, made.Move); err != nil {
		return m, err
	}
	s.Audit(detached, key, action, rest.PrefixEvent+ev.ID.String(), rest.WithReason(detail, rest.Text(made.Reason)))
	if made.at != nil {
		return m, nil
	}
	return s.runMove(ctx, ev, m.ID, moveWait)
}

// runMove runs a stored move for at most wait, and returns its state. The event's node finishes an incomplete move.
func (s *Server) runMove(ctx context.Context, ev *rest.Event, id uuid.UUID, wait time.Duration) (ledger.Move, error) {
	within, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	if err := s.Node.RunMove(within, id); err != nil {
		s.Log.Info("move continues in the background", "move", id, "error", err)
	}
	return s.Node.MoveOf(ctx, ev.Number, id)
}

// stateProblem returns the IllegalTransition problem for an action that the state of a move or of the cluster forbids.
func stateProblem(state, wanted, detail string) *problem.Problem {
	return problem.New(problem.IllegalTransition, detail).With("from", state).With("event", wanted).
		With("allowed", []string{})
}

// ListMoves handles GET /v1/events/{ev}/moves.
func (s *Server) ListMoves(w http.ResponseWriter, r *http.Request) error {
	ev, _, err := s.EventForKey(r, rest.ScopeOrganiser)
	if err != nil {
		return err
	}
	moves, err := s.Node.MovesOf(r.Context(), ev.Number, movesMax)
	if err != nil {
		return err
	}
	docs := make([]moveDoc, len(moves))
	for i := range moves {
		docs[i] = newMoveDoc(&moves[i])
	}
	return rest.WriteJSON(w, http.StatusOK, map[string]any{"moves": docs})
}

// CancelMove handles DELETE /v1/events/{ev}/moves/{id}.
func (s *Server) CancelMove(w http.ResponseWriter, r *http.Request) error {
	ev, key, err := s.EventForKey(r, rest.ScopeOrganiser)
	if err != nil {
		return err
	}
	dry, err := rest.IsDryRun(r)
	if err != nil {
		return err
	}
	reason := rest.Text(r.URL.Query().Get("reason"))
	if reason.Length() > rest.ReasonMax || rest.CheckText(string(reason), []byte(reason)) != "" {
		return problem.InvalidField("reason", fmt.Sprintf("Must have at most %d characters in UTF-8.", rest.ReasonMax))
	}
	id, _ := rest.ParseID(r.PathValue("id"), rest.PrefixMove)
	m, err := s.Node.MoveOf(r.Context(), ev.Number, id)
	if errors.Is(err, ledger.ErrNotFound) {
		return problem.New(problem.NotFound, "The event has no such move.")
	}
	if err == nil && m.State == ledger.MovePlanned && !dry {
		var n int64
		if n, err = s.Node.MoveCancel(r.Context(), id); n > 0 {
			s.Audit(r, key, "stock.move.cancel", rest.PrefixEvent+ev.ID.String(), rest.WithReason(recordOf(&m).What, reason))
		} else if err == nil {
			m, err = s.Node.MoveOf(r.Context(), ev.Number, id)
		}
	}
	if err != nil {
		return err
	}
	if m.State != ledger.MovePlanned && m.State != ledger.MoveCancelled {
		return stateProblem(m.State, "cancel", "The move has already started. Move the stock back instead.")
	}
	m.State = ledger.MoveCancelled
	return rest.WriteJSON(w, http.StatusOK, newMoveDoc(&m))
}
