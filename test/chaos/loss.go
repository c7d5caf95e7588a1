package chaos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"ticketrush/client/shop"
	"ticketrush/internal/pgtest"
	"ticketrush/ledger"
)

// lossFaults returns the faults that make the ledger lose acknowledged sales.
func lossFaults() []Fault {
	return []Fault{
		{Name: "standby-lag", About: "the primary killed, a lagging asynchronous standby promoted; halt and recovery",
			bound: boundFailover, needs: needLagging, run: promoteLaggingStandby},
		{Name: "two-primaries", About: "a standby promoted beside its primary, one node moved to it; halt and recovery",
			bound: boundFailover, needs: needTwoPrimaries, run: splitPrimaries},
		{Name: "snapshot", About: "the primary restored from an earlier disk snapshot; halt and recovery",
			bound: boundFailover, needs: needSnapshot, run: restoreSnapshot},
	}
}

// loss describes how a fault loses commits.
type loss struct {
	diverge func() error // commits after this call will be lost
	reveal  func() error // routes nodes to the ledger without those commits, which becomes d.servers.primary
	fence   func() error // the operator's step before the recovery; may be nil
}

func promoteLaggingStandby(ctx context.Context, d *deployment) (time.Duration, error) {
	s := d.servers
	return d.loseSales(ctx, loss{
		diverge: func() error { return errors.Join(s.standby.CatchUp(ctx, s.primary), s.standby.StopReplication(ctx)) },
		reveal: func() error {
			err := errors.Join(s.primary.Crash(), s.promote(ctx))
			s.name.route(s.primary.Addr())
			return err
		},
	})
}

func splitPrimaries(ctx context.Context, d *deployment) (time.Duration, error) {
	s := d.servers
	return d.loseSales(ctx, loss{
		diverge: func() error { return errors.Join(s.standby.CatchUp(ctx, s.primary), s.promote(ctx)) },
		reveal: func() error {
			s.dsns[victim] = pgtest.DSN(database, s.primary.Addr())
			if err := d.demo.StopNode(victim); err != nil {
				return err
			}
			return d.demo.StartNode(victim)
		},
		fence: func() error {
			s.name.route(s.primary.Addr())
			return s.spare.Crash()
		},
	})
}

func restoreSnapshot(ctx context.Context, d *deployment) (time.Duration, error) {
	server := d.servers.primary
	var snapshot pgtest.Snapshot
	return d.loseSales(ctx, loss{
		diverge: func() (err error) {
			snapshot, err = server.Snapshot(ctx)
			return err
		},
		reveal: func() error { return server.Restore(ctx, snapshot) },
	})
}

const (
	// targetSeats is the size of each of two groups of seats whose sale is lost. In one group the hold survives; in the
	// other it is lost too.
	targetSeats = 6
	// lossWindow is how long buyers keep buying on the old primary after the target seats are sold.
	lossWindow = 3 * time.Second
)

// loseSales makes the ledger lose some sales, waits for sales to halt, and runs the recovery runbook. Competing buyers
// try to buy the lost seats throughout.
func (d *deployment) loseSales(ctx context.Context, l loss) (time.Duration, error) {
	entrants, err := d.sellSurvivors(ctx)
	if err != nil {
		return 0, err
	}
	targets, err := d.sellTargets(ctx, l.diverge)
	if err != nil {
		return 0, err
	}
	for _, t := range targets {
		entrants = append(entrants, t.seat())
	}
	if err := d.admit(ctx, entrants); err != nil { // these check-ins will be lost
		return 0, err
	}
	rivals := d.startRivals(ctx, targets)
	defer rivals.stop()
	begin := time.Now()
	if err := l.reveal(); err != nil {
		return 0, err
	}
	revealed := time.Now()
	if err := errors.Join(d.admit(ctx, entrants), d.confirmLoss(ctx, targets)); err != nil {
		return 0, err
	}
	if err := d.awaitHalt(ctx, rivals); err != nil {
		return 0, err
	}
	d.outcome.Halted = time.Since(revealed)
	if err := rivals.awaitRound(ctx); err != nil {
		return 0, fmt.Errorf("during the halt: %w", err)
	}
	if l.fence != nil {
		if err := l.fence(); err != nil {
			return 0, err
		}
	}
	reopened, err := d.runRunbook(ctx, rivals)
	return reopened.Sub(begin), err
}

