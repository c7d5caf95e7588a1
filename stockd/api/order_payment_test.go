package api

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/order"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

func (o *stubOrders) Leave(ctx context.Context, id uuid.UUID, req stock.Request) (ledger.Order, error) {
	if before, err := o.Get(ctx, id); before.State == steps.Issued || before.State == steps.Stuck {
		return before, err
	}
	return o.Cancel(ctx, id, req)
}

// state sets the state of an order in the stub.
func (w *world) state(o result, state order.State) {
	w.t.Helper()
	id, _ := rest.ParseID(o.string("id"), rest.PrefixOrder)
	w.orders.change(id, func(o *ledger.Order) { o.State = state })
}

// With stop_payment, a buyer can cancel an order whose payment is in progress, unless it has already succeeded.
func TestCancelWithStopPayment(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for i, c := range []struct {
		state, after order.State
		status       int
	}{{order.Paying, order.Cancelled, 200}, {order.Stuck, order.Stuck, 202}, {order.Issued, order.Issued, 200}} {
		o := w.issued(1, fmt.Sprint("N-1-", i+1))
		w.state(o, c.state)
		r := w.do("POST", "/v1/orders/"+o.string("id")+"/cancel", `{"stop_payment":true}`,
			orderToken(o)).want(t, c.status, "")
		if r.string("state") != c.after.String() {
			t.Errorf("%s: %s", c.state, r.text)
		}
	}
	o := w.issued(1, "N-1-5")
	w.do("POST", "/v1/orders/"+o.string("id")+"/cancel", `{"stop_payment":"yes"}`, orderToken(o)).want(t, 422, "invalid")
}

// attempts_left is present, even if zero, exactly while the order can be paid.
func TestAttemptsLeft(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.issued(1, "N-1-1")
	for state, want := range map[order.State]any{order.PendingPayment: 0.0, order.Paying: 0.0, order.Issued: nil} {
		w.state(o, state)
		if r := w.do("GET", "/v1/orders/"+o.string("id"), "", orderToken(o)).want(t, 200,
			""); r.body["attempts_left"] != want {
			t.Errorf("%s: %s", state, r.text)
		}
	}
}

// Each permanent reason for not starting a payment has its own problem type.
func TestPaymentStartErrors(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.issued(1, "N-1-1")
	for err, kind := range map[error]string{
		order.ErrAttempts: "too-many-attempts", order.ErrEventCancelled: "illegal-transition",
		&order.TooLittle{Provider: "stripe", Currency: "EUR", Least: 50, Total: 30}: "payment-mismatch",
	} {
		w.orders.fail = err
		r := w.do("POST", "/v1/orders/"+o.string("id")+"/payments", `{"provider":"stripe"}`, orderToken(o)).want(t, 409, kind)
		if allowed := fmt.Sprint(r.body["allowed"]); kind == "illegal-transition" && allowed != "[deadline cancel]" {
			t.Errorf("%s", r.text)
		}
		if kind == "payment-mismatch" && (r.body["least"] != 50.0 ||
			r.string("detail") != "stripe takes payments of 0.50 EUR or more, and this order is 0.30 EUR. Choose another way "+
				"to pay, or order more tickets at once.") {
			t.Errorf("%s", r.text)
		}
	}
}

// While the provider accepts no payments, the response asks the buyer to retry and confirms that the seats stay held.
func TestUnavailableProviderIsRetryable(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.issued(1, "N-1-1")
	w.orders.fail = order.ErrNoPayments
	r := w.do("POST", "/v1/orders/"+o.string("id")+"/payments", `{"provider":"stripe"}`,
		orderToken(o)).want(t, 503, "overloaded")
	if r.header.Get("Retry-After") == "" || !strings.Contains(r.string("detail"), "seats remain held: retry") {
		t.Errorf("%v %s", r.header, r.text)
	}
}

// A buyer's refund includes a transferred ticket only if its token is sent, by header or cookie. An operator's refund
// needs no ticket tokens.
func TestRefundOfTransferredTickets(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.refundsUntil(time.Minute)
	o := w.issued(1, "N-1-1", "N-1-2")
	id, _ := rest.ParseID(o.string("id"), rest.PrefixOrder)
	given := &ledger.Ticket{ID: uuid.New(), OrderID: id, Event: 1, Seat: w.orders.orders[id].Lines[1].Seat,
		Transferred: true}
	w.orders.transferred = given
	path, token := "/v1/orders/"+o.string("id"), w.bearer(order.PurposeTicket, given.ID)
	w.orders.fail = order.ErrPassedOn
	r := w.do("POST", path+"/refunds", `{"items":[{"seat":"N-1-2"}]}`, orderToken(o)).want(t, 409, "ticket-refused")
	if r.string("reason") != "passed-on" || fmt.Sprint(r.body["conflicts"]) != "[N-1-2]" || !w.orders.lastRefund.Own ||
		len(w.orders.lastRefund.Tickets) != 0 {
		t.Errorf("%s, requested %+v", r.text, w.orders.lastRefund)
	}
	w.orders.fail = nil
	cookie := header("Cookie", rest.CookieName(o.string("id"))+"="+o.string(
		"token")+"; "+rest.PrefixTicket+given.ID.String()+"="+token)
	for name, options := range map[string][]option{"header": {orderToken(o), header("X-Ticket-Token", token)},
		"cookie": {cookie}} {
		w.do("POST", path+"/refunds", "", options...).want(t, 201, "")
		if len(w.orders.lastRefund.Tickets) != 1 || w.orders.lastRefund.Tickets[0] != given.ID {
			t.Errorf("%s: requested %+v", name, w.orders.lastRefund)
		}
		w.state(o, order.Issued)
		if tickets := w.do("GET", path+"/tickets", "", options...).want(t, 200,
			"").body["tickets"].([]any); len(tickets) != 2 ||
			tickets[1].(map[string]any)["id"] != rest.PrefixTicket+given.ID.String() {
			t.Errorf("%s: %v", name, tickets)
		}
	}
	w.do("POST", path+"/refunds", "", bearerKey(opsKey)).want(t, 201, "")
	if w.orders.lastRefund.Own {
		t.Error("a refund by ops leaves tickets out")
	}
}
