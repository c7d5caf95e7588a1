package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"ticketrush/client/shop"
	"ticketrush/ledger"
	"ticketrush/ledger/reconcile"
)

// Options configures a run.
type Options struct {
	// Stockd and Caddy are the paths of the executables, and Caddyfile is the edge's configuration. If Caddy is empty,
	// package client takes the place of the edge.
	Stockd, Caddy, Caddyfile string
	// Before is the path of the previous version's stockd, for the "upgrade" fault.
	Before string
	// Patroni enables the faults that need patroni and etcd in PATH.
	Patroni bool
	// Faults lists the names of the faults to inject. Default: all.
	Faults []string
	// Repeat is the minimum number of repetitions of each fault that loses no commits. Default: 5.
	Repeat int
	// Seconds is the minimum duration of the load. The faults repeat until it has elapsed. Default: 60.
	Seconds int
	// Enough, if set, keeps the load running after the last fault until it returns true for a deployment's counts. With
	// it, the amount of activity that is checked does not depend on the machine's speed.
	Enough func(*Report) bool
	// Buyers is the number of clients. Default: 96.
	Buyers int
	// Rate limits the operations per second. Gentle is a lower rate for faults whose availability gaps are short, because
	// queueing on a saturated machine would hide such gaps. Defaults: 4,000 and 400.
	Rate, Gentle int
	// OpsMax limits the operations per deployment, and thus the history's memory use. Default: 3,000,000.
	OpsMax int64
	// Logs is the directory that receives the logs of the nodes, the edge and Postgres. By default they are discarded.
	Logs string
	// Out receives progress messages. By default they are discarded.
	Out io.Writer
}

func (o Options) withDefaults() Options {
	o.Repeat = cmp.Or(o.Repeat, 5)
	o.Seconds = cmp.Or(o.Seconds, 60)
	o.Buyers = cmp.Or(o.Buyers, 96)
	o.Rate = cmp.Or(o.Rate, 4000)
	o.Gentle = cmp.Or(o.Gentle, 400)
	o.OpsMax = cmp.Or(o.OpsMax, 3_000_000)
	if o.Out == nil {
		o.Out = io.Discard
	}
	return o
}

// selectFaults returns the named faults, or all faults if names is empty.
func selectFaults(names []string) ([]Fault, error) {
	all := Faults()
	if len(names) == 0 {
		return all, nil
	}
	var chosen []Fault
	for _, name := range names {
		i := slices.IndexFunc(all, func(f Fault) bool { return f.Name == name })
		if i < 0 {
			var known []string
			for _, f := range all {
				known = append(known, f.Name)
			}
			return nil, fmt.Errorf("unknown fault %q; valid faults are: %s", name, strings.Join(known, ", "))
		}
		chosen = append(chosen, all[i])
	}
	return chosen, nil
}

// Run injects the selected faults and returns the report. An error means that the harness itself failed; violated
// guarantees are listed in the report.
func Run(ctx context.Context, o Options) (*Report, error) {
	o = o.withDefaults()
	faults, err := selectFaults(o.Faults)
	if err != nil {
		return nil, err
	}
	r := &Report{Machine: machine(), Started: time.Now()}
	for needs := range needCount {
		group := slices.DeleteFunc(slices.Clone(faults), func(f Fault) bool { return f.needs != needs })
		if len(group) == 0 {
			continue
		}
		share := time.Duration(o.Seconds) * time.Second * time.Duration(len(group)) / time.Duration(len(faults))
		if err := runGroup(ctx, o, r, group, share); err != nil {
			return r, err
		}
	}
	return r, nil
}

// runGroup starts a deployment for faults with the same requirement, repeats them for at least the given time, and
// verifies the guarantees. A fault that loses commits runs once, because its recovery ends the deployment.
func runGroup(ctx context.Context, o Options, r *Report, group []Fault, least time.Duration) (err error) {
	d, err := start(ctx, o, group[0].needs)
	if errors.Is(err, errUnsupported) {
		for _, f := range group {
			r.Lines = append(r.Lines, Line{Fault: f.Name, About: f.About, Skipped: err.Error()})
		}
		return nil
	}
	if err != nil {
		return err
	}
	defer func() {
		if o.Logs != "" {
			dir := filepath.Join(o.Logs, group[0].Name)
			err = errors.Join(err, d.writeFile("commands.log", d.transcript.String()),
				os.CopyFS(dir, os.DirFS(d.demo.Ready().Logs)), os.CopyFS(dir, os.DirFS(d.dir)))
		}
		err = errors.Join(err, d.close())
	}()
	begin := time.Now()
	for ; d.round == 0 || !d.needs.lossy() && (d.round < o.Repeat || time.Since(begin) < least); d.round++ {
		for i, f := range group {
			if d.round == 0 && i == len(group)/2 && !d.needs.lossy() {
				f = d.withCancellation(f)
			}
			sample, err := d.runFault(ctx, o.Out, f)
			if err != nil && !d.needs.lossy() && ctx.Err() == nil {
				err = errors.Join(d.checkNotHalted(ctx), err) // a halt is the likely cause
			}
			if errors.Is(err, errViolated) {
				r.Wrong = append(r.Wrong, fmt.Sprintf("%s: %v", f.Name, err))
				r.Load += time.Since(begin)
				d.abort(ctx, r)
				return nil
			}
			if err != nil {
				return fmt.Errorf("%s: %w", f.Name, err)
			}
			r.record(f, sample)
		}
	}
	if err := d.awaitActivity(ctx, o.Enough); err != nil {
		return err
	}
	r.Load += time.Since(begin)
	if d.needs.lossy() {
		return d.verifyRecovery(ctx, r)
	}
	return d.verify(ctx, o.Out, r)
}

