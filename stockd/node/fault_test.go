//go:build fault

package node

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/testkit"
	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/stockd/stock"
)

// loadGenerator sends holds and releases through all nodes, and records the acknowledged holds.
type loadGenerator struct {
	g            *gang
	e            *Event
	acknowledged sync.Map // hold ID → segment, for holds that were acknowledged and not released
	done         atomic.Int64
	retries      atomic.Int64
	buyers       sync.WaitGroup
	stop         chan struct{}
}

func (c *loadGenerator) run(fans int) {
	c.stop = make(chan struct{})
	for i := range fans {
		c.buyers.Go(func() { c.runBuyer(i) })
	}
}

func (c *loadGenerator) runBuyer(i int) {
	for turn := 0; ; turn++ {
		select {
		case <-c.stop:
			return
		default:
		}
		m := c.g.nodes[(i+turn)%len(c.g.nodes)]
		cmd := newHold(c.e, stock.SegmentNo(1+(i*7+turn)%(len(c.e.Segments)-1)), 1)
		if !c.retry(m, cmd) {
			continue
		}
		c.acknowledged.Store(cmd.Hold, cmd.Segment)
		if turn%3 != 0 {
			c.acknowledged.Delete(cmd.Hold) // the hold's state is undefined until the release is acknowledged
			c.retry(m, releaseOf(cmd))
		}
	}
}

// retry resends a command with the same key until it gets a result, and reports whether it succeeded.
func (c *loadGenerator) retry(m *member, cmd stock.Command) bool {
	for {
		a, err := m.Do(context.Background(), cmd)
		var moving *ErrMoving
		switch {
		case err == nil:
			c.done.Add(1)
			return a.Code == stock.CodeOK || a.Code == stock.CodeReplay && a.Hold != nil
		case errors.Is(err, ErrStopped):
			return false
		case errors.As(err, &moving), errors.Is(err, ErrLedgerAway), errors.Is(err, ErrOverloaded):
			c.retries.Add(1)
		default:
			c.g.t.Errorf("unexpected non-retryable error: %v", err)
			return false
		}
		select {
		case <-c.stop:
			return false
		case <-time.After(20 * time.Millisecond):
		}
	}
}

func (c *loadGenerator) end() {
	close(c.stop)
	c.buyers.Wait()
}

// wantHoldsKept checks that every acknowledged hold still exists exactly once.
func (c *loadGenerator) wantHoldsKept(m *member) {
	c.g.t.Helper()
	seats := map[stock.SeatID]uuid.UUID{}
	n := 0
	c.acknowledged.Range(func(hold, _ any) bool {
		id := hold.(uuid.UUID)
		view, ok, err := m.Find(context.Background(), id)
		if err != nil || !ok || view.State != stock.Held {
			c.g.t.Errorf("acknowledged hold %v is lost: found %v, %v", id, ok, err)
			return true
		}
		for _, s := range view.Seats {
			if other, twice := seats[s.Seat]; twice {
				c.g.t.Errorf("seat %d is in holds %v and %v", s.Seat, other, id)
			}
			seats[s.Seat] = id
		}
		n++
		return true
	})
	c.g.t.Logf("%d commands completed, %d retries, %d acknowledged holds kept", c.done.Load(), c.retries.Load(), n)
}

func (c *loadGenerator) waitForProgress(t *testing.T, what string) {
	t.Helper()
	before := c.done.Load()
	testkit.Until(t, what, func() bool { return c.done.Load() > before+300 })
}

func TestHoldsSurvivePostgresRestart(t *testing.T) {
	t.Parallel()
	server := ledgertest.StartServer(t)
	g := newGang(t, server.DSN("postgres"), 3)
	c := &loadGenerator{g: g, e: g.putOnSale("restart", 10, 10, 20)}
	c.run(12)
	c.waitForProgress(t, "progress before the first fault")
	if err := server.Restart(t.Context()); err != nil { // an immediate shutdown aborts transactions in flight
		t.Fatal(err)
	}
	c.waitForProgress(t, "progress after a restart")
	if err := server.Kill(); err != nil {
		t.Fatal(err)
	}
	outage := time.NewTimer(sessionTTL + time.Second) // lets the sessions expire
	defer outage.Stop()
	<-outage.C
	if err := server.Resume(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.waitForProgress(t, "progress after the outage")
	c.end()
	g.settle(3)
	c.wantHoldsKept(g.nodes[1])
	g.reconcile()
}

func TestHoldsSurviveMembershipChanges(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 3)
	c := &loadGenerator{g: g, e: g.putOnSale("come-and-go", 10, 10, 20)}
	c.run(12)
	c.waitForProgress(t, "progress before the first fault")
	g.nodes[1].stop(t)
	c.waitForProgress(t, "progress after a stop")
	g.nodes[2].kill()
	c.waitForProgress(t, "progress after a kill")
	c.end()
	g.settle(1)
	c.wantHoldsKept(g.nodes[0])
	g.reconcile()
}
