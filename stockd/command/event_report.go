package command

import (
	"context"

	"ticketrush/client/shop"
)

type eventReport struct {
	eventName
	sheetFlags
	By string `default:"category" enum:"status,category,type,allocation,hour,section,segment" help:"The rows: ${enum}."`
}

// Run shows what was sold.
func (e *eventReport) Run(ctx context.Context, con console) error {
	return e.fetch(ctx, con, e.caller, shop.EventPath(e.Event)+"/report", map[string]string{"by": e.By})
}

type eventTill struct {
	caller
	sheetFlags
	Event  string `arg:"" optional:"" help:"Only this event, by slug or id."`
	Day    string `placeholder:"2027-05-01" help:"The business day. Default: today."`
	Person string `help:"Only this person."`
	By     string `default:"person" enum:"person,order" help:"A row for each person and method, or for each order."`
}

// Run shows the till report.
func (e *eventTill) Run(ctx context.Context, con console) error {
	return e.fetch(ctx, con, e.caller, "/v1/till",
		map[string]string{"event": e.Event, "day": e.Day, "person": e.Person, "by": e.By})
}
