package sim

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"
	"pgregory.net/rapid"

	"ticketrush/ledger"
	"ticketrush/ledger/db"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// TestExternalPaymentsEqualPostgres is TestLedgerEqualsPostgres with mostly external payments.
func TestExternalPaymentsEqualPostgres(t *testing.T) {
	t.Parallel()
	compareLedgers(t, mostlyExternal, []string{
		"open 0", "open 1", "open 2", "open 3", "open 4", "open 5", "open 6", "open wide 0", "open wide 1",
		"begin late false: <nil>", "begin late true: <nil>", "begin late false: " + steps.ErrBusy.Error(),
		"begin late false: " + steps.ErrReferenceTaken.Error(),
		"report 1", "report 2", "report 3", "report 4", "report 5", "report 7", "report 8",
		"paid 0", "paid 3", "paid 15", "failed 5", "failed 6", "refunded 13", "one refund",
	})
}

// externalStep applies a random step of an external payment to both ledgers.
func (p *pair) externalStep() {
	switch what := rapid.IntRange(0, 9).Draw(p.T, "external step"); {
	case p.format < 2: // no external payment can begin, but holds end
		p.holdToPay()
	case what%5 == 1 || len(p.external) == 0:
		if hold := p.holdToPay(); p.sim.holds[hold] != nil {
			p.externalOpen(hold)
		}
	case what == 9 && len(p.holds) > 0:
		p.externalOpen(rapid.SampledFrom(p.holds).Draw(p.T, "hold").id)
	case what%5 == 2:
		p.externalBegin(p.sim.orders[rapid.SampledFrom(p.orders).Draw(p.T, "order")])
	default:
		pay := p.sim.payments[rapid.SampledFrom(p.external).Draw(p.T, "payment")]
		if o := p.sim.orders[pay.OrderID]; o.State == steps.Paying && what == 3 { // a second payment overtakes the report
			p.expireOrder(o, nowMs())
			p.externalBegin(o)
		}
		for range rapid.IntRange(1, 3).Draw(p.T, "reports") {
			p.externalReport(pay)
			p.followExternal(p.sim.orders[pay.OrderID])
		}
	}
}

// holdToPay tries to create a hold in one or two segments. Sometimes it releases the hold, and frees some of its legs.
func (p *pair) holdToPay() uuid.UUID {
	no, id := stock.SegmentNo(rapid.IntRange(1, 3).Draw(p.T, "segment")), p.id()
	hold := stock.NewCoordinatedID(stock.PartitionOf(p.event, no), id, id, "hold")
	released, now := rapid.Bool().Draw(p.T, "released"), nowMs()
	if rapid.IntRange(0, 2).Draw(p.T, "wide") < 2 {
		cmd := stock.Command{Kind: stock.KindHold, Event: p.event, Segment: no, Hold: hold, TTL: hour, MaxTTL: 2 * hour,
			Ask: stock.Ask{Quantity: rapid.Int32Range(1, 2).Draw(p.T, "party")}}
		if p.flushOne(cmd); p.sim.holds[hold] != nil {
			p.holds = append(p.holds, heldBy{hold, no})
		}
		if cmd.Kind = stock.KindRelease; released {
			p.flushOne(cmd)
		}
		return hold
	}
	p.wides = append(p.wides, hold)
	if p.wideBegin(hold); p.sim.holds[hold] == nil {
		return hold
	}
	if p.wideCommit(hold, now); released {
		p.wideEnd(hold, now)
		for _, leg := range p.sim.holds[hold].legs {
			if rapid.IntRange(0, 5).Draw(p.T, "leg stays") < 5 {
				p.flushOne(stock.Command{Kind: stock.KindUnleg, Event: p.event, Segment: leg, Hold: hold})
			}
		}
	}
	return hold
}

// reference returns a new payment reference, or sometimes one that is in use.
func (p *pair) reference() string {
	if len(p.external) > 0 && rapid.IntRange(0, 4).Draw(p.T, "reference in use") == 4 {
		return p.sim.payments[rapid.SampledFrom(p.external).Draw(p.T, "its payment")].ProviderRef
	}
	return p.id().String()
}

