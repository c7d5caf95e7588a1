package chaos

import (
	"context"
	"errors"
	"slices"
	"syscall"
	"time"

	"ticketrush/client/shop"
)

// requirement is the infrastructure that a fault needs. Faults with the same requirement share a deployment.
type requirement int

const (
	needNothing requirement = iota
	needEdge
	needProxies
	needNamespaces
	needSmallDisk
	needBefore
	needSynchronous // a primary with a synchronous standby, and a third server
	needMovable     // a server behind a simulated DNS name
	needPatroni
	// Each of the remaining faults loses commits, and has a deployment of its own.
	needLagging
	needTwoPrimaries
	needSnapshot
	needCount
)

// lossy reports whether the ledger loses acknowledged commits.
func (n requirement) lossy() bool { return n >= needLagging }

// failsOver reports whether the deployment starts its own Postgres servers.
func (n requirement) failsOver() bool { return n >= needSynchronous }

// errUnsupported is wrapped by errors that explain why a fault is skipped on this machine.
var errUnsupported = errors.New("not supported on this machine")

// Fault is a failure or operational change that is injected into a deployment.
type Fault struct {
	Name  string
	About string
	// bound is the longest allowed outage at the edge; see Line.Outage. If the nodes field is set, the bound also applies
	// to clients that call the nodes directly; otherwise their gap depends on their own timeout. target is a stricter goal
	// that is only reported.
	bound, target time.Duration
	nodes         bool
	// gentle selects the lower load of Options.Gentle.
	gentle bool
	needs  requirement
	// prepare, if set, runs before each repetition and is not measured.
	prepare func(ctx context.Context, d *deployment) error
	// run injects the fault and reverts it. It returns the unavoidable part of the gap, such as the downtime of Postgres.
	run func(ctx context.Context, d *deployment) (took time.Duration, err error)
}

// The longest allowed outage, by kind of fault: a planned change, a quick restart, a takeover of a node's partitions, a
// Postgres outage and a Postgres failover. After a restart or a Postgres outage, every backend is cold, and the
// recovery is limited by CPU time; docs/internals/measured.md has its phases.
const (
	boundPlanned  = 300 * time.Millisecond
	boundRestart  = 2 * time.Second
	boundTakeOver = 3800 * time.Millisecond
	boundLedger   = 2 * time.Second
	boundFailover = 10 * time.Second
)

// targetPlanned is the design goal for the outage of a planned change.
const targetPlanned = 150 * time.Millisecond

// takeOverWait is how long a node stays down. It is long enough to force a takeover of its partitions.
const takeOverWait = 5 * time.Second

// Faults returns all faults.
func Faults() []Fault {
	return slices.Concat(nodeFaults(), failoverFaults(), patroniFaults(), lossFaults())
}

