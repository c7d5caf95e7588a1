package command

import (
	"context"

	"ticketrush/client/shop"
)

type eventReport struct {
	eventName
	tableFlags
	By string `default:"category" enum:"status,category,type,allocation,hour,section,segment" help:"Group the rows by one of ${enum}."`
}

// Run prints or saves the sales report.
func (e *eventReport) Run(ctx context.Context, con console) error {
	return e.fetch(ctx, con, e.apiFlags, shop.EventPath(e.Event)+"/report", map[string]string{"by": e.By})
}

type eventTill struct {
	apiFlags
	tableFlags
	Event  string `arg:"" optional:"" help:"Only this event, by slug or id."`
	Day    string `placeholder:"2027-05-01" help:"The business day. Default: today."`
	Person string `help:"Only sales and refunds by this staff member."`
	By     string `default:"person" enum:"person,order,balance,deposit" help:"Print one row per person and payment method, per order, per balance of the whole box office, or per deposit and invoice payment."`
}

// Run prints or saves the till report: the box office's takings and refunds for one day.
func (e *eventTill) Run(ctx context.Context, con console) error {
	return e.fetch(ctx, con, e.apiFlags, "/v1/till",
		map[string]string{"event": e.Event, "day": e.Day, "person": e.Person, "by": e.By})
}
