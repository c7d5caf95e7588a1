package command

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"time"

	"ticketrush/client/shop"
	"ticketrush/ledger/money"
	"ticketrush/stockd/command/failure"
)

type eventCancel struct {
	eventName
	Reason string        `required:"" help:"Reason for the cancellation, shown to buyers and finance."`
	Wait   bool          `default:"true" negatable:"" help:"Show progress until the nodes have sent the last refund that they can send. --no-wait returns immediately."`
	Every  time.Duration `default:"1s" help:"Interval between progress checks."`
	DryRun bool          `help:"Validate and show the result without changing anything."`
}

// cancellationView is the API's progress report on the refunds of a cancelled event.
type cancellationView struct {
	Open       int64  `json:"open"`
	Refunds    int64  `json:"refunds"`
	Sent       int64  `json:"sent"`
	Failed     int64  `json:"failed"`
	Rejected   int64  `json:"rejected"`
	Amount     int64  `json:"amount"`
	AmountSent int64  `json:"amount_sent"`
	Currency   string `json:"currency"`
	FinishedAt string `json:"finished_at"`

	External        int64 `json:"external"`
	AmountExternal  int64 `json:"amount_external"`
	OpenExternal    int64 `json:"open_external"`
	BoxOffice       int64 `json:"box_office"`
	AmountBoxOffice int64 `json:"amount_box_office"`
}

// nodesAreDone reports whether the cancellation is complete, or waits only for the shop.
func (c *cancellationView) nodesAreDone() bool {
	return c.Failed == 0 && (c.FinishedAt != "" || c.Open > 0 && c.Open == c.OpenExternal)
}

// printOwed prints the amounts that the shop and the box office must pay back themselves.
func (c *cancellationView) printOwed(out io.Writer) {
	if c.External > 0 {
		fmt.Fprintf(out, "the shop must pay back %s %s in %d refunds, and report each as sent; stockd refund unpaid "+
			"lists them\n", money.Format(c.AmountExternal, c.Currency), c.Currency, c.External)
	}
	if c.BoxOffice > 0 {
		fmt.Fprintf(out, "the box office must pay back %s %s in %d refunds; the till report lists them\n",
			money.Format(c.AmountBoxOffice, c.Currency), c.Currency, c.BoxOffice)
	}
}

func (c *cancellationView) String() string {
	text := fmt.Sprintf("%d refunds decided, %s %s; %d sent, %s %s; %d orders open", c.Refunds,
		money.Format(c.Amount, c.Currency), c.Currency, c.Sent-c.BoxOffice,
		money.Format(c.AmountSent-c.AmountBoxOffice, c.Currency), c.Currency, c.Open)
	if c.Failed > c.Rejected {
		text += fmt.Sprintf("; %d could not be sent and are tried again", c.Failed-c.Rejected)
	}
	if c.Rejected > 0 {
		text += fmt.Sprintf("; %d were rejected and must be paid by other means (stockd refund unpaid)", c.Rejected)
	}
	return text
}

// Run cancels the event, unless it is already cancelled, and polls the progress of its refunds. The nodes process the
// refunds, so interrupting the command does not stop them.
func (e *eventCancel) Run(ctx context.Context, con console) error {
	if e.Every <= 0 {
		return failure.ByMisuse(fmt.Errorf("--every must be positive, got %s", e.Every))
	}
	api, err := e.client()
	if err != nil {
		return err
	}
	var view cancellationView
	request := shop.Call{Method: http.MethodPost, Path: shop.EventPath(e.Event) + "/cancellation", Into: &view,
		Body: map[string]string{"reason": e.Reason}}
	send := api.Do
	if e.DryRun {
		send = api.Check
	}
	status, _, err := send(ctx, request)
	if err != nil {
		return err
	}
	switch {
	case status == http.StatusOK:
		fmt.Fprintf(con.out, "%s was cancelled before\n", e.Event)
	case e.DryRun:
		fmt.Fprintf(con.out, "%s would be cancelled, and %s %s would go back\n", e.Event,
			money.Format(view.Amount, view.Currency), view.Currency)
	default:
		fmt.Fprintf(con.out, "%s is cancelled: holds and payments are refused, tickets void, and a refund is decided "+
			"for each paid order\n", e.Event)
	}
	if con.printNotes(nil, e.DryRun); e.DryRun {
		return nil
	}
	tick := time.NewTicker(e.Every)
	defer tick.Stop()
	defer view.printOwed(con.out)
	last := ""
	for {
		if text := view.String(); text != last {
			fmt.Fprintln(con.out, text)
			last = text
		}
		if view.nodesAreDone() {
			if view.External+view.BoxOffice == 0 {
				fmt.Fprintln(con.out, "everything has gone back")
			}
			return nil
		}
		if !e.Wait {
			fmt.Fprintln(con.out, "the nodes go on; run this again to see how far they are")
			return nil
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			fmt.Fprintln(con.out, "the nodes go on; run this again to see how far they are")
			return nil
		}
		view = cancellationView{}
		if _, _, err := api.Do(ctx, shop.Call{Method: http.MethodGet, Path: request.Path, Into: &view}); err != nil {
			return err
		}
	}
}

type eventPostpone struct {
	eventName
	StartsAt     timeFlag `required:"" placeholder:"TIME" help:"The new start, such as '2027-05-01 19:30'."`
	EndsAt       timeFlag `placeholder:"TIME" help:"The new end. Default: shifted by as much as the start."`
	SalesUntil   timeFlag `placeholder:"TIME" help:"The new end of the sale. Default: shifted by as much as the start."`
	RefundsUntil timeFlag `placeholder:"TIME" help:"Deadline for refunds requested by buyers."`
	Reason       string   `help:"Reason to record in the audit log."`
	Message      string   `help:"Message to the buyers, for the mail about the new start."`
	DryRun       bool     `help:"Validate and show the result without changing anything."`
}

// Run moves the event to another date.
func (e *eventPostpone) Run(ctx context.Context, con console) error {
	api, err := e.client()
	if err != nil {
		return err
	}
	if err := resolveTimesAt(ctx, api, e.Event, map[string]*timeFlag{"--starts-at": &e.StartsAt, "--ends-at": &e.EndsAt,
		"--sales-until": &e.SalesUntil, "--refunds-until": &e.RefundsUntil}); err != nil {
		return err
	}
	body := map[string]any{"starts_at": e.StartsAt}
	if e.Reason != "" {
		body["reason"] = e.Reason
	}
	if e.Message != "" {
		body["message"] = e.Message
	}
	for name, at := range map[string]timeFlag{"ends_at": e.EndsAt, "sales_until": e.SalesUntil,
		"refunds_until": e.RefundsUntil} {
		if !at.IsZero() {
			body[name] = at
		}
	}
	send, starts := api.Do, "starts"
	if e.DryRun {
		send, starts = api.Check, "would start"
	}
	var ev shop.Event
	if _, _, err := send(ctx, shop.Call{Method: http.MethodPost, Path: shop.EventPath(e.Event) + "/postponement",
		Body: body, Into: &ev}); err != nil {
		return err
	}
	fmt.Fprintf(con.out, "%s %s %s\n", ev.Slug, starts, ev.StartsAt)
	defer con.printNotes(ev.Warnings, e.DryRun)
	return printEventDetails(&ev, con.out)
}
