package shop

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"
)

// Line is one item of a hold or an order: a seat, or a unit of an area.
type Line struct {
	Seat string `json:"seat,omitempty"`
	Area string `json:"area,omitempty"`
	Unit int    `json:"unit,omitempty"`
}

// Label returns the seat's name, or the area's name and the unit's number.
func (l Line) Label() string {
	if l.Seat != "" {
		return l.Seat
	}
	return fmt.Sprintf("%s %d", l.Area, l.Unit)
}

// Labels returns the label of each line.
func Labels(lines []Line) (all []string) {
	for _, l := range lines {
		all = append(all, l.Label())
	}
	return all
}

// Hold is a reservation with a deadline.
type Hold struct {
	ID         string `json:"id"`
	Token      string `json:"token"` // a secret that grants access to the hold
	State      string `json:"state"`
	ExpiresInS int    `json:"expires_in_s"`
	Items      []Line `json:"items"`
	// Warnings of a new hold name, for example, the purchase limits that could not be applied.
	Warnings []string `json:"warnings"`
}

// Order is the purchase of a hold.
type Order struct {
	ID      string `json:"id"`
	Token   string `json:"token"` // a secret that grants access to the order and its tickets
	Hold    string `json:"hold"`
	State   string `json:"state"`
	Total   int64  `json:"total"` // in minor units
	Lines   []Line `json:"lines"`
	Refunds []struct {
		State  string `json:"state"`
		Amount int64  `json:"amount"`
	} `json:"refunds"`
	// Offer is non-nil while replacement seats are offered for a late payment.
	Offer *struct{} `json:"offer"`
}

// Payment is one payment attempt.
type Payment struct {
	ID     string `json:"id"`
	State  string `json:"state"`
	PayURL string `json:"pay_url"` // the provider's page
}

// Ticket is an issued ticket.
type Ticket struct {
	ID   string `json:"id"`
	Seat string `json:"seat"`
	Code string `json:"code"` // the content of the barcode
}

// HoldRequest requests either specific seats and units (the Items field) or the best available seats (the Best field).
type HoldRequest struct {
	Items      []HoldItem     `json:"items,omitempty"`
	Best       *BestAvailable `json:"best_available,omitempty"`
	OnConflict string         `json:"on_conflict,omitempty"` // "nearest" substitutes nearby seats for taken ones
	TTL        int            `json:"ttl_s,omitempty"`
}

// HoldItem is a seat, or a quantity of units of an area.
type HoldItem struct {
	Seat     string `json:"seat,omitempty"`
	Area     string `json:"area,omitempty"`
	Quantity int    `json:"quantity,omitempty"`
}

// BestAvailable lets the server choose the seats.
type BestAvailable struct {
	Quantity   int    `json:"quantity"`
	Together   string `json:"together,omitempty"`
	Accessible int    `json:"accessible,omitempty"`
}

// Buyer holds the contact details of an order's buyer.
type Buyer struct {
	Name  string `json:"name,omitempty"`
	Email string `json:"email,omitempty"`
	// Language selects the language of emails, such as "de".
	Language string `json:"language,omitempty"`
}

// Hold reserves seats or units. It requires a pass for the event's waiting room, or an API key.
func (c *Client) Hold(ctx context.Context, event string, w HoldRequest) (Hold, error) {
	return post[Hold](ctx, c, EventPath(event)+"/holds", nil, w)
}

func holdToken(h Hold) map[string]string { return map[string]string{"X-Hold-Token": h.Token} }

func orderToken(token string) map[string]string { return map[string]string{"X-Order-Token": token} }

// Extend moves a hold's deadline.
func (c *Client) Extend(ctx context.Context, h Hold) error {
	_, _, err := c.Do(ctx, Call{Method: http.MethodPatch, Path: "/v1/holds/" + h.ID, Header: holdToken(h),
		Body: map[string]bool{"extend": true}})
	return err
}

