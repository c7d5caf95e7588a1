package reconcile

import (
	"context"
	"time"

	"ticketrush/ledger"
)

// haltChecks report whether sales are halted. A ledger that has lost commits is still internally consistent, so no
// other check finds the loss.
var haltChecks = []check{
	{name: "halt", about: "the nodes have found no lost commits", run: checkHalt},
}

func checkHalt(ctx context.Context, r *reconciler) error {
	identity, err := r.q.IdentityGet(ctx)
	if err != nil {
		return err
	}
	r.addRows(1)
	if !identity.HaltedAt.Valid {
		return nil
	}
	deferred, err := r.q.DeferredEventCount(ctx)
	r.addBreak("ledger", "sales are halted since %s: %s. Payment events stored for later: %d. %s",
		identity.HaltedAt.Time.UTC().Format(time.RFC3339), identity.HaltReason, deferred, ledger.HaltRemedy)
	return err
}

// sellingUntil returns the time against which paid orders with unsold seats are judged overdue. It is the time of the
// snapshot or, if sales are halted, the start of the halt, because no seat can be sold during a halt.
func (r *reconciler) sellingUntil(ctx context.Context) (time.Time, error) {
	identity, err := r.q.IdentityGet(ctx)
	if identity.HaltedAt.Valid {
		return identity.HaltedAt.Time, err
	}
	return r.at, err
}