// awaitActivity waits until enough accepts the deployment's counts so far. enough may be nil.
func (d *deployment) awaitActivity(ctx context.Context, enough func(*Report) bool) error {
	if enough == nil {
		return nil
	}
	return await(ctx, "enough activity", func(context.Context) error {
		var r Report
		r.add(d)
		if d.rooms != nil {
			d.rooms.count(&r)
		}
		if !enough(&r) {
			return fmt.Errorf("%d operations on %d seats; rooms %+v; refunds %+v", r.Checked, r.Seats, r.Rooms, r.Refunds)
		}
		return nil
	})
}

// errViolated is wrapped by violations after which a deployment cannot continue.
var errViolated = errors.New("guarantee violated")

// abort stops the simulated buyers after a violation that ends the run early (errViolated). It still checks their
// tickets, so that the report shows whether a seat was sold twice.
func (d *deployment) abort(ctx context.Context, r *Report) {
	r.add(d) // first, because aborting the crowd fails its calls
	d.stopCrowd()
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second) // the nodes may be unavailable
	defer cancel()
	if err := d.checkTickets(ctx, r); err != nil {
		r.Wrong = append(r.Wrong, "the tickets could not be checked: "+err.Error())
	}
}

// verify stops the crowd, waits for background work, and checks all guarantees.
func (d *deployment) verify(ctx context.Context, out io.Writer, r *Report) error {
	fmt.Fprintln(out, "· waiting for purchases in progress")
	if d.rooms != nil {
		d.rooms.finish(ctx, r)
	}
	if err := d.settle(); err != nil {
		r.Wrong = append(r.Wrong, err.Error())
	}
	db, err := ledger.Open(ctx, d.dsn(), ledger.Options{})
	if err != nil {
		return err
	}
	defer db.Close()
	fmt.Fprintln(out, "· waiting for refunds and seat releases")
	if err := d.awaitIdle(ctx, db, r); err != nil {
		return err
	}
	d.verifyMatinee(ctx, r)
	if d.organiser != nil {
		d.organiser.verify(ctx, r)
	}
	d.crowd.flushReturns()
	fmt.Fprintln(out, "· reading the ledger")
	if err := d.readFinalSeats(ctx, db, r); err != nil {
		return err
	}
	if err := reconcileLedger(ctx, db, r); err != nil {
		return err
	}
	if err := d.checkNotHalted(ctx); err != nil {
		r.Wrong = append(r.Wrong, err.Error())
	}
	fmt.Fprintln(out, "· scanning every ticket that a buyer received")
	if err := d.checkTickets(ctx, r); err != nil {
		return err
	}
	fmt.Fprintf(out, "· checking %d operations on %d seats\n", d.history.operations(), d.history.seatsTouched())
	if err := d.history.check(); err != nil {
		r.Wrong = append(r.Wrong, "porcupine: "+err.Error())
	}
	r.add(d)
	return nil
}

// reconcileLedger runs reconciliation and adds the discrepancies to the report. It also reports a failure if the
// accounts are empty, because empty accounts would pass trivially.
func reconcileLedger(ctx context.Context, db *ledger.DB, r *Report) error {
	report, err := reconcile.Run(ctx, db, reconcile.Options{})
	if err != nil {
		return err
	}
	rows := map[string]int64{}
	for _, c := range report.Checks {
		r.Checks++
		rows[c.Name] = c.Rows
		for _, b := range c.Breaks {
			r.Wrong = append(r.Wrong, fmt.Sprintf("reconcile, %s: %s: %s", c.Name, b.Row, b.Text))
		}
	}
	for _, note := range report.Notes {
		r.Wrong = append(r.Wrong, "reconcile: "+note)
	}
	if rows["trial balance"] == 0 || rows["clearing"] == 0 {
		r.Wrong = append(r.Wrong, fmt.Sprintf("nothing was sold: reconcile has seen %d accounts and %d clearing accounts",
			rows["trial balance"], rows["clearing"]))
	}
	r.Accounts += rows["trial balance"]
	r.Clearing += rows["clearing"]
	return nil
}

// quietMax limits how long background work may continue after the crowd has stopped.
const quietMax = 2 * time.Minute

// awaitIdle waits until the outbox, late payments and mass refunds have no pending work.
func (d *deployment) awaitIdle(ctx context.Context, db *ledger.DB, r *Report) error {
	d.crowd.matinee.called.Wait()
	for begin := time.Now(); ; {
		calls, err := db.OutboxCount(ctx)
		if err != nil {
			return err
		}
		late, err := db.LateOpen(ctx, time.Now().Add(time.Hour), 1)
		if err != nil {
			return err
		}
		mass, err := db.MassRefundsOpen(ctx)
		if err != nil {
			return err
		}
		if calls.Dead > 0 || time.Since(begin) > quietMax {
			r.Wrong = append(r.Wrong, fmt.Sprintf("%d outbox jobs are dead and %d pending after %v; orders paid "+
				"late: %v; open mass refunds: %v",
				calls.Dead, calls.Waiting, time.Since(begin), late, mass))
			return nil
		}
		if calls.Waiting == 0 && len(late) == 0 && len(mass) == 0 {
			return nil
		}
		if err := shop.Sleep(ctx, 250*time.Millisecond); err != nil {
			return err
		}
	}
}
