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
)

// deskPlace names a line of a hold or an order.
type deskPlace struct {
	Seat string `json:"seat,omitempty"`
	Area string `json:"area,omitempty"`
	Unit int    `json:"unit,omitempty"`
}

func (p deskPlace) label() string { return cmp.Or(p.Seat, fmt.Sprint(p.Area, " ", p.Unit)) }

type deskLine struct {
	deskPlace
	State string
	Price struct {
		Face, Fee, Tax int64
		Currency       string
	}
}

// summary names at least one line, with the sum of the prices.
func summary(lines []deskLine) string {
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
	Method     string   `required:"" enum:"cash,card,invoice,free" help:"How the buyer pays: ${enum}."`
	Seats      []string `xor:"where,count" help:"These seats. Default: the best that are free."`
	Area       string   `xor:"where" help:"Places of this standing area."`
	Category   []string `xor:"where" help:"The best seats of these categories."`
	Quantity   *int     `xor:"count" help:"How many tickets. Default: 1."`
	Type       string   `help:"The ticket type. Default: the event's first."`
	Allocation string   `help:"Where the places come from. Default: public."`
	Reference  string   `help:"The number of the terminal's slip, or of the invoice."`
	Reason     string   `help:"Why, for the log of changes."`
	Out        string   `type:"path" placeholder:"FILE" help:"Where the PDF of the tickets goes. Default: tickets-NUMBER.pdf."`
	DryRun     bool     `help:"Hold the places, show their price and release them."`
}

// wish is the body of the hold.
func (e *eventSell) wish() map[string]any {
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
		Items      []deskLine
	}
	if err := callAPI(ctx, api, http.MethodPost, shop.EventPath(e.Event)+"/holds", e.wish(), &hold); err != nil {
		return err
	}
	if e.DryRun {
		fmt.Fprintf(con.out, "%s; dry run: nothing was sold\n", summary(hold.Items))
		return callAPI(ctx, api, http.MethodDelete, "/v1/holds/"+hold.ID, nil, nil)
	}
	if err := callAPI(ctx, api, http.MethodPost, "/v1/holds/"+hold.ID+"/order", nil, &order); err != nil {
		return err
	}
	path := "/v1/orders/" + order.ID
	if err := callAPI(ctx, api, http.MethodPost, path+"/payments",
		map[string]string{"provider": "desk", "method": e.Method, "reference": e.Reference, "reason": e.Reason},
		nil); err != nil {
		return errors.Join(fmt.Errorf("pay %s: %w", order.ID, err),
			callAPI(ctx, api, http.MethodPost, path+"/cancel", map[string]bool{"stop_payment": true}, nil))
	}
	fmt.Fprintf(con.out, "%s  %s, %s\n", order.ID, summary(hold.Items), strings.Replace(e.Method, "free", "waived", 1))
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
	caller
	Order  string   `arg:"" help:"The order's id, as the till report and the guest list show it."`
	Seats  []string `help:"Only these places, as N-1-3 or 'floor 7'. Default: all."`
	Reason string   `help:"Why."`
	DryRun bool     `help:"Show the places and the amount, and change nothing."`
}

// Run takes tickets back.
func (e *eventRefund) Run(ctx context.Context, con console) error {
	api, err := e.client()
	if err != nil {
		return err
	}
	var order struct{ Lines []deskLine }
	path := "/v1/orders/" + url.PathEscape(e.Order)
	if err := callAPI(ctx, api, http.MethodGet, path, nil, &order); err != nil {
		return err
	}
	var lines []deskLine
	var items []deskPlace
	for _, l := range order.Lines {
		if l.State == "" && (len(e.Seats) == 0 || slices.Contains(e.Seats, l.label())) {
			lines, items = append(lines, l), append(items, l.deskPlace)
		}
	}
	if len(lines) < max(len(e.Seats), 1) {
		return failure.ByMisuse(errors.New("the order does not have these places, or they were refunded before"))
	}
	if e.DryRun {
		fmt.Fprintf(con.out, "%s; dry run: nothing was refunded\n", summary(lines))
		return nil
	}
	err = callAPI(ctx, api, http.MethodPost, path+"/refunds", map[string]any{"items": items, "reason": e.Reason}, nil)
	if err == nil {
		fmt.Fprintf(con.out, "%s refunded; the tickets are void\n", summary(lines))
	}
	return err
}
