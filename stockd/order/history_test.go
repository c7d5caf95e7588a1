package order_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/google/uuid"
	"github.com/lib/pq"

	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/stockd/node"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// The halls are small, so that late payments often find their seats taken or the event sold out.
const (
	hallSegments = 2
	hallRows     = 2
	hallRowSeats = 4
)

// historiesPerLedger is the number of histories after which a new ledger is used.
const historiesPerLedger = 50

// history is a random sequence of actions on the orders of two events: payments, refunds, clock changes, crashes,
// postponements, cancellations, and lost, delayed or duplicate webhooks.
type history struct {
	*world
	rt            *rapid.T
	events        []*trackedEvent
	orders        []*trackedOrder
	startBalances map[string]int64 // account balances at the start
	seq           int
	clock         time.Duration
}

// trackedEvent is one of a history's two events.
type trackedEvent struct {
	*node.Event
	cancelled      bool
	refundComplete bool // the ledger reports its mass refund as complete
}

// newHistory puts two events on sale and opens orders of various sizes, in one segment or both.
func newHistory(w *world, rt *rapid.T, chartID uuid.UUID) *history {
	w.setClockAndDrop(0, false)
	w.card.setFaults(false, false)
	h := &history{world: w, rt: rt, startBalances: w.accounts()}
	for range 2 {
		s := &trackedEvent{Event: w.createEvent("e-"+uuid.NewString(), chartID)}
		if err := w.service.SetTicketRules(w.t.Context(), s.Number,
			ledger.TicketRules{Names: "optional", NameChanges: 3, Transfers: 3}); err != nil {
			rt.Fatal(err)
		}
		h.events = append(h.events, s)
	}
	h.until("the events are served", func() bool { return len(w.node.Ready()) == 0 })
	for range rapid.IntRange(2, 4).Draw(rt, "orders") {
		c := &trackedOrder{event: rapid.SampledFrom(h.events).Draw(rt, "event"), free: rapid.IntRange(0, 4).Draw(rt,
			"free") == 0}
		segments, each := rapid.IntRange(1, hallSegments).Draw(rt, "segments"),
			int32(rapid.IntRange(1, 2).Draw(rt, "seats per segment"))
		w.event = c.event.Event
		var hold stock.HoldView
		if segments == 1 {
			hold = w.newHold(stock.SegmentNo(rapid.IntRange(1, hallSegments).Draw(rt, "segment")), each, time.Hour)
		} else {
			hold = w.multiSegmentHold(segments, each, time.Hour)
		}
		if c.free {
			c.Order = w.pricedOrder(hold, stock.OrderLine{})
		} else {
			c.Order = w.orderOf(hold)
		}
		h.orders = append(h.orders, c)
	}
	for _, c := range h.orders {
		h.prepareOrder(c, rapid.SampledFrom([]string{"new", "issued", "issued", "late"}).Draw(rt, "begins"))
	}
	return h
}

// prepareOrder advances an order to an interesting starting point, such as issued, or ended and then paid late.
func (h *history) prepareOrder(c *trackedOrder, at string) {
	if at == "new" {
		return
	}
	p, _, err := h.service.StartPayment(h.t.Context(), c.ID, uuid.New(), cardName, "/")
	if err != nil {
		h.rt.Fatal(err)
	}
	if c.free {
		_ = h.service.Follow(h.t.Context(), c.ID)
		return
	}
	c.payments = append(c.payments, p)
	if at == "late" {
		h.advanceClock(61 * time.Second)
		_ = h.service.Tidy(h.t.Context())
	}
	h.card.setState(p.ProviderRef, order.PaymentAuthorized, p.Amount)
	if at == "late" {
		return // the webhook has not arrived yet
	}
	h.applyEvent(paymentEvent("paid"+p.ProviderRef, order.PaymentAuthorized, p))
	_ = h.service.Follow(h.t.Context(), c.ID)
}

// advanceClock moves the service's clock forward by d.
func (h *history) advanceClock(d time.Duration) {
	h.clock += d
	h.setClockAndDrop(h.clock, false)
}

