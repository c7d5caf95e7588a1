package command

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"ticketrush/client/shop"
	"ticketrush/ledger/money"
	"ticketrush/stockd/command/failure"
)

type eventCancel struct {
	eventName
	Reason string        `required:"" help:"Why: buyers and finance read it."`
	Wait   bool          `default:"true" negatable:"" help:"Show how far the refunds are until the last one is sent; --no-wait returns at once."`
	Every  time.Duration `default:"1s" help:"How often to ask."`
	DryRun bool          `help:"Check and show what would happen, and change nothing."`
}

// cancellationView is how far the refunds of a cancelled event are.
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
}

func (c *cancellationView) String() string {
	text := fmt.Sprintf("%d refunds decided, %s %s; %d sent, %s %s; %d orders open", c.Refunds,
		money.Format(c.Amount, c.Currency), c.Currency, c.Sent,
		money.Format(c.AmountSent, c.Currency), c.Currency, c.Open)
	if c.Failed > c.Rejected {
		text += fmt.Sprintf("; %d could not be sent and are tried again", c.Failed-c.Rejected)
	}
	if c.Rejected > 0 {
		text += fmt.Sprintf("; %d were rejected and must be paid by other means (stockd refund unpaid)", c.Rejected)
	}
	return text
}

// Run cancels the event, or goes on watching when it was cancelled before. Its end does not stop the refunds: nodes
// work them off.
func (e *eventCancel) Run(ctx context.Context, con console) error {
	if e.Every <= 0 {
		return failure.ByMisuse(fmt.Errorf("--every is %s, it has to be longer than nothing", e.Every))
	}
	api, err := e.client()
	if err != nil {
		return err
	}
	var view cancellationView
	ask := shop.Call{Method: http.MethodPost, Path: shop.EventPath(e.Event) + "/cancellation", Into: &view,
		Body: map[string]string{"reason": e.Reason}}
	send := api.Do
	if e.DryRun {
		send = api.Check
	}
	status, _, err := send(ctx, ask)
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
		fmt.Fprintf(con.out, "%s is cancelled: holds and payments are refused, tickets void, and everybody gets their "+
			"money back\n", e.Event)
	}
	if con.remark(nil, e.DryRun); e.DryRun {
		return nil
	}
	tick := time.NewTicker(e.Every)
	defer tick.Stop()
	last := ""
	for {
		if text := view.String(); text != last {
			fmt.Fprintln(con.out, text)
			last = text
		}
		if view.FinishedAt != "" && view.Failed == 0 {
			fmt.Fprintln(con.out, "everything has gone back")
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
		if _, _, err := api.Do(ctx, shop.Call{Method: http.MethodGet, Path: ask.Path, Into: &view}); err != nil {
			return err
		}
	}
}

type eventPostpone struct {
	eventName
	StartsAt     instant `required:"" placeholder:"TIME" help:"When it takes place instead, as in '2027-05-01 19:30'."`
	EndsAt       instant `placeholder:"TIME" help:"When it ends then. Default: it moves as far as the start."`
	SalesUntil   instant `placeholder:"TIME" help:"From when on no new seats are held then. Default: it moves as far as the start."`
	RefundsUntil instant `placeholder:"TIME" help:"Until when buyers may give their tickets back by themselves."`
	Reason       string  `help:"Why; the event's list of changes keeps it."`
	DryRun       bool    `help:"Check and show what would happen, and change nothing."`
}

// Run moves the event to another date.
func (e *eventPostpone) Run(ctx context.Context, con console) error {
	api, err := e.client()
	if err != nil {
		return err
	}
	if err := resolveTimesAt(ctx, api, e.Event, map[string]*instant{"--starts-at": &e.StartsAt, "--ends-at": &e.EndsAt,
		"--sales-until": &e.SalesUntil, "--refunds-until": &e.RefundsUntil}); err != nil {
		return err
	}
	wish := map[string]any{"starts_at": e.StartsAt}
	if e.Reason != "" {
		wish["reason"] = e.Reason
	}
	for name, at := range map[string]instant{"ends_at": e.EndsAt, "sales_until": e.SalesUntil,
		"refunds_until": e.RefundsUntil} {
		if !at.IsZero() {
			wish[name] = at
		}
	}
	send, starts := api.Do, "starts"
	if e.DryRun {
		send, starts = api.Check, "would start"
	}
	var ev shop.Event
	if _, _, err := send(ctx, shop.Call{Method: http.MethodPost, Path: shop.EventPath(e.Event) + "/postponement",
		Body: wish, Into: &ev}); err != nil {
		return err
	}
	fmt.Fprintf(con.out, "%s %s %s\n", ev.Slug, starts, ev.StartsAt)
	defer con.remark(ev.Warnings, e.DryRun)
	return describe(&ev, con.out)
}
