package command

import (
	"context"
	"fmt"
	"time"

	"ticketrush/stockd/internal/recovery"
)

type restoredCommand struct {
	ledgerFlags
	Why  string        `required:"" help:"Reason for the restore and the time restored to, for the audit log."`
	Lost bool          `help:"The ledger has lost commits: quarantine the lost seats, pause all events and end the halt. Nodes may be running."`
	Wait time.Duration `default:"30s" help:"With --lost: how long to wait for running nodes to report the lost sales."`
}

// Run prepares a ledger that was restored from a backup, so that nodes can use it again. With --lost, it also
// quarantines the seats of lost sales.
func (r *restoredCommand) Run(ctx context.Context, con console) error {
	db, err := r.open(ctx)
	if err != nil {
		return err
	}
	defer db.Close()
	if r.Lost {
		result, err := db.RestoredLost(ctx, currentUser(), r.Why, r.Wait)
		if err != nil {
			return recovery.WithRemedy(err)
		}
		recovery.PrintSummary(con.out, result)
		return nil
	}
	parts, err := db.Restored(ctx, currentUser(), r.Why)
	if err != nil {
		return recovery.WithRemedy(err)
	}
	fmt.Fprintf(con.out, "%d partitions have new epochs, and the audit log says why. Next:\n", parts)
	fmt.Fprintln(con.out, "  1. stockd reconcile --tickets FILE names each ticket that people hold and the ledger has "+
		"lost")
	fmt.Fprintln(con.out, "  2. pause the events that it names (stockd event pause), then start the nodes")
	return nil
}
