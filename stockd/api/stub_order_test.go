package api

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/order"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// stubOrders opens and cancels orders on the stub node. Payments and ticket issuing are tested with the real service.
type stubOrders struct {
	DeskOrders // nil: tested with a real ledger
	stubTickets

	node       *stubNode
	mu         sync.Mutex
	orders     map[uuid.UUID]ledger.Order
	refunds    []ledger.Refund
	other      *ledger.Late // replacement seats offered after a late payment
	queried    []uuid.UUID  // IDs passed to the last call of Known
	minPayment int64        // returned by LeastPayment
	lastRefund ledger.RefundRequest
	fail       error
}

func newStubOrders(n *stubNode) *stubOrders {
	return &stubOrders{node: n, orders: map[uuid.UUID]ledger.Order{},
		stubTickets: stubTickets{rules: ledger.TicketRules{Names: rest.NamesNone, NameChanges: 3, Transfers: 3}}}
}

func (o *stubOrders) Open(ctx context.Context, req order.OpenRequest) (ledger.Order, stock.Answer, error) {
	a, err := o.node.Do(ctx, stock.Command{
		Kind: stock.KindOrder, Event: req.Hold.Event, Segment: req.Hold.Segment, Hold: req.Hold.ID, Request: req.Request,
		NewOrder: &stock.NewOrder{ID: req.ID, Currency: req.Currency, Lines: req.Lines},
	})
	if err != nil || a.Code != stock.CodeOK && a.Code != stock.CodeReplay {
		return ledger.Order{}, a, err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	made, ok := o.orders[req.ID]
	if !ok {
		made = ledger.Order{ID: req.ID, Hold: req.Hold.ID, Event: req.Hold.Event, State: steps.PendingPayment,
			Ver: 1, Currency: req.Currency, HoldUntil: time.UnixMilli(req.Hold.Deadline)}
		for _, l := range req.Lines {
			made.Lines = append(made.Lines, steps.Line{OrderLine: l})
			made.Total += l.Face + l.Fee + l.Tax
		}
		o.orders[req.ID] = made
	}
	return made, a, nil
}

func (o *stubOrders) Get(_ context.Context, id uuid.UUID) (ledger.Order, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	found, ok := o.orders[id]
	if !ok {
		return found, order.ErrNotFound
	}
	found.Lines = slices.Clone(found.Lines)
	return found, nil
}

// change applies a function to a stored order and returns the result.
func (o *stubOrders) change(id uuid.UUID, by func(*ledger.Order)) ledger.Order {
	o.mu.Lock()
	defer o.mu.Unlock()
	changed := o.orders[id]
	changed.Lines = slices.Clone(changed.Lines)
	by(&changed)
	o.orders[id] = changed
	return changed
}

// issue marks an order as issued.
func (o *stubOrders) issue(id uuid.UUID) ledger.Order {
	return o.change(id, func(o *ledger.Order) { o.State = steps.Issued })
}

func (o *stubOrders) Cancel(ctx context.Context, id uuid.UUID, req stock.Request) (ledger.Order, error) {
	if o.fail != nil {
		return ledger.Order{}, o.fail
	}
	before, err := o.Get(ctx, id)
	if err != nil || before.State == steps.Cancelled {
		return before, err
	}
	view, _, err := o.node.Find(ctx, before.Hold)
	if err == nil {
		_, err = o.node.Do(ctx, stock.Command{Kind: stock.KindRelease, Event: view.Event, Segment: view.Segment,
			Hold: view.ID, Order: id, Request: req})
	}
	return o.change(id, func(o *ledger.Order) { o.State, o.Ver = steps.Cancelled, o.Ver+1 }), err
}

func (o *stubOrders) Refund(_ context.Context, wish *ledger.RefundRequest) (again bool, err error) {
	o.lastRefund = *wish
	if o.fail != nil {
		return false, o.fail
	}
	if slices.ContainsFunc(o.refunds, func(r ledger.Refund) bool { return r.ID == wish.ID }) {
		return true, nil
	}
	o.change(wish.Order, func(o *ledger.Order) {
		for i := range o.Lines {
			if len(wish.Seats) == 0 || slices.Contains(wish.Seats, o.Lines[i].Seat) {
				o.Lines[i].Refund = wish.ID
			}
		}
		o.State, o.Ver = steps.Refunding, o.Ver+1
	})
	o.refunds = append(o.refunds, ledger.Refund{ID: wish.ID, OrderID: wish.Order, State: "decided",
		Currency: "EUR", Amount: 1, Reason: wish.Reason, CreatedAt: time.Unix(1_800_000_000, 0)})
	return false, nil
}

func (o *stubOrders) Refunds(_ context.Context, id uuid.UUID) (list []ledger.Refund, _ error) {
	for _, r := range o.refunds {
		if r.OrderID == id {
			list = append(list, r)
		}
	}
	return list, nil
}

func (o *stubOrders) Offer(context.Context, *ledger.Order) (*ledger.Late, error) { return o.other, nil }

func (o *stubOrders) AnswerOffer(_ context.Context, id uuid.UUID, yes bool) (again bool, err error) {
	if o.other == nil {
		return false, order.ErrNoOffer
	}
	o.change(id, func(to *ledger.Order) {
		to.State = steps.Refunding
		if yes {
			to.State = steps.Paid
			for i, seat := range o.other.Seats {
				to.Lines[i].Seat = seat
			}
		}
	})
	o.other = nil
	return false, nil
}

func (o *stubOrders) AttemptsLeft(*ledger.Order) int32 { return 0 }

func (o *stubOrders) StartPayment(_ context.Context, _, _ uuid.UUID, provider, _ string) (ledger.Payment, bool, error) {
	if o.fail != nil {
		return ledger.Payment{}, false, o.fail
	}
	if provider != "sandbox" {
		return ledger.Payment{}, false, order.ErrNoProvider
	}
	return ledger.Payment{ID: uuid.MustParse("0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a13"), Provider: provider, State: "created",
		Attempt: 1, PayUrl: "/sandbox/pay/1"}, false, nil
}

func (o *stubOrders) LeastPayment(string) (int64, string) { return o.minPayment, "stripe" }

func (o *stubOrders) Webhook(context.Context, string, []byte, map[string][]string) error {
	return o.fail
}

func (o *stubOrders) CheckWebhook(string, []byte, map[string][]string) error { return o.fail }

func (o *stubOrders) Tickets(ctx context.Context, id uuid.UUID) (tickets []ledger.Ticket, _ error) {
	of, _ := o.Get(ctx, id)
	for i, l := range of.Lines {
		if of.State == steps.Issued {
			tickets = append(tickets, ledger.Ticket{ID: ticketID(id, i), OrderID: id, Event: of.Event, Seat: l.Seat,
				Type: l.Type, Code: "code"})
		}
	}
	if o.transferred != nil && o.transferred.OrderID == id {
		tickets = append(tickets, *o.transferred)
	}
	return tickets, nil
}

func ticketID(order uuid.UUID, i int) uuid.UUID {
	return rest.AsUUIDv8(rest.HashID("ticket", order[:], []byte{byte(i)}))
}

func (o *stubOrders) Ticket(ctx context.Context, id uuid.UUID) (ledger.Ticket, error) {
	for of := range o.orders {
		tickets, _ := o.Tickets(ctx, of)
		if i := slices.IndexFunc(tickets, func(t ledger.Ticket) bool { return t.ID == id }); i >= 0 {
			return tickets[i], nil
		}
	}
	for _, t := range o.gate {
		if t.ID == id {
			return ledger.Ticket{ID: id, Seat: t.Seat, Code: t.Code, Holder: t.Holder, Document: t.Document,
				Salt: t.Salt}, nil
		}
	}
	return ledger.Ticket{}, order.ErrNotFound
}