// until polls ok until it returns true, and fails the test on timeout.
func (h *history) until(what string, ok func() bool) {
	testkit.Poller{Timeout: waitTimeout, Interval: 2 * time.Millisecond, Details: h.String}.Until(h.rt, what, ok)
}

// step performs one random action on an order or on the whole system.
func (h *history) step() {
	c := h.orders[rapid.IntRange(0, len(h.orders)-1).Draw(h.rt, "order")]
	actions := []string{"start", "start", "tidy", "crash", "later", "cancel", "leave", "leave", "unavailable", "declines",
		"refund", "own", "own", "part", "part", "part", "steal seat", "yes", "no", "name", "transfer",
		"transfer", "postpone", "cancel event"}
	if len(c.payments) > 0 {
		actions = append(actions, "provider", "provider", "webhook", "webhook", "webhook", "pay", "pay", "pay", "dispute",
			"dispute")
	}
	ctx := h.t.Context()
	switch action := rapid.SampledFrom(actions).Draw(h.rt, "action"); action {
	case "start":
		h.start(c)
	case "provider":
		h.changeAtProvider(c)
	case "webhook":
		h.deliverEvent(c)
	case "pay":
		h.completePayment(c)
	case "tidy":
		_ = h.service.Tidy(ctx) // failures are retried in settle
	case "crash":
		h.crash()
	case "later":
		h.advanceClock(rapid.SampledFrom([]time.Duration{time.Second, 30 * time.Second, 61 * time.Second}).Draw(h.rt,
			"clock"))
	case "cancel":
		_, _ = h.service.Cancel(ctx, c.ID, request()) // rejected while the order is paying or paid
	case "leave":
		h.leave(c)
	case "refund", "part":
		h.requestRefund(c, action == "part")
	case "own":
		h.refundOwn(c)
	case "dispute":
		h.dispute(c, rapid.SampledFrom([]string{order.DisputeOpened, order.DisputeWon, order.DisputeLost}).Draw(h.rt,
			"dispute"))
	case "steal seat":
		h.stealSeat(c)
	case "yes", "no":
		_, _ = h.service.AnswerOffer(ctx, c.ID, action == "yes") // rejected if there is no offer
	case "name", "transfer":
		h.changeTicket(c, action == "name")
	case "postpone":
		h.postpone(c.event)
	case "cancel event":
		h.cancelEvent(c.event)
	case "unavailable":
		h.card.setFaults(rapid.Bool().Draw(h.rt, "unavailable"), false)
	case "declines":
		h.card.setFaults(false, rapid.Bool().Draw(h.rt, "declines"))
	}
	h.checkInvariants()
}

// crash replaces the service with a new one, which discards all in-memory state.
func (h *history) crash() {
	h.service.Stop()
	h.service = h.newService()
	h.service.Start()
}

// postpone moves an event to a later day, which must not affect its orders.
func (h *history) postpone(s *trackedEvent) {
	if _, _, err := h.node.PostponeEvent(h.t.Context(), s.Number,
		node.EventTimes{StartsAt: s.StartsAt.Add(time.Duration(h.seq+1) * time.Hour)}); err != nil &&
		!errors.Is(err, ledger.ErrEventCancelled) {
		h.rt.Fatal(err)
	}
}

// cancelEvent cancels an event and runs the first steps of its mass refund, as if the node then crashed.
func (h *history) cancelEvent(s *trackedEvent) {
	ctx := h.t.Context()
	if rapid.IntRange(0, 2).Draw(h.rt, "not yet") > 0 { // keep cancellations rare, or few orders would keep their seats
		return
	}
	if _, _, err := h.node.CancelEvent(ctx, s.Number, "the artist is ill", "ops"); err != nil {
		h.rt.Fatal(err)
	}
	s.cancelled = true
	m, err := h.node.MassRefund(ctx, s.Number)
	if err != nil {
		h.rt.Fatal(err)
	}
	after := uuid.Nil
	for range rapid.IntRange(0, 2).Draw(h.rt, "refunded before the crash") {
		if after, err = h.ledger.MassRefundStep(ctx, m.ID, after, 1, h.now()); err != nil {
			h.rt.Fatal(err)
		}
		if after == uuid.Nil {
			break
		}
	}
	h.crash()
}

