package command

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/finance"
	"ticketrush/ledger/money"
	"ticketrush/stockd/command/failure"
)

// refundCommand handles refunds that were made directly at the payment provider, and refunds that the provider failed
// to send.
type refundCommand struct {
	List   refundListCommand   `cmd:"" help:"List unassigned refunds that were made directly at the payment provider."`
	Assign refundAssignCommand `cmd:"" help:"Assign a refund made at the provider to tickets of its order, or to a reason."`
	Unpaid refundUnpaidCommand `cmd:"" help:"List the refunds that the provider has rejected or failed to send, and those that a shop owes for external payments."`
	Paid   refundPaidCommand   `cmd:"" help:"Record that an unpaid refund was paid by other means."`
}

type refundListCommand struct {
	ledgerFlags
	JSON bool `help:"Print JSON, with amounts in minor units."`
}

// Run lists the refunds that were made directly at the payment provider and are not yet assigned to tickets or to a
// reason. For each refund, it shows the remaining seats of the refunded order.
func (r *refundListCommand) Run(ctx context.Context, con console) error {
	return r.with(ctx, func(db *ledger.DB) error {
		list, err := finance.New(db).RefundsElsewhere(ctx)
		if err != nil {
			return err
		}
		if r.JSON {
			return con.json(list)
		}
		if len(list) == 0 {
			fmt.Fprintln(con.out, "none: each refund is one of tickets, or has a reason")
			return nil
		}
		w := tabwriter.NewWriter(con.out, 0, 0, 2, ' ', 0)
		fmt.Fprintf(w, "REFUND\tAMOUNT\tAT\tEVENT\tORDER\tITS SEATS\n")
		for _, x := range list {
			seats := make([]string, 0, len(x.Seats))
			for _, s := range x.Seats {
				seats = append(seats, s.Seat+" "+money.Format(s.Price, x.Currency))
			}
			fmt.Fprintf(w, "%s\t%s %s\t%s\t%s\t%s\t%s\n", x.Refund, money.Format(x.Amount, x.Currency), x.Currency,
				x.At.UTC().Format(time.RFC3339), x.Event, x.Order, orDash(strings.Join(seats, ", ")))
		}
		return w.Flush()
	})
}

type refundAssignCommand struct {
	ledgerFlags
	Refund string   `arg:"" help:"The provider's refund ID, as shown by stockd refund list."`
	Seat   []string `placeholder:"SEAT" sep:"none" help:"A refunded seat, as shown by stockd refund list; its ticket becomes void. May be repeated. Without it, all tickets stay valid."`
	Reason string   `help:"Reason to record, such as goodwill. Default with --seat: refunded at the provider."`
	Unpaid string   `placeholder:"ID" help:"The refund from stockd refund unpaid that it pays, in full or in part."`
}

// Run records the purpose of a refund that was made directly at the payment provider. The refund either covers
// particular seats, settles a refund that the provider earlier failed to pay, or has a reason such as goodwill.
func (r *refundAssignCommand) Run(ctx context.Context, con console) error {
	unpaid, _ := uuid.Parse(strings.TrimPrefix(r.Unpaid, "ref_")) // checked below
	if r.Unpaid != "" && (unpaid == uuid.Nil || len(r.Seat) > 0) {
		return failure.ByMisuse(errors.New("--unpaid takes an id from stockd refund unpaid, and excludes --seat"))
	}
	if r.Reason = strings.TrimSpace(r.Reason); r.Reason == "" {
		if len(r.Seat) == 0 && r.Unpaid == "" {
			return failure.ByMisuse(errors.New("specify what the refund was for: --seat SEAT for each seat, or --reason " +
				"goodwill; stockd refund list shows the order's seats"))
		}
		r.Reason = "refunded at the provider"
	}
	return r.with(ctx, func(db *ledger.DB) error {
		x, err := finance.New(db).AssignRefund(ctx, finance.Assignment{Refund: r.Refund, Seats: r.Seat, Reason: r.Reason,
			By: currentUser(), Unpaid: unpaid}, time.Now())
		if errors.Is(err, finance.ErrRefundAssign) {
			return failure.ByMisuse(err)
		}
		if err != nil {
			return err
		}
		amount := money.Format(x.Amount, x.Currency) + " " + x.Currency
		if r.Unpaid != "" {
			fmt.Fprintf(con.out, "assigned: %s of order %s counts towards ref_%s\n", amount, x.Order, unpaid)
			return nil
		}
		if len(r.Seat) == 0 {
			fmt.Fprintf(con.out, "assigned: %s of order %s was for %q (5300 → 2900); its tickets stay valid\n", amount, x.Order,
				r.Reason)
			return nil
		}
		fmt.Fprintf(con.out, "assigned: %s of order %s was for %s; these tickets are void, and the seats are on sale again\n",
			amount, x.Order, strings.Join(r.Seat, ", "))
		return nil
	})
}
