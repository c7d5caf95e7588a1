package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"ticketrush/client/shop"
	"ticketrush/internal/venuetime"
	"ticketrush/ledger/money"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/internal/eventflags"
)

// eventFlags holds the flags that describe an event created from a seat map rather than from JSON.
type eventFlags struct {
	Name       string         `placeholder:"TEXT" help:"The event's name. Required."`
	StartsAt   string         `placeholder:"TIME" help:"Start in the venue's local time, such as '2027-07-24 20:00'. Not for goods."`
	TimeZone   string         `placeholder:"ZONE" help:"The venue's IANA time zone, such as Europe/Berlin. Optional for goods."`
	Currency   string         `placeholder:"CODE" help:"ISO 4217 currency code, such as EUR. Required."`
	Price      []string       `sep:"none" placeholder:"CATEGORY[/TYPE]=FACE[+FEE[+TAX]]" help:"A price, such as Gold=50 or Gold/child=24.50. Repeat it for each category on sale."`
	Slug       string         `placeholder:"NAME" help:"The event's name in URLs and commands. Default: derived from its name and date."`
	Venue      string         `placeholder:"TEXT" help:"The venue's name."`
	EndsAt     string         `placeholder:"TIME" help:"When the event ends."`
	OpensAt    string         `placeholder:"TIME" help:"When the sale opens."`
	SalesUntil string         `placeholder:"TIME" help:"When the sale ends. Default: at the start; for goods, never."`
	Limit      map[string]int `placeholder:"BY=N" help:"Purchase limit per tid (visitor), account or document."`
	Room       string         `placeholder:"NAME" help:"The event's waiting room."`
	Stage      string         `placeholder:"PLACE" help:"Position of the stage: top, bottom, left, right, or coordinates such as 350,20."`
	eventflags.TaxFlags
}

// fromSheet creates an event from a seat map file and the command's flags. It validates the seat map and the event with
// dry runs before it stores either.
func (e *eventCreate) fromSheet(ctx context.Context, con console, file []byte) error {
	if e.Chart != "" {
		return failure.ByMisuse(fmt.Errorf("--chart applies only to a JSON event; here %s is the seat map", e.File))
	}
	body, err := e.Sheet.requestBody()
	if err != nil {
		return failure.ByMisuse(err)
	}
	api, err := e.client()
	if err != nil {
		return err
	}
	query := url.Values{"format": {chart.Detect(file)}, "stage": {e.Sheet.Stage}}
	hall, err := api.CheckChart(ctx, file, query)
	if err != nil {
		return err
	}
	if err := e.Sheet.addPrices(hall.Categories, body); err != nil {
		return failure.ByMisuse(err)
	}
	maps.Copy(body, e.Fields())
	body["open"], body["categories"] = e.Open, hall.Categories
	ev, err := eventflags.CheckEvent(ctx, api, body, e.Sheet.Slug == "")
	if err != nil {
		return eventflags.NameFlags(err)
	}
	con.printNotes(hall.Warnings, false)
	fmt.Fprintf(con.out, "%s: %d seats, %d standing areas\n", filepath.Base(e.File), hall.Seats, hall.Areas)
	if !e.DryRun {
		if hall, err = api.ImportChart(ctx, file, query); err != nil {
			return err
		}
		delete(body, "categories")
		body["chart"] = hall.ID
		if ev, err = api.CreateEvent(ctx, body); err != nil {
			return eventflags.NameFlags(err)
		}
	}
	return e.print(con, &ev)
}

// requestBody returns the fields of the creation request, except for the chart and prices.
func (f *eventFlags) requestBody() (map[string]any, error) {
	if f.Name == "" || f.StartsAt == "" || f.TimeZone == "" || f.Currency == "" {
		return nil, errors.New("an event from a seat map needs --name, --starts-at, --time-zone, --currency and " +
			"--price; a table of SKUs needs --goods")
	}
	return f.commonFields()
}

// commonFields returns the fields that an event from a seat map shares with a sale of goods.
func (f *eventFlags) commonFields() (map[string]any, error) {
	if _, err := time.LoadLocation(f.TimeZone); err != nil {
		return nil, fmt.Errorf("--time-zone %q: write its IANA name, as Europe/Berlin", f.TimeZone)
	}
	f.Currency = strings.ToUpper(f.Currency)
	if _, err := money.Exponent(f.Currency); err != nil {
		return nil, fmt.Errorf("--currency: %w", err)
	}
	body := map[string]any{"name": f.Name, "venue": f.Venue, "time_zone": f.TimeZone, "currency": f.Currency,
		"room": f.Room, "slug": cmp.Or(f.Slug, eventflags.MakeSlug(f.Name, f.StartsAt))}
	if len(f.Limit) > 0 {
		body["limits"] = f.Limit
	}
	for member, text := range map[string]string{"starts_at": f.StartsAt, "ends_at": f.EndsAt, "opens_at": f.OpensAt,
		"sales_until": f.SalesUntil} {
		if text == "" {
			continue
		}
		at, err := venuetime.Parse(text, f.TimeZone)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", eventflags.ForField(member), err)
		}
		body[member] = at
	}
	return body, nil
}

// addPrices adds the prices and their ticket types to body. The default ticket type is adult.
func (f *eventFlags) addPrices(categories []string, body map[string]any) error {
	if len(f.Price) == 0 {
		return fmt.Errorf("name a --price for each category that is sold, as --price '%s=50'; the hall has %s",
			categories[0], strings.Join(categories, ", "))
	}
	ev := &shop.Event{Categories: categories, Currency: f.Currency}
	var prices []map[string]any
	var types []any
	for _, text := range f.Price {
		at := strings.LastIndex(text, "=")
		if at > 0 && (slices.Contains(categories, text[:at]) || !strings.Contains(text, "/")) {
			text = text[:at] + "/adult" + text[at:]
		}
		price, err := eventflags.ParsePrice(ev, text)
		if err != nil {
			return err
		}
		// as a string, so that the API does not warn about minor units
		price["face"] = money.Format(price["face"].(int64), f.Currency)
		if prices = append(prices, price); !slices.Contains(types, price["type"]) {
			types = append(types, price["type"])
		}
	}
	prices, err := f.AddRates(ev, prices)
	body["prices"], body["types"] = prices, types
	return err
}
