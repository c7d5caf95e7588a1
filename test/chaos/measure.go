package chaos

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"ticketrush/client"
	"ticketrush/client/shop"
)

const (
	// paceDelay lets the load adapt to a new rate before it is measured.
	paceDelay = 250 * time.Millisecond
	// calmDuration is how long gaps and throughput are measured before each fault, for comparison.
	calmDuration = time.Second
	// tailDuration is how long the measurement continues once the cluster is balanced again, so that each segment
	// receives requests after the fault.
	tailDuration = 500 * time.Millisecond
)

// measured holds the longest availability gaps seen by calls through the edge and by calls directly to the nodes.
type measured struct{ edge, nodes gap }

// reset starts a new measurement of availability gaps.
func (d *deployment) reset() {
	now := time.Now()
	d.frozen = nil
	d.edge.reset(now)
	d.nodes.reset(now)
}

// freeze ends the measurement of availability gaps.
func (d *deployment) freeze() {
	now := time.Now()
	d.frozen = &measured{edge: d.edge.longest(now), nodes: d.nodes.longest(now)}
}

// finishMeasurement waits until the cluster has recovered without the absent nodes, and then ends the measurement. It
// does nothing if the measurement has already ended.
func (d *deployment) finishMeasurement(ctx context.Context, absent ...int) error {
	if d.frozen != nil {
		return nil
	}
	if err := d.awaitBalance(ctx, absent...); err != nil {
		return err
	}
	balanced := time.Now()
	if err := shop.Sleep(ctx, tailDuration); err != nil {
		return err
	}
	err := await(ctx, "the end of the outage", func(context.Context) error {
		if d.edge.openSince(balanced) || d.nodes.openSince(balanced) {
			return errors.New("a segment still has requests in flight, and none has succeeded")
		}
		return nil
	})
	d.freeze()
	return err
}

// runFault measures the calm gap, injects a fault once, and returns its measurements.
func (d *deployment) runFault(ctx context.Context, out io.Writer, f Fault) (s Sample, err error) {
	d.pace.set(d.rates[f.gentle])
	if f.prepare != nil {
		if err := f.prepare(ctx, d); err != nil {
			return s, err
		}
	}
	if err := errors.Join(d.awaitBalance(ctx), shop.Sleep(ctx, paceDelay)); err != nil {
		return s, err
	}
	d.reset()
	ops, since := d.crowd.ops.Load(), time.Now()
	if err := shop.Sleep(ctx, calmDuration); err != nil {
		return s, err
	}
	d.freeze()
	s.Rate = float64(d.crowd.ops.Load()-ops) / time.Since(since).Seconds()
	s.Calm = max(d.frozen.edge.length, d.frozen.nodes.length)
	fmt.Fprintf(out, "· %s %s, repetition %d: %s (%.0f operations/s before it)\n",
		time.Now().UTC().Format("15:04:05.000"), f.Name, d.round+1, f.About, s.Rate)
	d.reset()
	errorsBefore := d.tally.count("errors")
	d.outcome = Failover{}
	s.Took, err = f.run(ctx, d)
	if err == nil && !d.needs.lossy() {
		err = d.checkNotHalted(ctx)
	}
	if err == nil {
		err = d.finishMeasurement(ctx)
	}
	if err != nil {
		return s, err
	}
	s.Edge, s.Nodes = d.frozen.edge.length, d.frozen.nodes.length
	if d.admissions != nil {
		s.LetIn, s.Closed = d.admissions.admitted, d.admissions.longest
		fmt.Fprintf(out, "  %d visitors admitted at the edge, none for %s\n", s.LetIn, millis(s.Closed))
		d.admissions = nil
	}
	if s.Failover = d.outcome; s.Failover != (Failover{}) {
		fmt.Fprintf(out, "  %v\n", s.Failover)
	}
	fmt.Fprintf(out, "  gap %v at the edge, %v at a node; unavoidable %s; calm %s; %d errors\n", d.frozen.edge,
		d.frozen.nodes, millis(s.Took), millis(s.Calm), d.tally.count("errors")-errorsBefore)
	select {
	case err := <-d.demo.Died():
		return s, err
	default:
		return s, nil
	}
}

// awaitBalance waits until all nodes except the absent ones are ready, see each other and serve their share of the
// partitions. Readiness alone is not enough: after a pause, a ready node may own nothing that a fault could interrupt.
func (d *deployment) awaitBalance(ctx context.Context, absent ...int) error {
	config, err := d.demo.Client()
	if err != nil {
		return err
	}
	api, c := d.demo.Ready().API, shop.New(shop.Options{Timeout: 5 * time.Second, Retry: shop.Once})
	check := func(ctx context.Context, node int) error {
		var s struct {
			Members                 []string
			Wanted, Serving, Moving int
		}
		if _, _, err := c.Do(ctx, shop.Call{Method: http.MethodGet, Path: api[node] + "/readyz"}); err != nil {
			return err
		}
		_, _, err := c.Do(ctx, shop.Call{Method: http.MethodGet, Into: &s,
			Path:   "http://" + config.Seeds[node] + "/internal/v1/status",
			Header: map[string]string{client.KeyHeader: config.InternalKey}})
		if err == nil && (len(s.Members) != nodes-len(absent) || s.Serving != s.Wanted || s.Moving > 0) {
			return fmt.Errorf("its partitions are not balanced: %+v", s)
		}
		return err
	}
	return await(ctx, "a balanced cluster", func(ctx context.Context) error {
		for node := range nodes {
			if slices.Contains(absent, node) {
				continue
			}
			if err := check(ctx, node); err != nil {
				return fmt.Errorf("node %d: %w", node+1, err)
			}
		}
		return nil
	})
}

// awaitMax is a guard against hangs, not a bound under test.
const awaitMax = 2 * time.Minute

// await calls check until it returns nil, for at most awaitMax.
func await(ctx context.Context, what string, check func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, awaitMax)
	defer cancel()
	for {
		err := check(ctx)
		if err == nil {
			return nil
		}
		if ended := shop.Sleep(ctx, 100*time.Millisecond); ended != nil {
			return fmt.Errorf("wait for %s: %w: %w", what, ended, err)
		}
	}
}
