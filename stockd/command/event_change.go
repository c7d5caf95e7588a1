package command

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"ticketrush/client/shop"
	"ticketrush/internal/venuetime"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/internal/eventflags"
	"ticketrush/stockd/textfile"
)

type eventChange struct {
	eventName
	Name         *string           `placeholder:"TEXT" help:"The event's name."`
	Venue        *string           `placeholder:"TEXT" help:"The venue's name."`
	Description  *string           `placeholder:"TEXT" help:"The description on the event's front page."`
	Picture      *string           `placeholder:"FILE" help:"A JPEG, PNG or WebP image of at most 1 MB. An empty value removes the image."`
	TimeZone     string            `placeholder:"ZONE" help:"The venue's IANA time zone, such as Europe/Berlin."`
	EndsAt       timeFlag          `placeholder:"TIME" help:"When the event ends and its tickets expire, such as '2027-05-01 23:00'."`
	SalesUntil   timeFlag          `placeholder:"TIME" help:"When the sale ends; later holds are rejected."`
	DoorsAt      *string           `placeholder:"TIME" help:"When the doors open. An empty value removes the time."`
	OpensAt      *string           `placeholder:"TIME" help:"When the sale opens. An empty value opens it immediately."`
	RefundsUntil *string           `placeholder:"TIME" help:"Deadline for refunds requested by buyers. An empty value disables them."`
	AddType      []string          `sep:"none" placeholder:"TYPE" help:"Add a ticket type. It needs a --price."`
	Price        []string          `sep:"none" placeholder:"CATEGORY/TYPE=FACE[+FEE[+TAX]]" help:"Set a price, such as A/adult=89.50; for goods, EU42=139."`
	RemovePrice  []string          `sep:"none" placeholder:"CATEGORY/TYPE" help:"Remove a price."`
	Access       map[string]string `mapsep:"none" placeholder:"TYPE=WHO" help:"Who may buy a ticket type: everybody, code, key or nobody."`
	Limit        map[string]int    `placeholder:"BY=N" help:"Ticket limit per tid (visitor), account or document; 0 means unlimited."`
	HoldTTL      *int              `name:"hold-ttl-s" placeholder:"N" help:"TTL of a new hold, in seconds."`
	MaxHoldTTL   *int              `name:"max-hold-ttl-s" placeholder:"N" help:"Maximum TTL of a hold including extensions, in seconds."`
	eventflags.SettingFlags
	eventflags.TaxFlags
	Reason string `help:"Reason to record in the audit log."`
	DryRun bool   `help:"Validate and show the result without changing anything."`
}

// Run applies the given flags to the event and prints the changes.
func (e *eventChange) Run(ctx context.Context, con console) error {
	change, err := e.requestBody()
	if err != nil {
		return err
	}
	if len(change)+len(e.Price)+len(e.RemovePrice) == 0 && !e.Given() {
		return failure.ByMisuse(errors.New("nothing to change: pass --name, --price, --ends-at or another flag (see --help)"))
	}
	api, err := e.client()
	if err != nil {
		return err
	}
	ev, err := api.Event(ctx, e.Event)
	if err != nil {
		return err
	}
	if err := e.resolveTimes(cmp.Or(e.TimeZone, ev.TimeZone), change); err != nil {
		return failure.ByMisuse(err)
	}
	if err := e.addPrices(&ev, change); err != nil {
		return failure.ByMisuse(err)
	}
	if e.Reason != "" || e.DryRun {
		change["reason"] = e.Reason // makes a node that predates dry runs reject the request
	}
	send := api.ChangeEvent
	if e.DryRun {
		send = api.CheckEventChange
	}
	if ev, err = send(ctx, ev, change); err != nil {
		return err
	}
	fmt.Fprintf(con.out, "%s  %s: %s\n", ev.ID, ev.Slug, ev.State)
	for _, c := range ev.Changes {
		fmt.Fprintf(con.out, "%s: %.80q → %.80q\n", c.Member, formatVenueTime(&ev, c.From), formatVenueTime(&ev, c.To))
	}
	err = printEventDetails(&ev, con.out)
	con.printNotes(ev.Warnings, e.DryRun)
	return err
}

