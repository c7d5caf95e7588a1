package command

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"ticketrush/ledger"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/internal/recovery"
	"ticketrush/stockd/stock"
)

type recoveryCommand struct {
	List          recoveryList    `cmd:"" help:"List the quarantined seats and area units, and the unmatched payments."`
	Adopt         recoveryAdopt   `cmd:"" help:"Write lost sales back into the ledger, from payments or ticket codes."`
	Release       recoveryRelease `cmd:"" help:"Return quarantined seats to sale."`
	ResumeRefunds recoveryResume  `cmd:"" name:"resume-refunds" help:"Resume the refunds of unmatched payments."`
	Refund        recoveryRefund  `cmd:"" help:"Refund unmatched payments that wait because their buyers may hold tickets."`
}

type recoveryList struct {
	ledgerFlags
	JSON bool `help:"Print the list as JSON."`
}

// Run prints what remains to be resolved after a ledger restore that lost sales: the seats withheld from sale
// (quarantined), and the payments that match no order.
func (r *recoveryList) Run(ctx context.Context, con console) error {
	return r.with(ctx, func(db *ledger.DB) error {
		if identity, err := db.IdentityGet(ctx); err != nil {
			return err
		} else if identity.HaltedAt.Valid { // the lost seats are not in quarantine yet
			return recovery.WithRemedy(ledger.ErrHalted)
		}
		report, err := recovery.ReadReport(ctx, db)
		if err != nil {
			return err
		}
		if r.JSON {
			return con.json(report)
		}
		return report.Print(con.out)
	})
}

type recoveryRelease struct {
	ledgerFlags
	Event string   `help:"Only seats of this event, by slug or id."`
	All   bool     `help:"Release all quarantined seats. Those that were sold stay, unless --sold is given."`
	Sold  bool     `help:"Also release seats that were sold. Their buyers must be refunded. This cannot be undone."`
	Seats []string `arg:"" optional:"" sep:"none" help:"Seats and area units as stockd recovery list prints them, or the name of an area."`
}

// Run releases the named seats from quarantine. If any name is wrong, it releases nothing.
func (r *recoveryRelease) Run(ctx context.Context, con console) error {
	if r.All == (len(r.Seats) > 0) {
		return failure.ByMisuse(errors.New("name either the seats to release or --all"))
	}
	return r.with(ctx, func(db *ledger.DB) error {
		seats, err := db.QuarantineList(ctx)
		if err != nil {
			return err
		}
		if r.Event != "" {
			event, _, err := findEvent(ctx, db, r.Event)
			if err != nil {
				return err
			}
			seats = slices.DeleteFunc(seats, func(s ledger.QuarantinedSeat) bool { return s.Event != event })
		}
		if !r.All {
			if seats, err = recovery.SelectSeats(seats, r.Seats); err != nil {
				return failure.ByMisuse(err)
			}
		}
		return r.release(ctx, db, seats, con)
	})
}

// release returns quarantined seats to sale. Seats that were sold require --sold, because their buyers hold tickets.
func (r *recoveryRelease) release(ctx context.Context, db *ledger.DB, seats []ledger.QuarantinedSeat,
	con console) error {
	unsold := slices.DeleteFunc(slices.Clone(seats),
		func(s ledger.QuarantinedSeat) bool { return stock.State(s.State) == stock.Sold })
	sold := len(seats) - len(unsold)
	if !r.Sold {
		if sold > 0 && !r.All {
			return failure.ByMisuse(fmt.Errorf("%d of these seats were sold, so nothing was released: adopt them, or "+
				"refund their buyers and add --sold", sold))
		}
		seats = unsold
	}
	if err := db.ReleaseQuarantined(ctx, currentUser(), seats); err != nil {
		return recovery.WithRemedy(err)
	}
	fmt.Fprintf(con.out, "released %d seats\n", len(seats))
	switch {
	case sold > 0 && r.Sold:
		fmt.Fprintf(con.err, "warning: %d of them were sold. Their buyers may hold tickets that are no longer valid: "+
			"make sure that they are refunded.\n", sold)
	case sold > 0:
		fmt.Fprintf(con.out, "%d sold seats stay in quarantine: adopt them, or refund their buyers and add --sold\n", sold)
	}
	return nil
}

type recoveryResume struct{ ledgerFlags }

// Run resumes the refunds of payments that match no order. These refunds are paused after a ledger restore that lost
// sales.
func (r *recoveryResume) Run(ctx context.Context, con console) error {
	return r.with(ctx, func(db *ledger.DB) error {
		orphans, err := db.OrphansWaiting(ctx)
		if err != nil {
			return err
		}
		resumed, err := db.ResumeRefunds(ctx, currentUser())
		switch {
		case err != nil:
			return recovery.WithRemedy(err)
		case resumed:
			fmt.Fprintf(con.out, "refunds are resumed; %d unmatched payments were waiting\n", len(orphans))
		default:
			fmt.Fprintln(con.out, "refunds were not paused")
		}
		return nil
	})
}

type recoveryRefund struct {
	ledgerFlags
	Refs []string `arg:"" sep:"none" help:"Unmatched payments, by the references that stockd recovery list prints."`
}

// Run approves the refunds of the named unmatched payments. If any payment reference is wrong, it approves nothing.
func (r *recoveryRefund) Run(ctx context.Context, con console) error {
	return r.with(ctx, func(db *ledger.DB) error {
		if err := db.ApproveRefunds(ctx, currentUser(), r.Refs); errors.Is(err, ledger.ErrNotUnmatched) {
			return failure.ByMisuse(fmt.Errorf("%w, so nothing is refunded: see stockd recovery list", err))
		} else if err != nil {
			return recovery.WithRemedy(err)
		}
		state, err := db.RecoveryState(ctx, 0)
		if err != nil {
			return err
		}
		when := "now"
		if state.LostAfter.Valid {
			when = "after stockd recovery resume-refunds"
		}
		fmt.Fprintf(con.out, "the nodes refund these payments %s\n", when)
		return nil
	})
}
