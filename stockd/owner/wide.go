package owner

import (
	"time"

	"ticketrush/stockd/stock"
)

// Wide is the state machine that creates a multi-segment hold atomically, by reserving one sub-hold (leg) per segment
// and then committing the hold's ledger row. Like Core, it does no I/O. Any node can run it, and it needs no recovery:
// the owners of the legs drop an attempt that times out, and a retry starts a new one.
//
//	Begin ──► reserve each leg, in segment order ──► Commit ──► Told (success)
//	              └─ rejected or unknown ──► Drop ──► Told (failure; free the legs)
//
// To run it, perform the step that Next returns and pass the result to Begun, Took, Committed or Dropped. Repeat until
// the step has Told set.
type Wide struct {
	Hold stock.WideHold
	// Legs contains the command for each leg, sorted by segment.
	Legs []stock.Command

	state   wideState
	try     int32
	at      int // index of the current leg
	retry   int
	freed   bool // a leg left by an earlier attempt has been freed
	view    stock.HoldView
	answer  stock.Answer
	problem Problem
}

type wideState int8

const (
	wideBegins wideState = iota
	wideTakes
	wideCommits
	wideDrops
	wideOver
)

// WideTry is the timeout for one attempt, by the ledger's clock. After it, any node may drop the hold.
const WideTry = 3 * time.Second

// Retry limits for reserving one sub-hold (leg) of a multi-segment hold when its segment responds with CodeBusy.
const (
	legRetries = 4
	legPause   = 10 * time.Millisecond // linear backoff step
)

// WideStep is the next action in creating a multi-segment hold. Exactly one of the fields Begin, Leg, Commit, Drop and
// Told is set.
type WideStep struct {
	Begin bool           // call wide_begin with Wide.Hold
	Leg   *stock.Command // execute on the segment's owner after Wait
	// Commit requests a call to wide_commit with Wide.Hold, the attempt number (Try) and the seats in the View field. The
	// caller sets the view's deadlines.
	Commit bool
	Drop   bool // call wide_drop with Try
	// Told marks the final step, whose result is in the Answer or Problem field. The caller should execute the cleanup
	// commands in the Free field and can ignore their results.
	Told bool

	Try     int32
	Wait    time.Duration
	View    *stock.HoldView
	Free    []stock.Command
	Answer  stock.Answer
	Problem Problem
}

// Next returns the step to perform in the current state.
func (w *Wide) Next() WideStep {
	switch w.state {
	case wideBegins:
		return WideStep{Begin: true}
	case wideTakes:
		cmd := w.Legs[w.at]
		if w.try > 1 && !w.freed { // first free any leg left by an earlier attempt
			cmd = stock.Command{Kind: stock.KindUnleg, Event: cmd.Event, Segment: cmd.Segment, Hold: cmd.Hold}
		}
		cmd.Try = w.try
		return WideStep{Leg: &cmd, Try: w.try, Wait: legPause * time.Duration(w.retry)}
	case wideCommits:
		return WideStep{Commit: true, Try: w.try, View: &w.view}
	case wideDrops:
		return WideStep{Drop: true, Try: w.try}
	}
	step := WideStep{Told: true, Try: w.try, Answer: w.answer, Problem: w.problem}
	if w.answer.Code != stock.CodeOK || w.problem != ProblemNone {
		step.Free = w.releaseCommands()
	}
	return step
}

// releaseCommands returns the commands that roll back an attempt by freeing all sub-holds (legs) requested so far. The
// ledger rejects them if the multi-segment hold still needs the legs.
func (w *Wide) releaseCommands() []stock.Command {
	var all []stock.Command
	for i := range w.Legs[:min(w.at+1, len(w.Legs))] {
		if w.try > 0 {
			all = append(all, stock.Command{Kind: stock.KindUnleg, Event: w.Legs[i].Event,
				Segment: w.Legs[i].Segment, Hold: w.Hold.ID})
		}
	}
	return all
}

// Begun records the result of the SQL function wide_begin: an attempt number, or a negated stock.Outcome. The known
// parameter is false if the call failed.
func (w *Wide) Begun(code int32, known bool) {
	switch {
	case !known:
		w.fail(ProblemLedgerAway)
	case code > 0:
		w.try, w.state = code, wideTakes
	case code == 0: // a concurrent request is creating the same hold
		w.answer, w.state = stock.Answer{Code: stock.CodeKeyInFlight}, wideOver
	default:
		w.finishWith(stock.Outcome(-code))
	}
}

// Took records the result of reserving one sub-hold (a step with the Leg field set).
func (w *Wide) Took(a stock.Answer, problem Problem) {
	switch {
	case w.try > 1 && !w.freed:
		w.freed = true // the cleanup's result is irrelevant; request the leg next
	case problem != ProblemNone:
		w.problem, w.state = problem, wideDrops
	case a.Code == stock.CodeBusy && w.retry < legRetries:
		w.retry++
		w.freed = false
	case (a.Code == stock.CodeOK || a.Code == stock.CodeReplay) && a.Hold != nil && a.Hold.Generation == w.try:
		w.addLeg(&a)
	default:
		w.answer = stock.Answer{Code: stock.CodeBusy}
		if isHoldRejection(a.Code) {
			w.answer = a
			w.answer.Hold, w.answer.Seq = nil, 0
		}
		w.state = wideDrops
	}
}

// isHoldRejection reports whether a code that rejected one sub-hold, such as "seat taken", is returned to the caller as
// the result of the whole multi-segment hold.
func isHoldRejection(code stock.Code) bool {
	switch code {
	case stock.CodeSeatTaken, stock.CodeAllHeld, stock.CodeSoldOut, stock.CodeNotTogether, stock.CodeWouldOrphan,
		stock.CodeUnknownSeat, stock.CodeInvalid:
		return true
	}
	return false
}

func (w *Wide) addLeg(a *stock.Answer) {
	if w.at == 0 {
		w.view = stock.HoldView{ID: w.Hold.ID, Event: w.Hold.Event, Generation: w.try, State: stock.Held,
			Terms: stock.TermsOf(w.Hold.Quotas)}
	}
	w.view.Seats = append(w.view.Seats, a.Hold.Seats...)
	w.answer.Substituted = w.answer.Substituted || a.Substituted
	w.at++
	w.retry, w.freed = 0, false
	if w.at == len(w.Legs) {
		w.state = wideCommits
	}
}

// Committed records the result of the SQL function wide_commit. If the outcome is not known, the hold may have been
// committed. In that case the Drop step that follows is a no-op, and a retry of the request finds the hold.
func (w *Wide) Committed(outcome stock.Outcome, known bool) {
	switch {
	case !known:
		w.problem, w.state = ProblemLedgerAway, wideDrops
	case outcome == stock.OutcomeApplied:
		w.answer.Code, w.answer.Hold = stock.CodeOK, &w.view
		w.state = wideOver
	default:
		w.answer = stock.Answer{Code: outcome.WideCode()}
		w.state = wideDrops
	}
}

// Dropped records that wide_drop was called, whether or not it succeeded.
func (w *Wide) Dropped() { w.state = wideOver }

func (w *Wide) finishWith(outcome stock.Outcome) {
	w.answer, w.state = stock.Answer{Code: outcome.WideCode()}, wideOver
	if dimension, _ := outcome.Limit(); dimension != 0 {
		w.answer = outcome.LimitAnswer(w.Hold.Quotas)
	}
}

func (w *Wide) fail(problem Problem) { w.problem, w.state = problem, wideOver }