// printNotes prints the warnings of an API response and, after a dry run, a note that nothing was changed.
func (con console) printNotes(warnings []string, dry bool) {
	for _, w := range warnings {
		fmt.Fprintln(con.err, "warning:", w)
	}
	if dry {
		fmt.Fprintln(con.out, "dry run: nothing was changed")
	}
}

// requestBody returns the fields of the change request, except for prices.
func (e *eventChange) requestBody() (map[string]any, error) {
	change := e.Fields()
	set := func(name string, value any, named bool) {
		if named {
			change[name] = value
		}
	}
	for name, text := range map[string]*string{"name": e.Name, "venue": e.Venue, "description": e.Description,
		"picture": e.Picture, "doors_at": e.DoorsAt, "opens_at": e.OpensAt, "refunds_until": e.RefundsUntil} {
		set(name, text, text != nil)
	}
	var access []shop.TypeAccess
	for _, name := range slices.Sorted(maps.Keys(e.Access)) {
		access = append(access, shop.TypeAccess{Type: name, Access: e.Access[name]})
	}
	set("access", access, len(access) > 0)
	set("time_zone", e.TimeZone, e.TimeZone != "")
	set("ends_at", e.EndsAt, e.EndsAt != timeFlag{})
	set("sales_until", e.SalesUntil, e.SalesUntil != timeFlag{})
	set("types", e.AddType, len(e.AddType) > 0)
	set("limits", e.Limit, len(e.Limit) > 0)
	set("hold_ttl_s", e.HoldTTL, e.HoldTTL != nil)
	set("max_hold_ttl_s", e.MaxHoldTTL, e.MaxHoldTTL != nil)
	if e.Picture != nil && *e.Picture != "" {
		file, err := textfile.ReadBytes(*e.Picture, textfile.BytesMax)
		if err != nil {
			return nil, failure.ByFile(err)
		}
		if len(file) > 1<<20 {
			return nil, failure.ByMisuse(fmt.Errorf("%s is larger than 1 MB; save it as a smaller JPEG", *e.Picture))
		}
		change["picture"] = "data:" + http.DetectContentType(file) + ";base64," + base64.StdEncoding.EncodeToString(file)
	}
	return change, nil
}

// resolveTimes interprets the flags that were given as local times in the named time zone, and stores the resulting
// timestamps in the request body, change.
func (e *eventChange) resolveTimes(zone string, change map[string]any) error {
	for field, text := range map[string]*string{"ends_at": &e.EndsAt.local, "sales_until": &e.SalesUntil.local,
		"doors_at": e.DoorsAt, "opens_at": e.OpensAt, "refunds_until": e.RefundsUntil} {
		if text == nil || !venuetime.IsLocal(*text) {
			continue
		}
		at, err := venuetime.Parse(*text, zone)
		if err != nil {
			return fmt.Errorf("%s: %w", eventflags.ForField(field), err)
		}
		change[field] = at
	}
	return nil
}

func (e *eventChange) addPrices(ev *shop.Event, change map[string]any) error {
	var prices, removed []map[string]any
	for _, text := range e.Price {
		if sku, amounts, _ := strings.Cut(text, "="); ev.Goods && len(ev.Types) > 0 {
			if !slices.Contains(ev.Categories, sku) {
				return fmt.Errorf("--price %q: write a SKU and an amount, as %s=139; the SKUs are %s", text,
					ev.Categories[0], strings.Join(ev.Categories, ", "))
			}
			text = sku + "/" + ev.Types[0] + "=" + amounts
		}
		price, err := eventflags.ParsePrice(ev, text)
		if err != nil {
			return err
		}
		prices = append(prices, price)
	}
	for _, text := range e.RemovePrice {
		removed = append(removed, eventflags.ParsePriceKey(ev, text))
		change["remove_prices"] = removed
	}
	prices, err := e.AddRates(ev, prices, removed...)
	if len(prices) > 0 {
		change["prices"] = prices
	}
	return err
}
