package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"text/tabwriter"

	"ticketrush/client/shop"
	"ticketrush/ledger/money"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/contact"
)

type orderCommand struct {
	Find    orderFind    `cmd:"" help:"Find orders by address, name, number, seat or payment."`
	Correct orderCorrect `cmd:"" help:"Give an order another e-mail address."`
	Mail    orderMail    `cmd:"" help:"Send the tickets of an order again."`
	Link    orderLink    `cmd:"" help:"Make a link that opens an order for seven days."`
}

// foundOrders is the answer of a search.
type foundOrders struct {
	Orders []struct {
		ID, Number, State, Currency string
		EventName                   string `json:"event_name"`
		FoundBy                     string `json:"found_by"`
		Total                       int64
		Places                      []string
		Buyer                       contact.Contact
	}
	More bool
}

// send calls the API with a JSON body.
func (c caller) send(ctx context.Context, method, path string, body map[string]string, into any) error {
	api, err := c.client()
	if err == nil {
		_, _, err = api.Do(ctx, shop.Call{Method: method, Path: path, Body: body, Into: into})
	}
	return err
}

func (c caller) search(ctx context.Context, text, event string, into any) error {
	return c.send(ctx, http.MethodPost, "/v1/order-searches", map[string]string{"text": text, "event": event}, into)
}

type orderFind struct {
	caller
	Text  []string `arg:"" help:"As in ada@example.org, lovelace, b302 099a 8057, or 105 row 4 seat 1."`
	Event string   `help:"Only orders of this event: its slug or id."`
	JSON  bool     `help:"Print the answer of the API."`
}

// Run lists the orders, and fails if there is none.
func (o *orderFind) Run(ctx context.Context, con console) error {
	var answer json.RawMessage
	var found foundOrders
	if err := o.search(ctx, strings.Join(o.Text, " "), o.Event, &answer); err != nil {
		return err
	}
	if err := json.Unmarshal(answer, &found); err != nil {
		return err
	}
	if o.JSON {
		fmt.Fprintf(con.out, "%s\n", answer)
	}
	if len(found.Orders) == 0 {
		return errors.New("no order was found; try the surname alone, the order number or a seat")
	}
	if o.JSON {
		return nil
	}
	if found.More {
		fmt.Fprintln(con.err, "warning: more orders match than are shown; add a first name, or --event")
	}
	out := tabwriter.NewWriter(con.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(out, "number\tstate\tname\temail\tevent\ttotal\tplaces\tid")
	for _, x := range found.Orders { // Clean keeps what buyers wrote from steering the terminal
		fmt.Fprintf(out, "%s\t%s\t%s\t%s\t%q\t%s %s\t%s\t%s\n", x.Number, x.State, contact.Clean(x.Buyer.Name),
			contact.Clean(x.Buyer.Email), x.EventName, money.Format(x.Total, x.Currency), x.Currency,
			strings.Join(x.Places, ", "), x.ID)
	}
	return out.Flush()
}

type orderName struct {
	caller
	Order string `arg:"" help:"The order's number or id."`
}

// ask calls an operation below the order's path.
func (o *orderName) ask(ctx context.Context, method, below string, body map[string]string, into any) error {
	var found foundOrders
	if err := o.search(ctx, o.Order, "", &found); err != nil {
		return err
	}
	var ids []string
	for _, x := range found.Orders {
		if x.FoundBy == "number" { // anybody can order under a name that looks like a number
			ids = append(ids, x.ID)
		}
	}
	if len(ids) != 1 {
		return failure.ByMisuse(fmt.Errorf("%d orders have the number %q; `stockd order find` shows numbers and ids",
			len(ids), o.Order))
	}
	return o.send(ctx, method, "/v1/orders/"+ids[0]+below, body, into)
}

type orderCorrect struct {
	orderName
	Email string `arg:"" help:"The right address."`
}

// Run corrects the address.
func (o *orderCorrect) Run(ctx context.Context, con console) error {
	var buyer contact.Contact
	err := o.ask(ctx, http.MethodPatch, "/buyer", map[string]string{"email": o.Email}, &buyer)
	if err == nil {
		fmt.Fprintf(con.out, "the address is %s\n", buyer.Email)
	}
	return err
}

type orderMail struct{ orderName }

// Run queues the mail.
func (o *orderMail) Run(ctx context.Context, con console) error {
	var mail struct{ To string }
	err := o.ask(ctx, http.MethodPost, "/mails", map[string]string{}, &mail)
	if err == nil {
		fmt.Fprintf(con.out, "the tickets are on their way to %s\n", mail.To)
	}
	return err
}

type orderLink struct {
	orderName
	Site string `required:"" placeholder:"URL" help:"The shop's address, with which the link begins."`
}

// Run prints the link.
func (o *orderLink) Run(ctx context.Context, con console) error {
	var link struct{ URL string }
	err := o.ask(ctx, http.MethodPost, "/links", map[string]string{}, &link)
	if err == nil {
		fmt.Fprintln(con.out, strings.TrimRight(o.Site, "/")+link.URL)
	}
	return err
}
