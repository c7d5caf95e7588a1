package command

import (
	"context"
	"fmt"
)

type eventCommand struct {
	Create   eventCreate   `cmd:"" help:"Create an event from a seat map, a list of SKUs or a JSON file."`
	Import   eventImport   `cmd:"" help:"Import a seat map: a spreadsheet, a pretix seating plan or ticketrush-chart/1."`
	Open     eventOpen     `cmd:"" help:"Put an event on sale, or resume a paused sale."`
	Pause    eventPause    `cmd:"" help:"Pause the sale: reject new holds until it is opened again."`
	Close    eventClose    `cmd:"" help:"End the sale permanently. Existing holds can still be completed."`
	Cancel   eventCancel   `cmd:"" help:"Cancel an event, refund all buyers and show the progress."`
	Postpone eventPostpone `cmd:"" help:"Move an event to another date. Its tickets stay valid."`
	Change   eventChange   `cmd:"" help:"Change an event's texts, image, times, prices, ticket types or limits."`
	Codes    eventCodes    `cmd:"" help:"Create, list and revoke sale codes."`
	List     eventList     `cmd:"" help:"List the events that the API key can access."`
	Show     eventShow     `cmd:"" help:"Show an event with its prices and availability."`

	allocationCommands `group:"allocations"`

	Sell   eventSell   `cmd:"" group:"box-office" help:"Sell tickets at the box office: for cash, by card, on invoice or free."`
	Refund eventRefund `cmd:"" group:"box-office" help:"Refund tickets of an order, or remove a guest from the guest list."`
	Till   eventTill   `cmd:"" group:"box-office" help:"Show the box office's takings and refunds for a day."`
	Invite eventInvite `cmd:"" group:"box-office" help:"Issue free tickets to the guests in a spreadsheet."`
	Guests eventGuests `cmd:"" group:"box-office" help:"Show the guest list, with ticket links or for use at the gate."`
	Report eventReport `cmd:"" help:"Show sales by category, ticket type, allocation or hour."`
}

type eventName struct {
	apiFlags
	Event string `arg:"" help:"The event's slug or id."`
}

type eventState struct {
	eventName
	Reason string `help:"Reason to record in the audit log."`
	DryRun bool   `help:"Validate and show the result without changing anything."`
}

type eventOpen struct{ eventState }

// Run puts the event on sale.
func (e *eventOpen) Run(ctx context.Context, con console) error { return e.change(ctx, con, "on_sale") }

type eventPause struct{ eventState }

// Run pauses the event.
func (e *eventPause) Run(ctx context.Context, con console) error { return e.change(ctx, con, "paused") }

type eventClose struct{ eventState }

// Run closes the event.
func (e *eventClose) Run(ctx context.Context, con console) error { return e.change(ctx, con, "closed") }

// change fetches the event and sets its state. The update fails if the event has changed since the fetch.
func (e *eventState) change(ctx context.Context, con console, state string) error {
	api, err := e.client()
	if err != nil {
		return err
	}
	ev, err := api.Event(ctx, e.Event)
	if err != nil {
		return err
	}
	change, send, is := map[string]string{"state": state}, api.ChangeEvent, "is"
	if e.Reason != "" || e.DryRun {
		change["reason"] = e.Reason // makes a node that predates dry runs reject the request
	}
	if e.DryRun {
		send, is = api.CheckEventChange, "would be"
	}
	if ev, err = send(ctx, ev, change); err != nil {
		return err
	}
	fmt.Fprintf(con.out, "%s %s %s\n", ev.Slug, is, ev.State)
	if state != "closed" && ev.State == "closed" {
		fmt.Fprintf(con.out, "its sale ended at %s; `stockd event change %s --sales-until TIME` prolongs it\n",
			formatVenueTime(&ev, ev.SalesUntil), ev.Slug)
		if ev.BoxOfficeState == state {
			fmt.Fprintf(con.out, "its box office %s %s until %s\n", is, state, formatVenueTime(&ev, ev.BoxOfficeUntil))
		}
	}
	con.printNotes(nil, e.DryRun)
	return nil
}