func (p *pair) externalOpen(hold uuid.UUID) {
	now := nowMs()
	req := steps.ExternalRequest{ID: p.id(), Key: p.id(), Provider: shopProvider, Ref: p.reference(),
		Paid: rapid.IntRange(0, 2).Draw(p.T, "unpaid") < 2}
	o, err := p.sim.orderFor(hold, req.Key)
	p.must(err)
	o.PayingUntil = time.UnixMilli(now + hour)
	lines := []stock.OrderLine{}
	for _, line := range o.Lines {
		lines = append(lines, line.OrderLine)
	}
	text, err := json.Marshal([]map[string]any{{"hold": hold, "order_id": o.ID, "payment": req.ID,
		"provider": req.Provider, "ref": req.Ref, "key": req.Key, "paid": req.Paid, "api_key": p.apiKey(), "buyer": "b",
		"total": o.Total, "currency": "EUR", "until": o.PayingUntil, "lines": lines}})
	p.must(err)
	text, err = p.db.ExternalOpen(p.ctx, []uuid.UUID{hold}, text, time.UnixMilli(now))
	p.must(err)
	var fromPostgres []steps.Opened
	p.must(json.Unmarshal(text, &fromPostgres))
	simulated, err := p.sim.ExternalOpen(&o, &req, now)
	p.must(err)
	p.assertEqual("external open", fromPostgres, []steps.Opened{simulated})
	if p.seen[fmt.Sprint("open ", simulated.Code)]++; o.Segment == 0 {
		p.seen[fmt.Sprint("open wide ", simulated.Code)]++
	}
	if simulated.Code <= steps.OpenExpired {
		p.orders, p.external = append(p.orders, o.ID), append(p.external, req.ID)
	}
}

// apiKey stores a new API key and returns its ID.
func (p *pair) apiKey() uuid.UUID {
	key := ledger.APIKey{ID: p.id(), Name: p.id().String(), Scopes: []string{"sell"}}
	p.must(p.db.APIKeyInsert(p.ctx, key, key.Name))
	return key.ID
}

// externalBegin adds a payment to an order, sometimes with a stale attempt number or in a way that its state forbids.
func (p *pair) externalBegin(o *Order) {
	now := nowMs()
	pay := Payment{ID: p.id(), OrderID: o.ID, Attempt: o.Attempt + 1 - rapid.Int32Range(0, 7).Draw(p.T, "stale")/7,
		Provider: shopProvider, ProviderRef: p.reference(), Key: p.id()}
	late := (o.State != steps.PendingPayment) != (rapid.IntRange(0, 5).Draw(p.T, "wrong kind") == 5)
	code, fromPostgres := p.db.ExternalBegin(p.ctx, db.ExternalBeginParams{OrderID: o.ID, Attempt: pay.Attempt, Late: late,
		Payment: pay.ID, Provider: pay.Provider, Ref: pay.ProviderRef, Key: pay.Key, Until: time.UnixMilli(now + hour),
		Now: time.UnixMilli(now)})
	if errors.Is(fromPostgres, ledger.ErrExists) {
		fromPostgres = steps.ErrReferenceTaken
	} else if fromPostgres == nil {
		fromPostgres = steps.BeginError(code)
	}
	simulated := p.sim.ExternalBegin(&pay, late, now+hour, now)
	p.assertEqual("external begin", fromPostgres, simulated)
	if p.seen[fmt.Sprintf("begin late %v: %v", late, simulated)]++; simulated == nil {
		p.external = append(p.external, pay.ID)
	}
}