// nodeFaults returns the faults of a deployment with a single Postgres server.
func nodeFaults() []Fault {
	return []Fault{
		{Name: "kill", About: "kill -9 of a node; it stays away for 5 s", bound: boundTakeOver, run: kill},
		{Name: "restart", About: "kill -9 of a node and restart in place at once", bound: boundRestart, nodes: true,
			gentle: true, run: restart},
		planned(Fault{Name: "handoff", About: "SIGTERM of a node", run: handoff}),
		planned(Fault{Name: "join", About: "a node comes, and takes its share", run: join}),
		planned(Fault{Name: "rolling", About: "restart of all nodes, one after the other", run: rolling}),
		planned(Fault{Name: "keys", About: "new keys at nodes and edge, one after the other", needs: needEdge,
			run: changeKeys}),
		{Name: "pause", About: "SIGSTOP of a node for 5 s, longer than its session, then SIGCONT",
			bound: boundTakeOver, run: pause},
		{Name: "pg-restart", About: "immediate restart of Postgres", bound: boundLedger, nodes: true, run: postgresRestart},
		{Name: "pg-away", About: "Postgres killed and away for 5 s", bound: boundLedger, nodes: true, run: postgresOutage},
		{Name: "cut-bytes", About: "the connection to Postgres cut after each byte of a flush and of its answer",
			bound: boundRestart, nodes: true, gentle: true, needs: needProxies, run: cutBytes},
		{Name: "cut-db", About: "one node cut from Postgres without a word, for 6 s", bound: boundTakeOver,
			needs: needProxies, run: cutDatabase(toServer, toClient)},
		{Name: "cut-db-answers", About: "one node does not hear Postgres for 6 s, Postgres hears it", bound: boundTakeOver,
			needs: needProxies, run: cutDatabase(toClient)},
		{Name: "cut-db-refused", About: "one node's connections to Postgres are reset and refused for 6 s",
			bound: boundTakeOver, needs: needProxies, run: rejectDatabase},
		{Name: "cut-peers", About: "one node cut from the others for 8 s, both ways, without a word", bound: boundTakeOver,
			needs: needNamespaces, run: cutPeers(true)},
		{Name: "cut-one-way", About: "one node not heard by the others for 8 s", bound: boundTakeOver,
			needs: needNamespaces, run: cutPeers(false)},
		planned(Fault{Name: "upgrade", About: "nodes of the version before, changed one by one, one of them back and again",
			needs: needBefore, prepare: downgrade, run: upgrade}),
		{Name: "disk-full", About: "the ledger's disk full for 5 s", bound: boundLedger, needs: needSmallDisk,
			nodes: true, run: diskFull},
	}
}

// planned gives a fault the bound, the target and the load of a planned change.
func planned(f Fault) Fault {
	f.bound, f.target, f.nodes, f.gentle = boundPlanned, targetPlanned, true, true
	return f
}

// victim is the index of the node that faults target. It is not node 0, because the edge queries that node first to
// find out which node owns what.
const victim = 1

func kill(ctx context.Context, d *deployment) (time.Duration, error) {
	if err := d.demo.KillNode(victim); err != nil {
		return 0, err
	}
	if err := shop.Sleep(ctx, takeOverWait); err != nil {
		return 0, err
	}
	return 0, d.demo.StartNode(victim)
}

func restart(_ context.Context, d *deployment) (time.Duration, error) {
	if err := d.demo.KillNode(victim); err != nil {
		return 0, err
	}
	return 0, d.demo.StartNode(victim)
}

func handoff(ctx context.Context, d *deployment) (time.Duration, error) {
	if err := d.demo.StopNode(victim); err != nil {
		return 0, err
	}
	err := d.finishMeasurement(ctx, victim) // exclude the restart from the measurement
	return 0, errors.Join(err, d.demo.StartNode(victim))
}

// join measures the rebalancing of partitions to a node that joins the cluster.
func join(ctx context.Context, d *deployment) (time.Duration, error) {
	if err := d.demo.StopNode(victim); err != nil {
		return 0, err
	}
	if err := d.finishMeasurement(ctx, victim); err != nil {
		return 0, err
	}
	d.reset() // exclude the shutdown from the measurement
	return 0, d.demo.StartNode(victim)
}

func rolling(ctx context.Context, d *deployment) (time.Duration, error) {
	for i := range d.demo.Nodes() {
		if err := d.demo.ChangeNode(ctx, i); err != nil {
			return 0, err
		}
	}
	return 0, nil
}

// upgrade performs a rolling upgrade under load, with one rollback. The ledger has the new schema from the start, as
// after `stockd migrate`.
func upgrade(ctx context.Context, d *deployment) (time.Duration, error) {
	for _, step := range []struct {
		node int
		old  bool
	}{{0, false}, {1, false}, {1, true}, {1, false}, {2, false}} {
		d.before[step.node] = step.old
		if err := d.demo.ChangeNode(ctx, step.node); err != nil {
			return 0, err
		}
	}
	return 0, nil
}

