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
	Find    orderFind    `cmd:"" help:"Find orders by address, name, number, seat, payment or reference."`
	Correct orderCorrect `cmd:"" help:"Change an order's e-mail address."`
	Mail    orderMail    `cmd:"" help:"Resend an order's tickets."`
	Link    orderLink    `cmd:"" help:"Create a link to an order that is valid for seven days."`
}

// foundOrders is the response to an order search.
type foundOrders struct {
	Orders []struct {
		ID, Number, State, Currency, Reference string
		EventName                              string `json:"event_name"`
		FoundBy                                string `json:"found_by"`
		Total                                  int64
		Places                                 []string
		Buyer                                  contact.Contact
	}
	More bool
}

// send calls the API with a JSON body.
func (c apiFlags) send(ctx context.Context, method, path string, body map[string]string, into any) error {
	api, err := c.client()
	if err == nil {
		_, _, err = api.Do(ctx, shop.Call{Method: method, Path: path, Body: body, Into: into})
	}
	return err
}

func (c apiFlags) search(ctx context.Context, text, event string, into any) error {
	return c.send(ctx, http.MethodPost, "/v1/order-searches", map[string]string{"text": text, "event": event}, into)
}

type orderFind struct {
	apiFlags
	Text  []string `arg:"" help:"Search terms, such as ada@example.org, lovelace, b302 099a 8057, or 105 row 4 seat 1."`
	Event string   `help:"Only orders of this event: its slug or id."`
	JSON  bool     `help:"Print the API's JSON response."`
}

// Run lists the matching orders, and fails if there are none.
func (o *orderFind) Run(ctx context.Context, con console) error {
	var response json.RawMessage
	var found foundOrders
	if err := o.search(ctx, strings.Join(o.Text, " "), o.Event, &response); err != nil {
		return err
	}
	if err := json.Unmarshal(response, &found); err != nil {
		return err
	}
	if o.JSON {
		fmt.Fprintf(con.out, "%s\n", response)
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
	fmt.Fprintln(out, "number\tstate\tname\temail\tevent\ttotal\tplaces\treference\tid")
	for _, x := range found.Orders { // Clean strips terminal control characters from buyer input
		fmt.Fprintf(out, "%s\t%s\t%s\t%s\t%q\t%s %s\t%s\t%s\t%s\n", x.Number, x.State, contact.Clean(x.Buyer.Name),
			contact.Clean(x.Buyer.Email), x.EventName, money.Format(x.Total, x.Currency), x.Currency,
			strings.Join(x.Places, ", "), contact.Clean(x.Reference), x.ID)
	}
	return out.Flush()
}

type orderName struct {
	apiFlags
	Order string `arg:"" help:"The order's number or id."`
}

// callOrder looks up the order by its number or ID, and sends an API request to a subpath of the order's URL.
func (o *orderName) callOrder(ctx context.Context, method, below string, body map[string]string, into any) error {
	var found foundOrders
	if err := o.search(ctx, o.Order, "", &found); err != nil {
		return err
	}
	var ids []string
	for _, x := range found.Orders {
		if x.FoundBy == "number" { // a buyer's name could look like an order number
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
	Email string `arg:"" help:"The new e-mail address."`
}

// Run corrects the buyer's email address.
func (o *orderCorrect) Run(ctx context.Context, con console) error {
	var buyer contact.Contact
	err := o.callOrder(ctx, http.MethodPatch, "/buyer", map[string]string{"email": o.Email}, &buyer)
	if err == nil {
		fmt.Fprintf(con.out, "the address is %s\n", buyer.Email)
	}
	return err
}

type orderMail struct{ orderName }

// Run queues a mail with the order's tickets.
func (o *orderMail) Run(ctx context.Context, con console) error {
	var mail struct{ To string }
	err := o.callOrder(ctx, http.MethodPost, "/mails", map[string]string{}, &mail)
	if err == nil {
		fmt.Fprintf(con.out, "the tickets are on their way to %s\n", mail.To)
	}
	return err
}

type orderLink struct {
	orderName
	Site string `required:"" placeholder:"URL" help:"Base URL of the shop."`
}

// Run creates a link to the order and prints it.
func (o *orderLink) Run(ctx context.Context, con console) error {
	var link struct{ URL string }
	err := o.callOrder(ctx, http.MethodPost, "/links", map[string]string{}, &link)
	if err == nil {
		fmt.Fprintln(con.out, strings.TrimRight(o.Site, "/")+link.URL)
	}
	return err
}
