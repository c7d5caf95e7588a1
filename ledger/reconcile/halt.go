package reconcile

import (
	"context"
	"time"

	"ticketrush/ledger"
)

// haltChecks report the halt. A ledger that has lost commits is consistent in itself, so no other check finds the loss.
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

// sellingUntil returns the last time at which the pins of a paid order could become sales: the start of the halt, or
// the time of the snapshot.
func (r *reconciler) sellingUntil(ctx context.Context) (time.Time, error) {
	identity, err := r.q.IdentityGet(ctx)
	if identity.HaltedAt.Valid {
		return identity.HaltedAt.Time, err
	}
	return r.at, err
}