// downgrade returns all nodes to the previous version.
func downgrade(ctx context.Context, d *deployment) error {
	for i := range nodes {
		if d.before[i] {
			continue
		}
		d.before[i] = true
		if err := errors.Join(d.demo.StopNode(i), d.demo.StartNode(i)); err != nil {
			return err
		}
	}
	return d.awaitBalance(ctx)
}

func pause(ctx context.Context, d *deployment) (time.Duration, error) {
	if err := d.demo.SignalNode(victim, syscall.SIGSTOP); err != nil {
		return 0, err
	}
	err := shop.Sleep(ctx, takeOverWait)
	return 0, errors.Join(err, d.demo.SignalNode(victim, syscall.SIGCONT))
}

func postgresRestart(ctx context.Context, d *deployment) (time.Duration, error) {
	begin := time.Now()
	if err := d.demo.Postgres().Restart(ctx); err != nil {
		return 0, err
	}
	return time.Since(begin), nil
}

func postgresOutage(ctx context.Context, d *deployment) (time.Duration, error) {
	begin := time.Now()
	if err := d.demo.Postgres().Kill(); err != nil {
		return 0, err
	}
	err := shop.Sleep(ctx, 5*time.Second)
	if err := errors.Join(err, d.demo.Postgres().Resume(context.WithoutCancel(ctx))); err != nil {
		return 0, err
	}
	return time.Since(begin), nil
}

// cutDatabase returns a fault that stalls the traffic between a node and Postgres in the given directions.
func cutDatabase(ways ...direction) func(context.Context, *deployment) (time.Duration, error) {
	return func(ctx context.Context, d *deployment) (time.Duration, error) {
		d.proxies[victim].silence(ways...)
		err := shop.Sleep(ctx, 6*time.Second)
		d.proxies[victim].heal()
		return 0, err
	}
}

func rejectDatabase(ctx context.Context, d *deployment) (time.Duration, error) {
	d.proxies[victim].reject()
	err := shop.Sleep(ctx, 6*time.Second)
	d.proxies[victim].heal()
	return 0, err
}

// cutPeers returns a network partition fault that drops the packets from a node to its peers. If the argument is true,
// it drops the packets in both directions.
func cutPeers(both bool) func(context.Context, *deployment) (time.Duration, error) {
	return func(ctx context.Context, d *deployment) (_ time.Duration, err error) {
		for other := range d.demo.Nodes() {
			if other == victim {
				continue
			}
			err = errors.Join(err, d.namespaces.drop(ctx, victim, other))
			if both {
				err = errors.Join(err, d.namespaces.drop(ctx, other, victim))
			}
		}
		err = errors.Join(err, shop.Sleep(ctx, 8*time.Second))
		late := context.WithoutCancel(ctx)
		for other := range d.demo.Nodes() {
			if other == victim {
				continue
			}
			err = errors.Join(err, d.namespaces.restore(late, victim, other))
			if both {
				err = errors.Join(err, d.namespaces.restore(late, other, victim))
			}
		}
		return 0, err
	}
}

// diskFull fills the ledger's disk for five seconds. Postgres may reject writes or shut down. If Postgres shuts down,
// the fault restarts it once space is available.
func diskFull(ctx context.Context, d *deployment) (time.Duration, error) {
	if err := d.disk.fill(); err != nil {
		return 0, err
	}
	begin := time.Now()
	err := shop.Sleep(ctx, 5*time.Second)
	if err := errors.Join(err, d.disk.free()); err != nil {
		return 0, err
	}
	late := context.WithoutCancel(ctx)
	if d.demo.Postgres().Exec(late, "postgres", "SELECT 1") != nil {
		if err := errors.Join(d.demo.Postgres().Kill(), d.demo.Postgres().Resume(late)); err != nil {
			return 0, err
		}
	}
	return time.Since(begin), nil
}