// Release cancels a hold and frees its seats.
func (c *Client) Release(ctx context.Context, h Hold) error {
	_, _, err := c.Do(ctx, Call{Method: http.MethodDelete, Path: "/v1/holds/" + h.ID, Header: holdToken(h)})
	return err
}

// Order opens an order for a hold.
func (c *Client) Order(ctx context.Context, h Hold, b Buyer) (Order, error) {
	return post[Order](ctx, c, "/v1/holds/"+h.ID+"/order", holdToken(h), map[string]Buyer{"buyer": b})
}

// ReadOrder returns an order's current state.
func (c *Client) ReadOrder(ctx context.Context, id, token string) (Order, error) {
	return get[Order](ctx, c, "/v1/orders/"+id, orderToken(token))
}

// Cancel cancels an unpaid order.
func (c *Client) Cancel(ctx context.Context, o Order) error {
	_, err := post[Order](ctx, c, "/v1/orders/"+o.ID+"/cancel", orderToken(o.Token), struct{}{})
	return err
}

// Refund refunds the given lines of a paid order.
func (c *Client) Refund(ctx context.Context, o Order, lines []Line) error {
	_, err := post[Order](ctx, c, "/v1/orders/"+o.ID+"/refunds", orderToken(o.Token), map[string][]Line{"items": lines})
	return err
}

// RecordRefundPayment records that a refund of an order was paid by other means, such as a bank transfer. The reference
// identifies that payment. It requires an operator's key with the "ops" scope.
func (c *Client) RecordRefundPayment(ctx context.Context, order, refund, reference string) (Order, error) {
	return post[Order](ctx, c, "/v1/orders/"+order+"/refunds/"+refund+"/payment", nil,
		map[string]string{"reference": reference})
}

// AnswerOffer responds to the replacement seats that a buyer is offered when a payment arrives too late for the
// original seats. It accepts them or, if accept is false, declines them for a refund.
func (c *Client) AnswerOffer(ctx context.Context, o Order, accept bool) error {
	_, err := post[Order](ctx, c, "/v1/orders/"+o.ID+"/offer", orderToken(o.Token), map[string]bool{"accept": accept})
	return err
}

// Pay starts a payment. The buyer pays at its PayURL, and then returns to returnURL, a path of the site.
func (c *Client) Pay(ctx context.Context, o Order, provider, returnURL string) (Payment, error) {
	return post[Payment](ctx, c, "/v1/orders/"+o.ID+"/payments", orderToken(o.Token),
		map[string]string{"provider": provider, "return_url": returnURL})
}

// Press triggers an action on the sandbox provider's payment page, such as "success" or "decline".
func (c *Client) Press(ctx context.Context, p Payment, button string) (Payment, error) {
	return post[Payment](ctx, c, p.PayURL, nil, map[string]string{"action": button})
}

// Tickets returns the tickets of an order. The boolean is false while they are still being issued.
func (c *Client) Tickets(ctx context.Context, id, token string) (list []Ticket, ready bool, err error) {
	var j struct {
		Tickets []Ticket `json:"tickets"`
	}
	status, _, err := c.Do(ctx, Call{Method: http.MethodGet, Path: "/v1/orders/" + id + "/tickets",
		Header: orderToken(token), Into: &j})
	return j.Tickets, status == http.StatusOK, err
}

// AwaitTickets waits, with long polls, until the tickets of a paid order are issued.
func (c *Client) AwaitTickets(ctx context.Context, o Order) ([]Ticket, error) {
	path := fmt.Sprintf("/v1/orders/%s/tickets?wait_s=%d", o.ID, min(c.options.Timeout/2, 10*time.Second)/time.Second)
	for {
		list, err := get[struct {
			State   string   `json:"state"`
			Tickets []Ticket `json:"tickets"`
		}](ctx, c, path, orderToken(o.Token))
		if err != nil || len(list.Tickets) > 0 ||
			!slices.Contains([]string{"pending_payment", "paying", "paid", "stuck"}, list.State) {
			return list.Tickets, err
		}
		if err := Sleep(ctx, Jitter(200*time.Millisecond)); err != nil {
			return nil, err
		}
	}
}
