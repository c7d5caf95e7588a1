package chaos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"ticketrush/internal/pgtest"
	"ticketrush/stockd/demo"
)

// patroniFaults returns the faults in which Patroni promotes a standby and chooses the synchronous one.
func patroniFaults() []Fault {
	return []Fault{
		{Name: "patroni-kill", About: "Patroni's leader killed together with its Postgres",
			bound: boundFailover, nodes: true, needs: needPatroni, run: killLeader},
		{Name: "patroni-switchover", About: "a switchover through Patroni's API",
			bound: boundFailover, nodes: true, needs: needPatroni, run: switchLeader},
		{Name: "patroni-restart", About: "the leader's Postgres stopped; Patroni restarts it on a new timeline",
			bound: boundFailover, nodes: true, needs: needPatroni, run: restartLeader},
	}
}

func (d *deployment) preparePatroni(ctx context.Context, o *demo.Options) (err error) {
	if d.patroni, err = pgtest.StartPatroni(ctx, d.dir); err != nil {
		return err
	}
	o.Ledger = pgtest.DSN(database, d.patroni.Addrs()...) + readWrite
	return nil
}

func killLeader(ctx context.Context, d *deployment) (time.Duration, error) {
	before, err := d.patroni.AwaitHealthy(ctx)
	if err != nil {
		return 0, err
	}
	begin := time.Now()
	if err := before.Leader.Crash(); err != nil {
		return 0, err
	}
	took, err := d.awaitLeader(ctx, begin, slices.DeleteFunc(d.patroni.Addrs(),
		func(addr string) bool { return addr == before.Leader.Addr() })...)
	if err != nil {
		return 0, err
	}
	if err := before.Leader.Start(); err != nil {
		return 0, err
	}
	return took, d.awaitNewTimeline(ctx, before)
}

func switchLeader(ctx context.Context, d *deployment) (time.Duration, error) {
	before, err := d.patroni.AwaitHealthy(ctx)
	if err != nil {
		return 0, err
	}
	begin, switched := time.Now(), make(chan error, 1)
	go func() { switched <- before.Leader.SwitchOver(ctx, before.Standby) }()
	took, err := d.awaitLeader(ctx, begin, before.Standby.Addr())
	if err := errors.Join(err, <-switched); err != nil {
		return 0, err
	}
	return took, d.awaitNewTimeline(ctx, before)
}

func restartLeader(ctx context.Context, d *deployment) (time.Duration, error) {
	before, err := d.patroni.AwaitHealthy(ctx)
	if err != nil {
		return 0, err
	}
	begin := time.Now()
	if err := before.Leader.StopPostgres(ctx); err != nil {
		return 0, err
	}
	took, err := d.awaitLeader(ctx, begin, d.patroni.Addrs()...)
	if err != nil {
		return 0, err
	}
	return took, d.awaitNewTimeline(ctx, before)
}

// awaitLeader waits until one of the servers accepts commits, and then until sales resume. It returns the time between
// the given start and the first commit.
func (d *deployment) awaitLeader(ctx context.Context, begin time.Time, addrs ...string) (time.Duration, error) {
	if err := pgtest.AwaitCommit(ctx, addrs...); err != nil {
		return 0, err
	}
	took := time.Since(begin)
	return took, d.awaitSales(ctx, time.Now())
}

// awaitNewTimeline waits until all Patroni members have rejoined, and checks that the fault has changed the Postgres
// timeline.
func (d *deployment) awaitNewTimeline(ctx context.Context, before pgtest.Topology) error {
	after, err := d.patroni.AwaitHealthy(ctx)
	if err == nil && after.Timeline <= before.Timeline {
		return fmt.Errorf("the timeline is still %d", after.Timeline)
	}
	return err
}