// stealSeat holds one of the order's seats for a few seconds, if it is free.
func (h *history) stealSeat(c *trackedOrder) {
	id, req := c.Lines[0].Seat, request()
	_, _ = h.node.Do(h.t.Context(), stock.Command{
		Kind: stock.KindHold, Event: c.event.Number, Segment: id.Segment(),
		Hold:    stock.NewCoordinatedID(stock.PartitionOf(c.event.Number, id.Segment()), req.Scope, req.Key, "hold"),
		Request: req, Ask: stock.Ask{Seats: []stock.SeatAsk{{Seat: id}}}, TTL: 3000,
	})
}

// settle delivers events, advances the clock and runs the workers until all orders reach a final state.
func (h *history) settle() {
	h.card.setFaults(false, false)
	h.until("all orders and payments are settled", func() bool {
		h.advanceClock(time.Minute)
		_ = h.service.Tidy(h.t.Context())
		all := true
		for _, c := range h.orders {
			all = h.end(c) && all
		}
		return all && h.count(`SELECT count(*) FROM ledger.outbox WHERE done_at IS NULL AND dead_at IS NULL`) == 0 &&
			h.count(`SELECT count(*) FROM ledger.seats WHERE state = 2 AND event = ANY ($1)`, h.numbers()) == 0 &&
			h.count(`SELECT count(*) FROM ledger.mass_refunds WHERE finished_at IS NULL`) == 0
	})
}

// end advances an order towards a final state and reports whether it has reached one.
func (h *history) end(c *trackedOrder) bool {
	state := h.state(c.ID)
	if state == order.PendingPayment {
		_, _ = h.service.Cancel(h.t.Context(), c.ID, request())
	}
	if c.disputed {
		h.dispute(c, order.DisputeWon)
	}
	for _, p := range c.payments {
		if s := h.providerState(p); s == order.PaymentAuthorized {
			h.applyEvent(paymentEvent(p.ProviderRef+"last", s, p)) // providers retry webhooks until they are acknowledged
			return false
		}
	}
	return !c.disputed && (state == order.Issued || state == order.Expired ||
		state == order.Cancelled || state == order.Refunded)
}

// For any sequence of actions, including late payments, partial refunds, disputes and event cancellations, each order
// ends as the model predicts, the account balances match exactly, and the ledger reconciles.
func TestRandomHistoriesMatchModel(t *testing.T) {
	t.Parallel()
	var w *world
	var chartID uuid.UUID
	seen, clean := map[string]int{}, 0
	check := func(rt *rapid.T) {
		// Start a new ledger after a failure, whose leftovers would fail the next history, and periodically, because
		// reconciling gets slower with every history.
		if clean%historiesPerLedger == 0 {
			w = newWorld(t)
			chartID = w.storeChart(hallSegments, hallRows, hallRowSeats)
		}
		passed := clean
		clean = 0
		h := newHistory(w, rt, chartID)
		for range rapid.IntRange(10, 50).Draw(rt, "steps") {
			h.step()
		}
		h.settle()
		h.checkModel(seen)
		clean = passed + 1
	}
	testkit.CheckCovering(t, mustBeSeen, seen, check)
}

// mustBeSeen lists the outcomes that a run must cover.
var mustBeSeen = []string{
	"issued", "expired", "cancelled", "refunded", "free issued", "free refunded", "payment abandoned",
	"transferred ticket not refunded",
	"multi-segment issued", "multi-segment refunded", "partly refunded",
	"refunded after event cancellation", "charged back",
}

// numbers returns the numbers of the history's events as a query argument.
func (h *history) numbers() any {
	var all []int64
	for _, s := range h.events {
		all = append(all, int64(s.Number))
	}
	return pq.Array(all)
}

// String describes the state of each order, for failure messages.
func (h *history) String() (text string) {
	for i, c := range h.orders {
		text += fmt.Sprintf("\n  order %d is %s, by the model: %+v, payments", i, h.state(c.ID), c.model)
		for _, p := range c.payments {
			text += fmt.Sprintf(" %s %s", p.Provider, h.providerState(p))
		}
	}
	return text
}
