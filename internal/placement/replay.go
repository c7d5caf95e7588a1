package placement

import (
	"context"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// Record is the ledger's record of the request that first used an idempotency key.
type Record struct {
	Fingerprint uuid.UUID
	Hold        uuid.UUID
	Outcome     stock.Outcome // of the request's row in its flush
	Refused     stock.Code    // the owner's final rejection, if it recorded one
}

// Rejection returns the code with which the recorded request was rejected, or CodeOK if it succeeded.
func (r Record) Rejection() stock.Code {
	if dimension, _ := r.Outcome.Limit(); dimension != 0 {
		return stock.CodeLimitReached
	}
	switch r.Outcome {
	case stock.OutcomeHoldGone:
		return stock.CodeNoHold
	case stock.OutcomeOrderNo, stock.OutcomeOrderOpen:
		return stock.CodeIllegal
	}
	if r.Refused != stock.CodeReplay {
		return r.Refused
	}
	return stock.CodeOK
}

// Replay returns the result of an earlier request with the caller's idempotency key, and reports whether there was such
// a request. It never creates a hold, so it can serve retries when new holds are no longer accepted.
func (p *Placer) Replay(ctx context.Context, ev Event, caller Caller) (result Result, found bool, err error) {
	at := attempt{Placer: p, event: ev, caller: caller}
	return at.replay(ctx)
}

func (at *attempt) replay(ctx context.Context) (result Result, found bool, err error) {
	request := at.caller.Idempotency
	record, found, err := at.backend.FindRecord(ctx, request.Scope, request.Key)
	if err != nil || !found {
		return Result{}, false, err
	}
	switch code := record.Rejection(); {
	case record.Fingerprint != request.Fingerprint:
		return Result{Answer: stock.Answer{Code: stock.CodeKeyReused}}, true, nil
	case code == stock.CodeLimitReached:
		return Result{Answer: record.Outcome.LimitAnswer(at.caller.Quotas)}, true, nil
	case code != stock.CodeOK:
		return Result{Answer: stock.Answer{Code: code}}, true, nil
	}
	view, live, err := at.backend.Find(ctx, record.Hold)
	if err != nil {
		return Result{}, false, err
	}
	if !live {
		return Result{Answer: stock.Answer{Code: stock.CodeNoHold}, Expired: true}, true, nil
	}
	at.reportHold(view.ID)
	return Result{Answer: stock.Answer{Code: stock.CodeReplay, Hold: &view}}, true, nil
}
