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
	"ticketrush/ledger/money"
	"ticketrush/stockd/command/failure"
)

type refundUnpaidCommand struct {
	ledgerFlags
	JSON bool `help:"Print JSON, with amounts in minor units."`
}

type unpaidRefund struct {
	Refund   string    `json:"refund"`
	Order    string    `json:"order"`
	Event    string    `json:"event"`
	Due      int64     `json:"due_minor"`
	Currency string    `json:"currency"`
	Status   string    `json:"status"`
	Error    string    `json:"error"`
	At       time.Time `json:"at"`
	Provider string    `json:"provider"`
	Payment  string    `json:"payment_reference"`
}

// Run lists the unpaid refunds, oldest first.
func (r *refundUnpaidCommand) Run(ctx context.Context, con console) error {
	return r.with(ctx, func(db *ledger.DB) error {
		rows, err := db.RefundsUnpaid(ctx)
		if err != nil {
			return err
		}
		list := make([]unpaidRefund, len(rows))
		for i, x := range rows {
			list[i] = unpaidRefund{"ref_" + x.ID.String(), "ord_" + x.OrderID.String(), x.Slug, x.Due, x.Currency,
				x.Status, x.Error, x.At.UTC(), x.Provider, x.ProviderRef}
		}
		if r.JSON {
			return con.json(list)
		}
		if len(list) == 0 {
			fmt.Fprintln(con.out, "none: no refund is rejected, failed, given up or owed by a shop")
			return nil
		}
		return printUnpaid(con, list)
	})
}

func printUnpaid(con console, list []unpaidRefund) error {
	w, external := tabwriter.NewWriter(con.out, 0, 0, 2, ' ', 0), 0
	fmt.Fprintln(w, "REFUND\tDUE\tSTATUS\tEVENT\tORDER\tPAYMENT\tLAST ERROR")
	for _, x := range list {
		fmt.Fprintf(w, "%s\t%s %s\t%s\t%s\t%s\t%s %q\t%s\n", x.Refund, money.Format(x.Due, x.Currency), x.Currency,
			x.Status, x.Event, x.Order, x.Provider, x.Payment, orDash(x.Error))
		if x.Status == "external" {
			external++
		}
	}
	if external > 0 {
		fmt.Fprintf(w, "%d external refunds are owed by the shop: it sends them at its provider, and reports each with "+
			"POST /v1/payment-outcomes\n", external)
	}
	return w.Flush()
}

type refundPaidCommand struct {
	ledgerFlags
	Refund    string `arg:"" help:"The refund's id, from stockd refund unpaid."`
	Reference string `required:"" help:"The reference of the bank transfer. The buyer can read it."`
}

// Run records that the refund was paid outside the payment provider.
func (r *refundPaidCommand) Run(ctx context.Context, con console) error {
	unknown := failure.ByMisuse(fmt.Errorf("there is no refund %q; stockd refund unpaid lists the ids", r.Refund))
	id, err := uuid.Parse(strings.TrimPrefix(r.Refund, "ref_"))
	if err != nil {
		return unknown
	}
	return r.with(ctx, func(db *ledger.DB) error {
		again, err := db.RecordRefundPayment(ctx,
			ledger.RefundPayment{Refund: id, Reference: r.Reference, Actor: currentUser()}, time.Now())
		switch {
		case errors.Is(err, ledger.ErrNotFound):
			return unknown
		case errors.Is(err, ledger.ErrRefundReference):
			return failure.ByMisuse(err)
		case err != nil:
			return err
		case again:
			fmt.Fprintln(con.out, "it was recorded before: there is nothing to do")
			return nil
		}
		refund, err := db.RefundGet(ctx, id)
		if err != nil {
			return err
		}
		fmt.Fprintf(con.out, "recorded: %s %s to the buyer of ord_%s (2500 → 1000)\n",
			money.Format(refund.PaidDirectly, refund.Currency), refund.Currency, refund.OrderID)
		return nil
	})
}
