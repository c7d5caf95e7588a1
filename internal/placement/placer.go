package placement

import (
	"context"
	"time"

	"ticketrush/stockd/returns"
	"ticketrush/stockd/stock"
)

// Placer creates holds by choosing segments and sending commands to their owners. It is safe for concurrent use if the
// arguments passed to New are.
type Placer struct {
	backend Backend
	now     func() time.Time
	intN    func(n int) int
	soldOut soldOutCache
}

// New returns a Placer that reads the time from now. intN must return a random number in [0, n).
func New(backend Backend, now func() time.Time, intN func(n int) int) *Placer {
	return &Placer{backend: backend, now: now, intN: intN}
}

// Result is the outcome of a hold request: a hold, or the reason for its rejection.
type Result struct {
	Answer stock.Answer
	// Waiting is true if the request was rejected and the visitor is on the waitlist. The Turn field then has the
	// visitor's position and retry interval.
	Waiting bool
	Turn    returns.Turn
	// Yielded is true if the request was rejected only because visitors ahead on the waitlist have priority.
	Yielded bool
	// Expired is true if an earlier request with the same idempotency key created a hold that has since ended.
	Expired bool
}

// Held reports whether the request has a hold, either new or replayed.
func (r *Result) Held() bool {
	return (r.Answer.Code == stock.CodeOK || r.Answer.Code == stock.CodeReplay) && r.Answer.Hold != nil
}

// attempt is the state of one call to a Placer.
type attempt struct {
	*Placer
	event      Event
	caller     Caller
	onWaitlist bool // the waitlist has an entry for the caller and must be notified of the outcome
}

// Place creates the hold that req describes. A rejection is returned as a Result; errors come only from the Backend.
//
// A retry may see different availability than the original request and must still return the original hold, so Place
// looks up the idempotency key before it returns a rejection.
func (p *Placer) Place(ctx context.Context, ev Event, req Request, caller Caller) (Result, error) {
	at := attempt{Placer: p, event: ev, caller: caller}
	result, err := at.placeInTurn(ctx, req)
	if err != nil || result.Held() || rejectedByLedger(result.Answer.Code) {
		return result, err
	}
	if earlier, found, err := at.replay(ctx); err != nil || found {
		return earlier, err
	}
	return result, nil
}

// PlaceExact creates a hold in the segments that req specifies in Parts or Segments[0]. It bypasses the waitlist and
// the sold-out cache, and returns the owners' response without looking for an earlier result.
func (p *Placer) PlaceExact(ctx context.Context, ev Event, req Request, caller Caller) (stock.Answer, error) {
	at := attempt{Placer: p, event: ev, caller: caller}
	if len(req.Parts) > 0 {
		return at.holdParts(ctx, &req, req.Parts)
	}
	return at.holdInSegment(ctx, &req, req.Segments[0])
}

// placeInTurn checks the waitlist, tries to hold what the waitlist permits, and reports the outcome back to it.
func (at *attempt) placeInTurn(ctx context.Context, req Request) (Result, error) {
	rejection, mustWait := at.checkWaitlist(ctx, &req)
	if mustWait || req.permitted != nil {
		if exempt, ok := req.exemptFromWaitlist(&at.event); ok {
			a, err := at.hold(ctx, &exempt)
			if err != nil {
				return Result{}, err
			}
			if a.Hold != nil || rejectedByLedger(a.Code) {
				return at.reportOutcome(ctx, &req, a), nil
			}
		}
	}
	if mustWait {
		return rejection, nil
	}
	a, err := at.hold(ctx, &req)
	if err != nil {
		return Result{}, err
	}
	return at.reportOutcome(ctx, &req, a), nil
}

// rejectedByLedger reports whether code is a rejection that comes from a flush. A flush checks the idempotency key
// first, so the caller need not look up an earlier result.
func rejectedByLedger(code stock.Code) bool {
	return code == stock.CodeLimitReached || code == stock.CodeKeyReused
}