// randomReport returns an outcome of a payment, and the ID of its refund in Postgres. The outcome may be a retry, have
// a wrong amount, or name an unknown payment or refund.
func (p *pair) randomReport(pay *Payment) (r steps.Report, refund uuid.UUID) {
	r = steps.Report{Provider: shopProvider, Ref: pay.ProviderRef, Request: makeID(1, rapid.Uint64Range(0, 1).Draw(p.T,
		"request")), Outcome: rapid.SampledFrom([]string{steps.OutcomePaid, steps.OutcomePaid, steps.OutcomeFailed,
		steps.OutcomeRefunded}).Draw(p.T, "outcome")}
	refunds := slices.DeleteFunc(p.sortedRefunds(), func(r Refund) bool { return r.Payment != pay.ID })
	amount := pay.Amount
	if len(refunds) > 0 && rapid.Bool().Draw(p.T, "one refund") {
		one := rapid.SampledFrom(refunds).Draw(p.T, "refund")
		r.Outcome, r.Refund, refund, amount = steps.OutcomeRefunded, one.ID, p.postgresRefundID(one), one.Amount
	}
	switch rapid.IntRange(0, 11).Draw(p.T, "variation") {
	case 11:
		r.Ref = p.id().String()
	case 10:
		r.Outcome, r.Refund = steps.OutcomeRefunded, p.id()
		refund = r.Refund
	case 9:
		r.Amount = new(amount + 1)
	case 6, 7, 8:
		r.Amount = &amount
	}
	return r, refund
}

func (p *pair) externalReport(pay *Payment) {
	r, refund := p.randomReport(pay)
	now, digest, amount := nowMs(), sha256.Sum256(r.Request[:]), int64(-1)
	if r.Amount != nil {
		amount = *r.Amount
	}
	text, err := p.db.ExternalReport(p.ctx, db.ExternalReportParams{Providers: []string{r.Provider}, Refs: []string{r.Ref},
		Outcomes: []string{r.Outcome}, Refunds: []uuid.UUID{refund}, Amounts: []int64{amount}, Digests: [][]byte{digest[:]},
		Organisers: []string{""}, Pinned: []bool{r.Pinned}, Now: time.UnixMilli(now)})
	p.must(err)
	var fromPostgres struct{ Results []steps.Reported }
	p.must(json.Unmarshal(text, &fromPostgres))
	simulated, err := p.sim.ExternalReport(&r, now)
	p.must(err)
	if p.seen[fmt.Sprint("report ", simulated.Code)]++; simulated.Code != steps.ReportAccepted {
		simulated.Fact = steps.FactNothing // only an accepted outcome has a result
	} else if p.seen[fmt.Sprint(r.Outcome, " ", simulated.Fact)]++; r.Refund != noID {
		p.seen["one refund"]++
	}
	p.assertEqual("outcome "+r.Outcome, fromPostgres.Results, []steps.Reported{simulated})
}

// followExternal usually applies an order's next step: it pins the seats, handles a late payment, or sells the seats.
func (p *pair) followExternal(o *Order) {
	perSegment := func(kind stock.Kind) {
		for _, no := range segmentsOf(o) {
			p.flushOne(stock.Command{Kind: kind, Event: p.event, Segment: no, Hold: o.Hold, Order: o.ID, Attempt: o.Attempt})
		}
	}
	switch late := p.sim.latePayment(o.ID, o.Attempt); {
	case rapid.IntRange(0, 3).Draw(p.T, "waits") == 3:
	case late != nil && late.Open():
		p.advanceLatePayment(o, late, nowMs())
	case o.State == steps.Paying:
		perSegment(stock.KindPin)
	case o.State == steps.Paid:
		perSegment(stock.KindSell)
		p.issue(o, nowMs())
	}
}

// compareExternalRefunds compares the refunds that the shop has to send.
func (p *pair) compareExternalRefunds() {
	var due int
	p.must(p.db.SQL().QueryRowContext(p.ctx, `SELECT count(*) FROM ledger.v_refunds_unpaid u
		JOIN ledger.orders o ON o.id = u.order_id WHERE o.event = $1 AND u.status = 'external'`, p.event).Scan(&due))
	p.assertEqual("refunds that the shop has to send", due, len(p.sim.ExternalRefundsDue()))
}
