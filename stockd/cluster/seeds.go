package cluster

import (
	"errors"
	"slices"
	"sync/atomic"
	"time"
)

// seedState tracks the attempts to join the seeds.
type seedState struct {
	unanswered atomic.Pointer[[]string] // the seeds that failed at the last attempt; nil before the first
	retry      chan struct{}            // requests an early attempt; capacity 1
	warned     bool                     // whether the current isolation was logged; used only by rejoin
}

// UnansweredSeeds returns the entries of Config.Join that failed at the last attempt and have not joined since.
func (c *Cluster) UnansweredSeeds() []string {
	failed := c.seeds.unanswered.Load()
	if failed == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(*failed), c.isMember)
}

// Isolated reports whether this node is the only member although it has seeds other than itself.
func (c *Cluster) Isolated() bool { return len(c.Members()) <= 1 && len(c.UnansweredSeeds()) > 0 }

func (c *Cluster) isMember(seed string) bool {
	return slices.ContainsFunc(c.Members(), func(m Member) bool { return m.Gossip == seed })
}

// retrySeeds requests an early attempt after a membership change, because a new member may be a seed that is listed by
// its host name.
func (c *Cluster) retrySeeds() {
	if len(c.Members()) > 1 && len(c.UnansweredSeeds()) > 0 {
		select {
		case c.seeds.retry <- struct{}{}:
		default:
		}
	}
}

// rejoinLoop periodically joins missing seeds, because memberlist does not heal a long network partition by itself.
func (c *Cluster) rejoinLoop() {
	tick := time.NewTicker(c.cfg.RejoinEvery)
	defer tick.Stop()
	for {
		select {
		case <-c.stop:
			return
		case <-tick.C:
		case <-c.seeds.retry:
		}
		c.rejoin()
	}
}

// rejoin contacts each seed that is not a member. It logs the failures when they change.
func (c *Cluster) rejoin() {
	var failed []string
	var errs []error
	for _, seed := range c.cfg.Join {
		select {
		case <-c.stop: // an unreachable seed takes seconds to fail, and Close waits for this loop
			return
		default:
		}
		if seed == c.cfg.Bind || c.isMember(seed) {
			continue
		}
		if n, err := c.list.Join([]string{seed}); n == 0 {
			failed, errs = append(failed, seed), append(errs, err)
		}
	}
	before := c.seeds.unanswered.Swap(&failed)
	isolated := len(failed) > 0 && c.list.NumMembers() <= 1
	switch {
	case isolated && !c.seeds.warned:
		c.cfg.Log.Warn("no gossip seed answers; retrying. Unless this is the first node, set join (STOCKD_JOIN) to the "+
			"other nodes' gossip_addr, and use the same gossip key and cluster name on all nodes",
			"seeds", failed, "error", errors.Join(errs...))
	case len(failed) > 0 && (before == nil || !slices.Equal(*before, failed)):
		c.cfg.Log.Info("some gossip seeds do not answer; retrying", "seeds", failed, "error", errors.Join(errs...))
	}
	c.seeds.warned = isolated
}
