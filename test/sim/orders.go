package sim

import (
	"context"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// This file implements the ledger methods of steps.World. Each runs a transaction on the simulated ledger and notifies
// the checker.

func (t *task) Get(_ context.Context, id uuid.UUID) (steps.Order, error) {
	return read(t, func() (o steps.Order, err error) {
		row, payments, found := t.w.ledger.OrderGet(id)
		if !found {
			return o, steps.ErrNotFound
		}
		o = steps.Order{ID: id, Hold: row.Hold, Event: row.Event, Segment: t.w.ledger.holds[row.Hold].segment.no,
			State: row.State, Attempt: row.Attempt, Total: row.Total, PayingUntil: time.UnixMilli(row.PayingUntil),
			Payments: payments, HoldMaxUntil: time.UnixMilli(t.w.ledger.holds[row.Hold].MaxExpires),
			UpdatedAt: time.UnixMilli(row.UpdatedAt)}
		for _, line := range sortedLines(&row) {
			o.Lines = append(o.Lines, steps.Line{OrderLine: line})
		}
		return o, nil
	})
}

func (t *task) Hold(_ context.Context, id uuid.UUID) (steps.Hold, error) {
	return read(t, func() (steps.Hold, error) {
		row, seats, _ := t.w.ledger.Hold(id)
		hold := steps.Hold{Held: row.State == holdHeld, Quantity: int(row.Quantity), Quotas: row.Quotas}
		for _, seat := range seats {
			hold.Seats = append(hold.Seats, stock.HeldSeat{Seat: seat.Seat, Type: seat.Type})
			if seat.State == stock.Sold {
				hold.Sold++
			}
		}
		if hold.Sold > 0 {
			t.w.seen[SawSoldBefore]++
		}
		return hold, nil
	})
}

func (t *task) PaymentBegin(_ context.Context, id uuid.UUID, attempts int32, until, now time.Time) (int32, error) {
	return write(t, id, func() (int32, error) {
		attempt, err := t.w.ledger.PaymentBegin(id, attempts, until.UnixMilli(), now.UnixMilli())
		if err == nil {
			t.w.check.paymentBegan(id)
		}
		return attempt, err
	})
}

func (t *task) PaymentInsert(_ context.Context, p steps.Payment) error {
	return t.exec(func() { t.w.ledger.PaymentInsert(p) })
}

func (t *task) PaymentState(_ context.Context, id uuid.UUID, state string, _ time.Time) error {
	return t.exec(func() { t.w.ledger.PaymentState(id, state) })
}

func (t *task) PaymentOf(_ context.Context, _, ref string) (*steps.Payment, error) {
	return read(t, func() (*steps.Payment, error) {
		if p := t.w.ledger.payments[t.w.ledger.byRef[ref]]; p != nil {
			its := *p
			return &its, nil
		}
		return nil, nil
	})
}

func (t *task) OrderMove(_ context.Context, id uuid.UUID, from, to steps.State, event string, attempt int32,
	reason string, now time.Time) (bool, error) {
	return write(t, id, func() (bool, error) {
		moved, err := t.w.ledger.OrderMove(id, from, to, event, attempt, 0, now.UnixMilli())
		if moved {
			t.w.check.attemptEnded(id, attempt, reason)
		}
		return moved, err
	})
}

func (t *task) OrderExpire(_ context.Context, id uuid.UUID, from steps.State, attempt int32, _ string,
	now time.Time) (bool, error) {
	return write(t, id, func() (bool, error) {
		return t.w.ledger.OrderExpire(id, from, attempt, now.UnixMilli())
	})
}

func (t *task) OrderStuck(_ context.Context, id uuid.UUID, attempt int32, _ string, until,
	now time.Time) (bool, error) {
	return write(t, id, func() (bool, error) {
		return t.w.ledger.OrderMove(id, steps.Paying, steps.Stuck, steps.EventDeadline, attempt, until.UnixMilli(),
			now.UnixMilli())
	})
}

// AskAgain does nothing, because the simulated workers poll in every round.
func (t *task) AskAgain(context.Context, uuid.UUID, time.Duration) error { return nil }

func (t *task) CaptureFail(_ context.Context, id, payment uuid.UUID, _ string, now time.Time) (bool, error) {
	return write(t, id, func() (bool, error) {
		ended, err := t.w.ledger.CaptureFail(id, payment, now.UnixMilli())
		if ended {
			t.w.check.captureFailed(id)
		}
		return ended, err
	})
}

func (t *task) WideEnd(_ context.Context, hold, ordered uuid.UUID, _ bool, r stock.Request,
	_ time.Time) (stock.Outcome, error) {
	return read(t, func() (stock.Outcome, error) { return stock.Outcome(t.endWide(hold, ordered, r)), nil })
}

func (t *task) RefundOf(_ context.Context, id uuid.UUID) (sent, captured bool, err error) {
	_, err = read(t, func() (any, error) {
		if t.w.ledger.refunds[id] == nil {
			return nil, steps.ErrNotFound
		}
		r, pay := t.w.ledger.RefundGet(id)
		sent, captured = r.Sent, pay.Captured > 0
		return nil, nil
	})
	return sent, captured, err
}

func (t *task) RefundSent(_ context.Context, id uuid.UUID, now time.Time) (bool, error) {
	about := t.orderOfRefund(id)
	return write(t, about, func() (bool, error) {
		sent, err := t.w.ledger.RefundSent(id, now.UnixMilli())
		t.w.check.checkRefundsSent(about)
		return sent, err
	})
}

func (t *task) RefundVoided(_ context.Context, id uuid.UUID, now time.Time) (bool, error) {
	t.w.seen[SawRefundVoided]++
	return write(t, t.orderOfRefund(id), func() (bool, error) {
		return t.w.ledger.RefundVoided(id, now.UnixMilli())
	})
}

// orderOfRefund returns the order that a refund locks, or the zero ID if the ledger has lost the refund.
func (t *task) orderOfRefund(id uuid.UUID) uuid.UUID {
	if r := t.w.ledger.refunds[id]; r != nil {
		return r.Order
	}
	return noID
}

// OrphanRefunded does nothing, because accounting postings are not simulated.
func (t *task) OrphanRefunded(context.Context, string, string, int64, string, time.Time) error {
	return nil
}

func (t *task) SeatsToUnsell(_ context.Context, id uuid.UUID) ([]stock.SeatRow, error) {
	return read(t, func() ([]stock.SeatRow, error) { return t.w.ledger.SeatsToUnsell(id), nil })
}

func (t *task) LatePayment(_ context.Context, id uuid.UUID) (*steps.LatePayment, error) {
	return read(t, func() (*steps.LatePayment, error) {
		r, found := t.w.ledger.LateGet(id)
		if !found {
			return nil, nil
		}
		return &r, nil
	})
}

// LateCategories returns all categories: simulated buyers accept any seat.
func (t *task) LateCategories(context.Context, uuid.UUID) ([]int16, error) { return []int16{0, 1}, nil }

func (t *task) LateAdopt(_ context.Context, id uuid.UUID, attempt int32, hold uuid.UUID, seats []stock.SeatID,
	_ time.Time) (bool, error) {
	return write(t, id, func() (bool, error) {
		before := sortedLines(t.w.ledger.orders[id])
		code := t.w.ledger.LateAdopt(id, attempt, hold, seats)
		if code == adopted {
			t.w.check.checkSameStock(id, before)
		}
		return t.recordAdoption(id, code, SawLateSame), nil
	})
}

// recordAdoption checks the result of attaching a new hold to an order that was paid late, and reports whether it
// succeeded.
func (t *task) recordAdoption(id uuid.UUID, code int32, saw Scenario) bool {
	t.w.check.adopted(id, code)
	if code > adoptedBefore {
		return false
	}
	t.w.seen[saw]++
	return true
}

// LateOffer offers alternative seats. The buyer later accepts, declines or ignores the offer at random.
func (t *task) LateOffer(_ context.Context, id uuid.UUID, attempt int32, hold uuid.UUID, seats []stock.SeatID,
	until time.Time) (bool, error) {
	offered, err := write(t, id, func() (bool, error) {
		return t.w.ledger.LateOffer(id, attempt, hold, seats, until.UnixMilli()), nil
	})
	if w := t.w; offered && !w.chance(4) {
		yes := !w.chance(3)
		w.after(w.between(20*time.Millisecond, 600*time.Millisecond), func() {
			if p := w.randomProcess(); p != nil {
				p.deliver(func() { p.run(func(ctx context.Context, t *task) { _, _ = t.AnswerOffer(ctx, id, yes) }) })
			}
		})
	}
	return offered, err
}

func (t *task) LateAccept(_ context.Context, id uuid.UUID, now time.Time) (int32, error) {
	return write(t, id, func() (int32, error) {
		code := t.w.ledger.LateAccept(id, now.UnixMilli())
		t.recordAdoption(id, code, SawLateAccepted)
		return code, nil
	})
}

func (t *task) LateDecide(_ context.Context, id uuid.UUID, attempt int32, payment uuid.UUID,
	now time.Time) (int16, error) {
	return write(t, id, func() (int16, error) {
		truth := t.w.check.pinsOf(id, attempt)
		fact, err := t.w.ledger.LateDecide(id, attempt, payment, now.UnixMilli())
		if err == nil && fact == steps.FactPaid {
			t.w.check.latePaid(id, truth)
		}
		return fact, err
	})
}

func (t *task) LateReturn(_ context.Context, id uuid.UUID, attempt int32, _ string, now time.Time) (bool, error) {
	return write(t, id, func() (bool, error) {
		returned, err := t.w.ledger.LateReturn(id, attempt, now.UnixMilli())
		if returned {
			t.w.check.refunded(id, nil)
		}
		return returned, err
	})
}

// Tell applies a payment status that was polled from the provider.
func (t *task) Tell(ctx context.Context, p *steps.Payment, how string, is steps.Status) (int16, error) {
	if is.State == steps.PaymentFailed && !p.External {
		t.w.check.paymentClosed(p)
	}
	v, err := t.applyFact(ctx, Fact{ID: how + ":" + p.ProviderRef + ":" + is.State, Ref: p.ProviderRef, Kind: is.State,
		Amount: is.Amount})
	return v.Code, err
}

// applyFact commits a provider event and starts its follow-up steps. During a halt it only stores the event.
func (t *task) applyFact(ctx context.Context, f Fact) (v Verdict, err error) {
	var id uuid.UUID
	var before map[uuid.UUID]int
	if l := t.w.ledger; l.payments[l.byRef[f.Ref]] != nil {
		pay := l.payments[l.byRef[f.Ref]]
		if id = pay.OrderID; l.mutant == DecideOnOldSnapshot {
			before = map[uuid.UUID]int{id: l.pinned(l.orders[id], pay.Attempt)}
		}
	}
	v, err = transact(t, t.lockOrder(id), func() (v Verdict, err error) {
		l, truth := t.w.ledger, t.w.check.pins(f.Ref)
		if l.halted && l.mutant != OrdersIgnoreHalt {
			l.deferred = append(l.deferred, f)
			return Verdict{Code: steps.FactNothing}, nil
		}
		var all []Verdict
		if before != nil {
			all, err = l.take([]Fact{f}, before, t.wall())
		} else {
			all, err = l.Take([]Fact{f}, t.wall())
		}
		if err == nil {
			v = all[0]
			t.w.check.checkVerdict(f, v, truth)
		}
		return v, err
	})
	if err == nil {
		if v.Code == steps.FactLate {
			t.w.seen[SawPaidLate]++
		}
		t.AfterPaymentEvent(ctx, v.Code, v.Order)
	}
	return v, err
}

// LateAllocations returns the mask of the allocations that contain the order's seats.
func (t *task) LateAllocations(_ context.Context, id uuid.UUID) (mask int64, err error) {
	o := t.w.ledger.orders[id]
	if o == nil {
		return 0, steps.ErrNotFound
	}
	for _, line := range o.Lines {
		mask |= 1 << t.w.ledger.segments[segmentKey{o.Event, line.Seat.Segment()}].seats[line.Seat.Index()].Allocation
	}
	return mask, nil
}
