package owner

import (
	"errors"
	"fmt"
	"time"
)

// Config configures a Core. Zero values select the defaults.
type Config struct {
	// Node is this node's ID. It is required, and should be stable across restarts so that the node can reclaim its
	// partitions immediately.
	Node string
	// SessionTTL is how long a session stays valid without renewal. A longer TTL tolerates longer ledger stalls but delays
	// failover after a crash. Default 3 s.
	SessionTTL time.Duration
	// RenewEvery is the interval between session renewals. Default SessionTTL/3.
	RenewEvery time.Duration
	// Guard is a safety margin: the node stops accepting operations this long before its session expires. A further 0.5%
	// of the TTL is subtracted for clock drift. Default SessionTTL/10.
	Guard time.Duration
	// Lanes is the number of flush connections. Partition p uses lane p % Lanes. Default 2.
	Lanes int
	// Linger is how long a batch waits for more operations. The default, 1 ns, batches only simultaneous ones: the next
	// batch fills anyway while one is in flight, and OS timers stretch short waits to 1-2 ms.
	Linger time.Duration
	// BatchMax is the maximum number of operations per batch. Default 128.
	BatchMax int
	// QueueMax is the maximum number of requests queued per partition during a handover or ledger outage. Default 256.
	QueueMax int
	// QueueTotal is the maximum number of queued and in-flight requests on the node. Default 8192.
	QueueTotal int
	// QueueWait is the request timeout. Default 2 s.
	QueueWait time.Duration
	// ClaimEvery is the initial retry interval for claiming a partition that another node owns. It backs off to ten times
	// this value. Default 100 ms.
	ClaimEvery time.Duration
	// BalanceAfter is how long the cluster membership must be stable before partitions with stock are rebalanced. Default
	// 10 s.
	BalanceAfter time.Duration
	// EmptyAfter is like BalanceAfter, but for empty partitions, whose handovers are not rate limited. Default 300 ms.
	EmptyAfter time.Duration
	// BalanceMax is the maximum number of concurrent rebalancing handovers of partitions with stock. Default 8.
	BalanceMax int
	// MoveCooldown is how long a newly claimed partition with stock is exempt from rebalancing. Default 60 s.
	MoveCooldown time.Duration
	// HotRate is the number of operations per second at which a partition counts as hot. Default 50.
	HotRate int
	// HotStay is how long after becoming hot a partition is exempt from rebalancing. Default 5 min.
	HotStay time.Duration
	// ChangedEvery is the interval between Changed effects. Default 200 ms.
	ChangedEvery time.Duration
}

const (
	movesPerSecond = 64  // cluster-wide rate limit for rebalancing partitions with stock
	loadChunk      = 256 // maximum partitions per Load
	releaseChunk   = 512 // maximum partitions per Release
	// releaseLives is a soft limit on the number of hold TTLs in one Release; a partition is never split across Releases.
	// The limit lets the next owners load the first partitions while later ones are still being released.
	releaseLives     = 4096
	housekeepEvery   = 50 * time.Millisecond
	expireMax        = 64  // maximum expiries per segment and sweep
	legsMax          = 256 // maximum legs checked per sweep
	holdQueueMax     = 16  // maximum commands queued per hold
	lanePendingMax   = 2048
	suspectsMax      = 1024
	resendFirst      = 20 * time.Millisecond
	resendMax        = 100 * time.Millisecond
	reloadBackoffMin = 200 * time.Millisecond
	reloadBackoffMax = 10 * time.Second
	retryMoving      = 20 * time.Millisecond
	retryUnavailable = 500 * time.Millisecond
)

func (c Config) withDefaults() (Config, error) {
	var problems []error
	if c.Node == "" {
		problems = append(problems, errors.New("the node id is empty"))
	}
	for _, d := range []struct {
		name string
		at   *time.Duration
		def  time.Duration
	}{
		{"session TTL", &c.SessionTTL, 3 * time.Second}, {"linger", &c.Linger, time.Nanosecond},
		{"queue wait", &c.QueueWait, 2 * time.Second}, {"claim interval", &c.ClaimEvery, 100 * time.Millisecond},
		{"balance delay", &c.BalanceAfter, 10 * time.Second}, {"empty delay", &c.EmptyAfter, 300 * time.Millisecond},
		{"move cooldown", &c.MoveCooldown, time.Minute}, {"hot partition delay", &c.HotStay, 5 * time.Minute},
		{"changed interval", &c.ChangedEvery, 200 * time.Millisecond},
	} {
		if *d.at < 0 {
			problems = append(problems, fmt.Errorf("the %s is negative: %v", d.name, *d.at))
		}
		if *d.at == 0 {
			*d.at = d.def
		}
	}
	for _, n := range []struct {
		name string
		at   *int
		def  int
	}{{"lanes", &c.Lanes, 2}, {"batch size", &c.BatchMax, 128}, {"queue size", &c.QueueMax, 256},
		{"total queue size", &c.QueueTotal, 8192}, {"balance moves", &c.BalanceMax, 8},
		{"operations per second of a hot partition", &c.HotRate, 50}} {
		if *n.at < 0 {
			problems = append(problems, fmt.Errorf("the number of %s is negative: %d", n.name, *n.at))
		}
		if *n.at == 0 {
			*n.at = n.def
		}
	}
	if c.RenewEvery <= 0 {
		c.RenewEvery = c.SessionTTL / 3
	}
	if c.Guard <= 0 {
		c.Guard = c.SessionTTL / 10
	}
	if c.RenewEvery+c.Guard >= c.SessionTTL {
		problems = append(problems, fmt.Errorf("a session of %v cannot be renewed every %v with a guard of %v",
			c.SessionTTL, c.RenewEvery, c.Guard))
	}
	return c, errors.Join(problems...)
}
