package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"

	"ticketrush/client/shop"
	"ticketrush/ledger/money"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/internal/eventflags"
)

// itemRef identifies a seat or an area unit in a hold or order.
type itemRef struct {
	Seat string `json:"seat,omitempty"`
	Area string `json:"area,omitempty"`
	Unit int    `json:"unit,omitempty"`
}

func (p itemRef) label() string { return cmp.Or(p.Seat, fmt.Sprint(p.Area, " ", p.Unit)) }

type orderItem struct {
	itemRef
	SKU   string
	State string
	Price struct {
		Face, Fee, Tax int64
		Currency       string
	}
}

// summarizeItems formats the items' labels and total price. lines must not be empty.
func summarizeItems(lines []orderItem) string {
	var labels []string
	var total int64
	for _, l := range lines {
		labels, total = append(labels, l.label()), total+l.Price.Face+l.Price.Fee+l.Price.Tax
	}
	currency := lines[0].Price.Currency
	return strings.Join(labels, ", ") + ": " + money.Format(total, currency) + " " + currency
}

func callAPI(ctx context.Context, api *shop.Client, method, path string, body, into any) error {
	_, _, err := api.Do(ctx, shop.Call{Method: method, Path: path, Body: body, Into: into})
	return err
}

type eventSell struct {
	eventName
	Method     string   `required:"" enum:"cash,card,invoice,free" help:"Payment method: ${enum}."`
	Seats      []string `xor:"where,count" help:"Sell these seats. Default: the best available."`
	Area       string   `xor:"where" help:"Sell units of this standing area or SKU."`
	Category   []string `xor:"where" help:"Sell the best available seats in these categories."`
	Quantity   *int     `xor:"count" help:"Number of tickets. Default: 1."`
	Type       string   `help:"The ticket type. Default: the event's first."`
	Allocation string   `help:"Allocation to take the seats from. Default: public."`
	Reference  string   `help:"Number of the card terminal's receipt, or of the invoice."`
	Reason     string   `help:"Reason to record in the audit log."`
	Out        string   `type:"path" placeholder:"FILE" help:"File for the ticket PDF. Default: tickets-NUMBER.pdf."`
	DryRun     bool     `help:"Hold the seats, print their price and release them."`
	eventflags.Billing
}

// holdRequest returns the body of the request that creates the hold.
func (e *eventSell) holdRequest() map[string]any {
	wish, quantity := map[string]any{}, *cmp.Or(e.Quantity, new(1))
	if e.Allocation != "" {
		wish["allocation"] = e.Allocation
	}
	var items []map[string]any
	for _, seat := range e.Seats {
		items = append(items, map[string]any{"seat": seat, "type": e.Type})
	}
	if e.Area != "" {
		items = append(items, map[string]any{"area": e.Area, "quantity": quantity, "type": e.Type})
	}
	if items != nil {
		wish["items"] = items
		return wish
	}
	best := map[string]any{"quantity": quantity, "categories": append([]string{}, e.Category...)}
	if e.Type != "" {
		best["types"] = []string{e.Type}
	}
	wish["best_available"] = best
	return wish
}

// Run sells tickets and saves them for printing.
func (e *eventSell) Run(ctx context.Context, con console) error {
	api, err := e.client()
	if err != nil {
		return err
	}
	var hold, order struct {
		ID, Number string
		Items      []orderItem
	}
	if err := callAPI(ctx, api, http.MethodPost, shop.EventPath(e.Event)+"/holds", e.holdRequest(), &hold); err != nil {
		return err
	}
	if e.DryRun {
		fmt.Fprintf(con.out, "%s; dry run: nothing was sold\n", summarizeItems(hold.Items))
		return callAPI(ctx, api, http.MethodDelete, "/v1/holds/"+hold.ID, nil, nil)
	}
	if err := callAPI(ctx, api, http.MethodPost, "/v1/holds/"+hold.ID+"/order", e.OrderRequest(), &order); err != nil {
		return errors.Join(err, callAPI(ctx, api, http.MethodDelete, "/v1/holds/"+hold.ID, nil, nil))
	}
	path := "/v1/orders/" + order.ID
	if err := callAPI(ctx, api, http.MethodPost, path+"/payments",
		map[string]string{"provider": "desk", "method": e.Method, "reference": e.Reference, "reason": e.Reason},
		nil); err != nil {
		return errors.Join(fmt.Errorf("pay %s: %w", order.ID, err),
			callAPI(ctx, api, http.MethodPost, path+"/cancel", map[string]bool{"stop_payment": true}, nil))
	}
	fmt.Fprintf(con.out, "%s  %s, %s\n", order.ID, summarizeItems(hold.Items),
		strings.Replace(e.Method, "free", "waived", 1))
	if hold.Items[0].SKU != "" { // goods have no tickets
		return nil
	}
	var pdf []byte
	file := cmp.Or(e.Out, "tickets-"+order.Number+".pdf")
	if err = callAPI(ctx, api, http.MethodGet, path+"/tickets.pdf", nil, &pdf); err == nil {
		err = os.WriteFile(file, pdf, 0o600)
	}
	if err != nil {
		return fmt.Errorf("the tickets are sold, but not saved; they are at %s/tickets.pdf: %w", path, err)
	}
	fmt.Fprintf(con.out, "the tickets are in %s\n", file)
	return nil
}

type eventRefund struct {
	apiFlags
	Order     string   `arg:"" help:"The order's ID, as shown in the till report and the guest list."`
	Seats     []string `help:"Refund only these seats or units, such as N-1-3 or 'floor 7'. Default: all."`
	Reason    string   `help:"Reason for the refund."`
	NoRestock bool     `help:"Do not sell the seats or units again."`
	DryRun    bool     `help:"Show the seats and the amount without refunding."`
}

// Run refunds the selected tickets of an order.
func (e *eventRefund) Run(ctx context.Context, con console) error {
	api, err := e.client()
	if err != nil {
		return err
	}
	var order struct{ Lines []orderItem }
	path := "/v1/orders/" + url.PathEscape(e.Order)
	if err := callAPI(ctx, api, http.MethodGet, path, nil, &order); err != nil {
		return err
	}
	var lines []orderItem
	var items []itemRef
	for _, l := range order.Lines {
		if l.State == "" && (len(e.Seats) == 0 || slices.Contains(e.Seats, l.label())) {
			lines, items = append(lines, l), append(items, l.itemRef)
		}
	}
	if len(lines) < max(len(e.Seats), 1) {
		return failure.ByMisuse(errors.New("the order does not contain these seats, or they were refunded before"))
	}
	if e.DryRun {
		fmt.Fprintf(con.out, "%s; dry run: nothing was refunded\n", summarizeItems(lines))
		return nil
	}
	body, effects := map[string]any{"items": items, "reason": e.Reason}, ""
	if lines[0].SKU == "" {
		effects = "; the tickets are void"
	}
	if e.NoRestock {
		body["restock"], effects = false, effects+"; not restocked"
	}
	err = callAPI(ctx, api, http.MethodPost, path+"/refunds", body, nil)
	if err == nil {
		fmt.Fprintf(con.out, "%s refunded%s\n", summarizeItems(lines), effects)
	}
	return err
}