// sellSurvivors sells one seat per node before the loss, so that these tickets survive it.
func (d *deployment) sellSurvivors(ctx context.Context) (seats []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, outageMax)
	defer cancel()
	for node := range nodes {
		h, ok := d.buyerAt(node).holdSpare(ctx)
		if ok {
			_, ok = d.buyerAt(node).buy(ctx, h)
		}
		if !ok {
			return nil, errors.New("could not buy a seat before the loss")
		}
		seats = append(seats, target{hold: h}.seat())
	}
	return seats, nil
}

// sellTargets sells the seats whose sales the ledger is about to lose. It holds half of them, calls diverge, holds the
// rest, and then buys them all. Commits made after diverge will be lost, so only the first half of the holds survive.
func (d *deployment) sellTargets(ctx context.Context, diverge func() error) ([]target, error) {
	ctx, cancel := context.WithTimeout(ctx, outageMax)
	defer cancel()
	targets := make([]target, 2*targetSeats)
	for i := range targets {
		if i == targetSeats {
			if err := diverge(); err != nil {
				return nil, err
			}
		}
		h, ok := d.buyerAt(i % nodes).holdSpare(ctx)
		if !ok {
			return nil, errors.New("could not hold a seat before the loss")
		}
		targets[i] = target{hold: h, holdSurvives: i < targetSeats}
	}
	errs := make([]error, len(targets))
	var buying sync.WaitGroup
	for i, t := range targets {
		buying.Go(func() {
			if _, ok := d.buyerAt(i%nodes).buy(ctx, t.hold); !ok {
				errs[i] = fmt.Errorf("could not buy seat %s before the loss", t.seat())
			}
		})
	}
	buying.Wait()
	return targets, errors.Join(append(errs, shop.Sleep(ctx, lossWindow))...)
}

// confirmLoss checks that the fault lost the intended holds and sales, and lets the crowd pick the lost seats again.
func (d *deployment) confirmLoss(ctx context.Context, targets []target) error {
	lost, err := d.missingTickets(ctx, d.crowd.tickets.list())
	if err != nil {
		return err
	}
	seats := seatsOf(lost)
	for _, t := range targets {
		var survived bool
		if err := d.query(ctx, &survived, "SELECT EXISTS (SELECT FROM ledger.seat_movements WHERE hold = $1)",
			t.hold.uuid); err != nil {
			return err
		}
		if saleLost := slices.Contains(seats, t.seat()); !saleLost || survived != t.holdSurvives {
			return fmt.Errorf("the fault missed seat %s: sale lost %t, want true; hold survived %t, want %t", t.seat(),
				saleLost, survived, t.holdSurvives)
		}
	}
	d.crowd.markSold(seats, false)
	return nil
}

// awaitHalt waits until the ledger is halted and one of the competing buyers has received a ledger-halted error.
func (d *deployment) awaitHalt(ctx context.Context, rivals *rivals) error {
	for begin := time.Now(); ; {
		reason, err := d.haltReason(ctx)
		notified := rivals.halted.Load()
		switch {
		case err != nil, reason.Valid && notified:
			return err
		case rivals.err() != nil:
			return fmt.Errorf("before a halt: %w", rivals.awaitRound(ctx))
		case time.Since(begin) > resumeMax:
			return fmt.Errorf("%w: no halt %v after the loss (in the ledger: %t; 503 %s: %t)", errViolated, resumeMax,
				reason.Valid, haltedProblem, notified)
		}
		if err := shop.Sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
}

// verifyRecovery checks the tickets and the accounts after a loss. It aborts the crowd, because some buyers are waiting
// for payments and refunds that the sandbox bank lost together with the ledger.
func (d *deployment) verifyRecovery(ctx context.Context, r *Report) error {
	d.stopCrowd()
	r.add(d)
	if reason, err := d.haltReason(ctx); err != nil {
		return err
	} else if reason.Valid {
		r.Wrong = append(r.Wrong, "sales halted again after the recovery: "+reason.String)
	}
	db, err := ledger.Open(ctx, d.dsn(), ledger.Options{})
	if err != nil {
		return err
	}
	defer db.Close()
	return errors.Join(reconcileLedger(ctx, db, r), d.checkTickets(ctx, r))
}
