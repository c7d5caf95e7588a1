package sim

import (
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"pgregory.net/rapid"

	"ticketrush/ledger"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// postSaleStep applies a random refund, late payment or event cancellation step to both ledgers.
func (p *pair) postSaleStep(o *Order, now int64) {
	r := p.sim.latePayment(o.ID, o.Attempt)
	switch what := rapid.IntRange(0, 9).Draw(p.T, "after"); {
	case what == 9:
		p.cancelEvent(now)
	case what == 8:
		p.compareRefundWorkLists(o, now)
	case what == 7 && len(p.sim.refunds) > 0:
		p.completeRefund(rapid.SampledFrom(p.sortedRefunds()).Draw(p.T, "refund"), now)
	case r != nil && r.Open() && what < 5:
		p.advanceLatePayment(o, r, now)
	case what == 5 || what == 6:
		p.lateStep(o, now)
	case o.State == steps.Refunding && what > 2:
		for _, refund := range p.sortedRefunds() {
			if refund.Order == o.ID && !refund.Sent {
				p.completeRefund(refund, now)
				return
			}
		}
	default:
		p.refundDecide(o, now)
	}
}

// postSaleStepAny runs postSaleStep on a random order.
func (p *pair) postSaleStepAny() {
	if len(p.orders) > 0 {
		p.postSaleStep(p.sim.orders[rapid.SampledFrom(p.orders).Draw(p.T, "order")], nowMs())
	}
}

// buyOrder creates an order and issues it or, if late is set, expires it and then pays it.
func (p *pair) buyOrder(late bool) {
	no, id := stock.SegmentNo(rapid.IntRange(1, 2).Draw(p.T, "segment")), p.id()
	hold := stock.NewCoordinatedID(stock.PartitionOf(p.event, no), id, id, "hold")
	cmd := stock.Command{Event: p.event, Segment: no, Hold: hold, TTL: hour, MaxTTL: 2 * hour}
	do := func(kind stock.Kind) {
		cmd.Kind = kind
		p.flushOne(cmd)
	}
	cmd.Ask.Quantity = rapid.Int32Range(1, 3).Draw(p.T, "party")
	do(stock.KindHold)
	_, rows, _ := p.sim.Hold(hold)
	if len(rows) == 0 {
		return // the partition has no owner, or the seats are taken
	}
	cmd.NewOrder = &stock.NewOrder{ID: p.id(), Buyer: "b", Currency: "EUR"}
	for _, row := range rows {
		cmd.NewOrder.Lines = append(cmd.NewOrder.Lines, stock.OrderLine{Seat: row.Seat, Face: 1000, Fee: 90})
	}
	do(stock.KindOrder)
	o := p.sim.orders[cmd.NewOrder.ID]
	p.holds, p.orders = append(p.holds, heldBy{hold, no}), append(p.orders, o.ID)
	now := nowMs()
	p.beginPayment(o, now)
	p.insertPayment(o)
	pay := p.refs[len(p.refs)-1]
	cmd.Order, cmd.Attempt = o.ID, o.Attempt
	do(stock.KindPin)
	if late {
		p.expireOrder(o, now)
		if cmd.Free = true; rapid.Bool().Draw(p.T, "unpinned") {
			do(stock.KindUnpin)
		}
	}
	p.applyFact(Fact{ID: pay.ProviderRef + ":pays", Ref: pay.ProviderRef,
		Kind:   rapid.SampledFrom([]string{steps.PaymentAuthorized, steps.PaymentCaptured}).Draw(p.T, "pays"),
		Amount: pay.Amount}, now)
	if !late {
		do(stock.KindSell)
		if rapid.IntRange(0, 4).Draw(p.T, "not issued") < 4 {
			p.issue(o, now)
		}
	}
}

// expireOrder expires a paying order in both ledgers.
func (p *pair) expireOrder(o *Order, now int64) {
	fromPostgres, err := p.db.OrderExpire(p.ctx, o.ID, steps.Paying, o.Attempt, "", time.UnixMilli(now))
	p.must(err)
	simulated, err := p.sim.OrderExpire(o.ID, steps.Paying, o.Attempt, now)
	p.must(err)
	p.assertEqual("order expiry", fromPostgres, simulated)
}

func (p *pair) sortedRefunds() []Refund {
	var all []Refund
	for _, r := range p.sim.refunds {
		all = append(all, *r)
	}
	slices.SortFunc(all, func(a, b Refund) int { return byID(a.ID, b.ID) })
	return all
}

// refundDecide requests a full or partial refund in both ledgers. The request may be a duplicate or name a seat outside
// the order.
func (p *pair) refundDecide(o *Order, now int64) {
	id := p.id()
	if all := p.sortedRefunds(); len(all) > 0 && rapid.IntRange(0, 5).Draw(p.T, "again") == 0 {
		id = p.postgresRefundID(rapid.SampledFrom(all).Draw(p.T, "the same"))
		if p.sim.refunds[id] == nil {
			return // an automatic refund has no request to repeat
		}
	}
	var seats []stock.SeatID
	for _, line := range o.Lines {
		if rapid.IntRange(0, 2).Draw(p.T, "this line") == 0 {
			seats = append(seats, line.Seat)
		}
	}
	if rapid.IntRange(0, 9).Draw(p.T, "foreign") == 0 {
		seats = append(seats, stock.NewSeatID(1, 999))
	}
	code, err := p.db.RefundDecide(p.ctx, &ledger.RefundRequest{ID: id, Order: o.ID, Seats: seats, Reason: "r",
		Void: "refunded", Actor: "a"}, time.UnixMilli(now))
	p.must(err)
	simulated, err := p.sim.RefundDecide(o.ID, id, noID, seats, now)
	p.must(err)
	p.assertEqual("refund", code, simulated)
	p.seen[fmt.Sprint("refund ", code)]++
}

// postgresRefundID returns a refund's ID in Postgres, which generates its own IDs for automatic refunds.
func (p *pair) postgresRefundID(r Refund) (id uuid.UUID) {
	p.rows(`SELECT id FROM ledger.refunds WHERE payment = $1`, func(rows *sql.Rows) error {
		var one uuid.UUID
		err := rows.Scan(&one)
		if one == r.ID || id == noID && p.sim.refunds[one] == nil {
			id = one
		}
		return err
	}, r.Payment)
	return id
}

// completeRefund marks a refund as sent or voided in both ledgers.
func (p *pair) completeRefund(r Refund, now int64) {
	id, at := p.postgresRefundID(r), time.UnixMilli(now)
	if rapid.IntRange(0, 3).Draw(p.T, "void") == 0 {
		fromPostgres, err := p.db.RefundVoided(p.ctx, id, at)
		p.must(err)
		simulated, err := p.sim.RefundVoided(r.ID, now)
		p.must(err)
		p.assertEqual("refund voided", fromPostgres, simulated)
		p.seen[fmt.Sprint("voided ", fromPostgres)]++
		return
	}
	fromPostgres, err := p.db.RefundSent(p.ctx, id, at)
	p.must(err)
	simulated, err := p.sim.RefundSent(r.ID, now)
	p.must(err)
	p.assertEqual("refund sent", fromPostgres, simulated)
	p.seen[fmt.Sprint("sent ", fromPostgres)]++
}

// advanceLatePayment applies the next step in the normal handling of a late payment.
func (p *pair) advanceLatePayment(o *Order, r *steps.LatePayment, now int64) {
	segments := segmentsOf(o)
	row := p.sim.holds[o.Hold]
	switch {
	case r.State == steps.LateIsOffered:
		p.lateAnswer(o, now)
	case row.state == holdHeld && row.Order == o.ID:
		for _, no := range segments {
			p.flushOne(stock.Command{Kind: stock.KindPin, Event: p.event, Segment: no, Hold: o.Hold,
				Order: o.ID, Attempt: o.Attempt})
		}
		p.lateDecide(o, r.Payment, now)
	case len(segments) == 1:
		if hold, seats := p.lateHold(o, segments[0], rapid.IntRange(0, 2).Draw(p.T, "others") == 0); seats != nil {
			if rapid.IntRange(0, 2).Draw(p.T, "offers") == 0 {
				p.lateOffer(o, hold, seats, now)
			} else {
				p.lateAdopt(o, hold, seats, now)
			}
		}
	default:
		p.lateReturn(o, now)
	}
}

// lateHold creates a new hold on the order's original seats, or on other seats.
func (p *pair) lateHold(o *Order, no stock.SegmentNo, others bool) (uuid.UUID, []stock.SeatID) {
	id := p.id()
	cmd := stock.Command{Kind: stock.KindHold, Event: p.event, Segment: no, TTL: hour, MaxTTL: 2 * hour,
		Hold: stock.NewCoordinatedID(stock.PartitionOf(p.event, no), id, id, "hold")}
	if others || no >= 3 {
		cmd.Ask = stock.Ask{Quantity: int32(len(o.Lines)), Together: stock.TogetherAny}
	} else {
		for _, line := range sortedLines(o) {
			cmd.Ask.Seats = append(cmd.Ask.Seats, stock.SeatAsk{Seat: line.Seat, Type: line.Type})
		}
	}
	p.flushOne(cmd)
	if p.sim.holds[cmd.Hold] == nil {
		return noID, nil
	}
	p.holds = append(p.holds, heldBy{cmd.Hold, no})
	var seats []stock.SeatID
	_, rows, _ := p.sim.Hold(cmd.Hold)
	for _, row := range rows {
		seats = append(seats, row.Seat)
	}
	return cmd.Hold, seats
}

// lateStep applies a random late payment step with an arbitrary hold or payment, whatever the order's state.
func (p *pair) lateStep(o *Order, now int64) {
	switch rapid.IntRange(0, 4).Draw(p.T, "late step") {
	case 0:
		p.lateReturn(o, now)
	case 1:
		p.lateAnswer(o, now)
	case 2:
		if len(p.refs) > 0 {
			if pay := rapid.SampledFrom(p.refs).Draw(p.T, "payment"); pay.OrderID == o.ID && p.sim.payments[pay.ID] != nil {
				p.lateDecide(o, pay.ID, now)
			}
		}
	default:
		if len(p.holds) == 0 {
			return
		}
		id := rapid.SampledFrom(p.holds).Draw(p.T, "hold").id
		var seats []stock.SeatID
		_, rows, _ := p.sim.Hold(id)
		for _, row := range rows {
			seats = append(seats, row.Seat)
		}
		if len(seats) > 0 && rapid.IntRange(0, 3).Draw(p.T, "offer") == 0 {
			p.lateOffer(o, id, seats, now)
		} else if len(seats) > 0 {
			p.lateAdopt(o, id, seats, now)
		}
	}
}

func (p *pair) lateAdopt(o *Order, hold uuid.UUID, seats []stock.SeatID, now int64) {
	fromPostgres, err := p.db.LateAdopt(p.ctx, o.ID, o.Attempt, hold, seats, time.UnixMilli(now))
	p.must(err)
	simulated := p.sim.LateAdopt(o.ID, o.Attempt, hold, seats)
	p.assertEqual("late adopt", fromPostgres, simulated <= adoptedBefore)
	p.seen[fmt.Sprint("adopted ", simulated)]++
}

func (p *pair) lateOffer(o *Order, hold uuid.UUID, seats []stock.SeatID, now int64) {
	until := now + hour
	if rapid.IntRange(0, 3).Draw(p.T, "short offer") == 0 {
		until = now
	}
	fromPostgres, err := p.db.LateOffer(p.ctx, o.ID, o.Attempt, hold, seats, time.UnixMilli(until))
	p.must(err)
	p.assertEqual("late offer", fromPostgres, p.sim.LateOffer(o.ID, o.Attempt, hold, seats, until))
	p.seen[fmt.Sprint("offered ", fromPostgres)]++
}

// lateAnswer accepts or declines an order's offer, if it has one.
func (p *pair) lateAnswer(o *Order, now int64) {
	if rapid.IntRange(0, 2).Draw(p.T, "no") == 0 {
		p.lateReturn(o, now)
		return
	}
	fromPostgres, err := p.db.LateAccept(p.ctx, o.ID, time.UnixMilli(now))
	p.must(err)
	simulated := p.sim.LateAccept(o.ID, now)
	p.assertEqual("late accept", fromPostgres, simulated)
	p.seen[fmt.Sprint("accepted ", simulated)]++
}

func (p *pair) lateDecide(o *Order, payment uuid.UUID, now int64) {
	fromPostgres, err := p.db.LateDecide(p.ctx, o.ID, o.Attempt, payment, time.UnixMilli(now))
	p.must(err)
	simulated, err := p.sim.LateDecide(o.ID, o.Attempt, payment, now)
	p.must(err)
	p.assertEqual("late decide", fromPostgres, simulated)
	p.seen[fmt.Sprint("late decided ", simulated)]++
}

func (p *pair) lateReturn(o *Order, now int64) {
	fromPostgres, err := p.db.LateReturn(p.ctx, o.ID, o.Attempt, "r", time.UnixMilli(now))
	p.must(err)
	simulated, err := p.sim.LateReturn(o.ID, o.Attempt, now)
	p.must(err)
	p.assertEqual("late return", fromPostgres, simulated)
	p.seen[fmt.Sprint("late returned ", simulated)]++
}

// cancelEvent occasionally cancels the event, or continues its mass refund.
func (p *pair) cancelEvent(now int64) {
	s, event, at := p.sim.events[p.event], p.event, time.UnixMilli(now)
	if !s.cancelled && rapid.IntRange(0, 4).Draw(p.T, "not yet") > 0 {
		return
	}
	mass := p.id()
	again, err := p.db.EventCancel(p.ctx, event, mass, "r", "a", at)
	p.must(err)
	p.assertEqual("event cancelled before", again, p.sim.EventCancel(p.event, mass) == 1)
	p.seen["cancelled"]++
	after := noID
	for range rapid.IntRange(0, 3).Draw(p.T, "steps of the mass refund") {
		fromPostgres, err := p.db.MassRefundStep(p.ctx, s.mass, after, 2, at)
		p.must(err)
		simulated, err := p.sim.MassRefundStep(p.event, after, 2, now)
		p.must(err)
		p.assertEqual("mass refund", fromPostgres, simulated)
		if after = simulated; after == noID {
			break
		}
		p.seen["mass refunded"]++
	}
	fromPostgres, err := p.db.MassRefundGet(p.ctx, event)
	p.must(err)
	p.assertEqual("mass refund finished", fromPostgres.FinishedAt.Valid, s.returned)
	if s.returned {
		p.seen["mass refund finished"]++
	}
}

// compareRefundWorkLists compares the seats to release and the open late payments that workers poll for.
func (p *pair) compareRefundWorkLists(o *Order, now int64) {
	rows, err := p.db.SeatsToUnsell(p.ctx, o.ID)
	p.must(err)
	simulated := p.sim.SeatsToUnsell(o.ID)
	for i := range simulated { // only these fields are read
		simulated[i] = stock.SeatRow{Seat: simulated[i].Seat, State: simulated[i].State}
	}
	p.assertEqual("seats to unsell", fmt.Sprint(rows), fmt.Sprint(simulated))
	p.seen["to unsell"] += len(rows)
	open, err := p.db.LateOpen(p.ctx, time.UnixMilli(now+hour/2), 10_000)
	p.must(err)
	slices.SortFunc(open, byID)
	p.assertEqual("late payments", slices.DeleteFunc(open, func(id uuid.UUID) bool { return p.sim.orders[id] == nil }),
		p.sim.LateOpen(now+hour/2))
	p.compareLateRow(o)
}

// compareLateRow compares an order's late payment in the two ledgers.
func (p *pair) compareLateRow(o *Order) {
	fromPostgres, err := p.db.LateGet(p.ctx, o.ID)
	if errors.Is(err, ledger.ErrNotFound) {
		err = nil
	}
	p.must(err)
	text := fmt.Sprint(fromPostgres.Attempt, fromPostgres.Payment, fromPostgres.Captured,
		fromPostgres.State, fromPostgres.Hold,
		fromPostgres.Seats, fromPostgres.Until.UnixMilli())
	r, found := p.sim.LateGet(o.ID)
	if !found {
		p.assertEqual("late payment", fromPostgres.State, "")
		return
	}
	p.assertEqual("late payment", text, fmt.Sprint(r.Attempt, r.Payment, r.Captured, r.State, r.Hold,
		r.Seats, r.Until.UnixMilli()))
}

// compareRefunds compares the refunds of all payments. Automatic refunds have different IDs in the two ledgers.
func (p *pair) compareRefunds() {
	var fromPostgres, simulated []string
	p.rows(`SELECT r.payment, r.lines, r.amount, r.state FROM ledger.refunds r JOIN ledger.orders o
		ON o.id = r.order_id WHERE o.event = $1`, func(rows *sql.Rows) error {
		var payment uuid.UUID
		var lines bool
		var amount int64
		var state string
		err := rows.Scan(&payment, &lines, &amount, &state)
		fromPostgres = append(fromPostgres, fmt.Sprint(payment, lines, amount, state == "sent"))
		return err
	}, int32(p.event))
	for _, r := range p.sim.refunds {
		simulated = append(simulated, fmt.Sprint(r.Payment, r.Lines, r.Amount, r.Sent))
	}
	slices.Sort(fromPostgres)
	slices.Sort(simulated)
	p.assertEqual("refunds", fromPostgres, simulated)
	for _, id := range p.sim.sortedOrders(func(*Order) bool { return true }) {
		p.compareLateRow(p.sim.orders[id])
	}
}
