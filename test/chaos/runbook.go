package chaos

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// runRunbook recovers a halted ledger with the commands of docs/operate/high-availability.md, and returns the time at
// which the event was reopened. It restores (adopts) only half of the lost tickets before reopening, to test that the
// quarantine, which keeps the seats of lost sales off sale, prevents a resale of the other half.
func (d *deployment) runRunbook(ctx context.Context, rivals *rivals) (reopened time.Time, err error) {
	if err := d.commands(ctx, "restored --lost --why chaos --wait 90s", "recovery list"); err != nil {
		return reopened, err
	}
	lost, err := d.missingTickets(ctx, d.crowd.tickets.list())
	if err != nil {
		return reopened, err
	}
	d.outcome.Lost = len(lost)
	var halves [2][]receipt
	for i, t := range slices.DeleteFunc(lost, func(t receipt) bool { return !t.kept() }) {
		halves[i/2%2] = append(halves[i/2%2], t)
	}
	if err := d.adopt(ctx, halves[0]); err != nil {
		return reopened, err
	}
	if err := d.commands(ctx, "event open "+matineeSlug, "event open "+eventSlug); err != nil {
		return reopened, err
	}
	reopened = time.Now()
	if err := d.awaitSales(ctx, reopened); err != nil {
		return reopened, err
	}
	if err := rivals.awaitRound(ctx); err != nil {
		return reopened, fmt.Errorf("after the event was reopened: %w", err)
	}
	if err := d.adopt(ctx, halves[1]); err != nil {
		return reopened, err
	}
	// Every ticket that a buyer received has been adopted, so no buyer holds one for the remaining sold seats.
	if err := d.commands(ctx, "recovery release --all --sold", "recovery resume-refunds", "reconcile"); err != nil {
		return reopened, err
	}
	if err := rivals.awaitRound(ctx); err != nil {
		return reopened, fmt.Errorf("after the quarantine was released: %w", err)
	}
	return reopened, nil
}

// adopt restores lost tickets to the ledger with `stockd recovery adopt`.
func (d *deployment) adopt(ctx context.Context, tickets []receipt) error {
	if err := d.writeCodes("lost.txt", tickets); err != nil {
		return err
	}
	// The command also fails if it rejects a single ticket. checkTickets decides whether that was justified.
	out, err := d.command(ctx, "recovery", "adopt", "--tickets", "lost.txt")
	if err != nil && !strings.HasSuffix(out, " not adopted\n") {
		return fmt.Errorf("%w: %w\n%s", errViolated, err, out)
	}
	return nil
}

// commands runs stockd commands until one fails.
func (d *deployment) commands(ctx context.Context, lines ...string) error {
	for _, line := range lines {
		if out, err := d.command(ctx, strings.Fields(line)...); err != nil {
			return fmt.Errorf("%w: %w\n%s", errViolated, err, out)
		}
	}
	return nil
}
