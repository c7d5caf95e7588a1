package bots

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"ticketrush/stockd/demo"
)

// Options configures a run.
type Options struct {
	// Stockd and Caddy are the paths of the node's and the edge's binaries. Required.
	Stockd, Caddy string
	// Small uses fewer visitors, and skips adversaries that are slow or whose metric depends on the machine's speed.
	Small bool
	// Only lists the adversaries to run, by name. Default: all.
	Only []string
	// Out receives progress messages. Default: io.Discard.
	Out io.Writer
}

// bench holds the deployment under test and the results of a run.
type bench struct {
	options     Options
	dir         string // for temporary files
	demo        *demo.Demo
	edges       []string
	networks    atomic.Int32 // number of networks allocated so far
	useBaseline atomic.Bool  // nodes start with the baseline binary

	lock     sync.Mutex         // guards measured
	measured map[string]float64 // by room
}

func (b *bench) record(room string, value float64) {
	b.lock.Lock()
	defer b.lock.Unlock()
	b.measured[room] = value
}

// Run starts a deployment, runs the adversaries and returns one report line for each. An error means that the run could
// not continue; exceeded bounds appear only in the report. The working directory must be the module's root.
func Run(ctx context.Context, o Options) (r *Report, err error) {
	if o.Out == nil {
		o.Out = io.Discard
	}
	list, err := selectAdversaries(o.Only)
	if err != nil {
		return nil, err
	}
	if o.Small && len(o.Only) == 0 {
		list = slices.DeleteFunc(list, func(a adversary) bool { return a.timed || a.large })
	}
	b := &bench{options: o, measured: map[string]float64{}}
	if b.dir, err = os.MkdirTemp("", "ticketrush-bots-"); err != nil {
		return nil, err
	}
	defer func() {
		if b.demo != nil {
			err = errors.Join(err, b.demo.Stop())
		}
		err = errors.Join(err, os.RemoveAll(b.dir))
	}()
	if err := errors.Join(b.buildBaseline(list), b.deploy(ctx, list)); err != nil {
		return nil, err
	}
	if err := b.attackAll(ctx, list); err != nil {
		return b.report(list), err
	}
	err = b.attackBaseline(ctx, list)
	return b.report(list), err
}

// attackAll runs the adversaries in order, except that parallel and background ones run concurrently.
func (b *bench) attackAll(ctx context.Context, list []adversary) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	attack := func(a adversary) {
		fmt.Fprintf(b.options.Out, "· %s: %s\n", a.name, a.about)
		if err := b.attack(ctx, &a, a.currentVariants()); err != nil {
			cancel(err)
		}
	}
	var parallel sync.WaitGroup
	for _, a := range list {
		if a.parallel {
			parallel.Go(func() { attack(a) })
		}
	}
	for _, a := range list {
		switch {
		case a.parallel || ctx.Err() != nil:
		case a.background:
			parallel.Go(func() { attack(a) })
		default:
			attack(a)
		}
	}
	parallel.Wait()
	return context.Cause(ctx)
}

// attack runs an attack's variants concurrently, so that all see the same machine load. If a.sequential is set, it runs
// them one at a time.
func (b *bench) attack(ctx context.Context, a *adversary, variants []variant) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		select {
		case err := <-b.demo.Died():
			cancel(err)
		case <-ctx.Done():
		}
	}()
	var turn, lock sync.Mutex // lock guards errs
	var errs []error
	var all sync.WaitGroup
	for _, v := range variants {
		all.Go(func() {
			if a.sequential {
				turn.Lock()
				defer turn.Unlock()
			}
			room := a.name + suffixes[v]
			value, err := a.run(ctx, &scenario{bench: b, variant: v, room: room})
			b.record(room, value)
			lock.Lock()
			defer lock.Unlock()
			if err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", room, err))
			}
		})
	}
	all.Wait()
	if len(errs) > 0 {
		errs = append(errs, context.Cause(ctx))
	}
	return errors.Join(errs...)
}

// report compares the results with their bounds.
func (b *bench) report(list []adversary) *Report {
	r := &Report{}
	for _, a := range list {
		if _, measured := b.measured[a.name]; !measured {
			continue
		}
		reference := 1.0
		if a.relative {
			reference = b.measured[a.name+suffixes[control]]
		}
		l := Line{
			Name: a.name, About: a.about, Bound: a.bound.String(),
			Measured: b.measured[a.name] / reference, Open: b.measured[a.name+suffixes[unfiltered]] / reference,
		}
		if a.noAttack {
			l.Open = math.NaN()
		}
		l.Holds, l.Harms = a.bound.holds(l.Measured), a.noAttack || a.bound.none || !a.bound.holds(l.Open)
		r.Lines = append(r.Lines, l)
	}
	return r
}

// selectAdversaries returns the named adversaries, or all if names is empty.
func selectAdversaries(names []string) (chosen []adversary, err error) {
	all := adversaries()
	if len(names) == 0 {
		return all, nil
	}
	for _, name := range names {
		i := slices.IndexFunc(all, func(a adversary) bool { return a.name == name })
		if i < 0 {
			return nil, fmt.Errorf("unknown adversary %q; want one of: %s", name, strings.Join(Names(), ", "))
		}
		chosen = append(chosen, all[i])
	}
	return chosen, nil
}

// Names returns the names of all adversaries.
func Names() (list []string) {
	for _, a := range adversaries() {
		list = append(list, a.name)
	}
	return list
}
