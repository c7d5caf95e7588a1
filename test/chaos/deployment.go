package chaos

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"ticketrush/client"
	"ticketrush/client/shop"
	"ticketrush/internal/pgtest"
	"ticketrush/ledger"
	"ticketrush/stockd/demo"
)

// deployment is a running demo cluster together with its load and measurements.
type deployment struct {
	demo        *demo.Demo
	proxies     []*proxy // one per node, in front of Postgres; only with needProxies
	client      *client.Client
	crowd       *crowd
	history     *history
	tally       *tally
	edge        *gaps
	nodes       *gaps
	frozen      *measured
	admissions  *admissionMeter // result of the last key rotation, or nil
	pace        *rateLimiter
	rates       map[bool]int       // operations per second, keyed by Fault.gentle
	cancelCrowd context.CancelFunc // aborts the crowd's calls
	disk        *disk
	before      [nodes]bool // which nodes run the previous version
	namespaces  *namespaces
	rooms       *testRooms // nil if commits are lost
	organiser   *organiser // nil if commits are lost

	needs   requirement
	round   int    // number of completed repetitions of the faults
	repeat  int    // Options.Repeat
	stockd  string // the executable for operator commands
	dir     string // working directory of operator commands
	servers *servers
	patroni *pgtest.Patroni
	outcome Failover  // result of the current fault
	entered []receipt // tickets that the online check-in accepted during the faults
	scans   int       // calls of scanOnline

	transcript bytes.Buffer // output of operator commands
}

// settings overrides the nodes' defaults. Nodes rebalance sooner, so that a node's join completes within a run, and
// they wait less long for a payment whose webhook is lost. balance_after must leave a joining node the time to claim
// its empty partitions first, as the default does: that claim would delay those with stock.
var settings = map[string]string{"balance_after": `"3s"`, "move_cooldown": `"1s"`, "hot_stay": `"1s"`,
	"payment_deadline": strconv.Quote(paymentDeadline.String())}

// paymentDeadline is how long a payment attempt may take before its order expires.
const paymentDeadline = 20 * time.Second

// start starts a deployment and its simulated buyers.
func start(ctx context.Context, o Options, needs requirement) (d *deployment, err error) {
	d = &deployment{edge: newGaps(), nodes: newGaps(), history: newHistory(), tally: newTally(), pace: &rateLimiter{},
		rates: map[bool]int{false: o.Rate, true: o.Gentle}, needs: needs, repeat: o.Repeat, stockd: o.Stockd}
	d.pace.set(o.Rate)
	defer func() {
		if err != nil {
			err = errors.Join(err, d.close())
			d = nil
		}
	}()
	if d.dir, err = os.MkdirTemp("", "chaos"); err != nil {
		return d, err
	}
	n := 5 * int(needs) // parallel runs must not take the ports of a stopped node
	options := demo.Options{
		Executable: o.Stockd, Caddy: o.Caddy, Caddyfile: o.Caddyfile, NoEdge: o.Caddy == "", Event: eventSlug,
		Out: o.Out, Setup: putOnSale,
		NodeSettings: d.nodeSettings,
		Ports: demo.Ports{HTTP: 18080 + n, HTTPS: 18443 + n, Site: 17401 + n, API: []int{17101 + n, 17102 + n, 17103 + n},
			Gossip: []int{17201 + n, 17202 + n, 17203 + n}, Internal: []int{17301 + n, 17302 + n, 17303 + n}},
	}
	if err := d.prepare(ctx, o, &options, needs); err != nil {
		return d, err
	}
	if d.demo, err = demo.Start(ctx, options); err != nil {
		return d, err
	}
	ready := d.demo.Ready()
	endpoints, err := d.endpoints(ready, options.NoEdge)
	if err != nil {
		return d, err
	}
	p, err := readSeatIndex(ctx, endpoints[0])
	if err != nil {
		return d, err
	}
	run, cutOff := context.WithCancel(context.WithoutCancel(ctx)) // let purchases finish even if ctx is cancelled
	d.cancelCrowd = cutOff
	if !options.NoEdge {
		if err := d.keepPass(run, endpoints[0]); err != nil {
			return d, err
		}
	}
	if needs.lossy() {
		// After a loss, buyers find their holds and orders gone. Only the errors that the endpoints record count.
		d.crowd = newCrowd(endpoints, p, d.history, newTally(), o.Buyers, o.OpsMax)
		d.crowd.start(run)
		return d, nil
	}
	config, err := d.demo.Client()
	if err != nil {
		return d, err
	}
	if d.rooms, err = openRooms(run, config, d.tally); err != nil {
		return d, err
	}
	d.crowd = newCrowd(endpoints, p, d.history, d.tally, o.Buyers, o.OpsMax)
	d.crowd.start(run)
	return d, d.organise(run)
}

// migrateFrom creates the ledger with an older program and then migrates it, so that it keeps that version's format.
func migrateFrom(ctx context.Context, program, dsn string) error {
	create := exec.CommandContext(ctx, program, "migrate")
	create.Env = []string{"STOCKD_POSTGRES=" + dsn}
	if out, err := create.CombinedOutput(); err != nil {
		return fmt.Errorf("%s migrate: %w: %s", program, err, out)
	}
	_, err := ledger.Migrate(ctx, dsn)
	return err
}

// nodeSettings returns a node's configuration. It includes a state file, an additional way to detect lost commits, only
// if the deployment loses none. That tests that the file causes no false halt of sales, and that a real loss is
// detected without it.
func (d *deployment) nodeSettings(node int) map[string]string {
	s := maps.Clone(settings)
	if !d.needs.lossy() {
		s["state_file"] = strconv.Quote(filepath.Join(d.dir, fmt.Sprintf("node-%d.state", node+1)))
	}
	return s
}

// prepare sets up the additional infrastructure that a group of faults requires.
func (d *deployment) prepare(ctx context.Context, run Options, o *demo.Options, needs requirement) (err error) {
	switch needs {
	case needProxies:
		for range nodes {
			p, err := newProxy(ctx)
			if err != nil {
				return err
			}
			d.proxies = append(d.proxies, p)
		}
		o.NodeDSN = func(node int, dsn string) string { return d.proxies[node].dsn(dsn) }
	case needSmallDisk:
		if d.disk, err = newDisk(); err != nil {
			return err
		}
		o.PostgresDir = d.disk.path("pg")
	case needNamespaces:
		if d.namespaces, err = newNamespaces(ctx); err != nil {
			return err
		}
		o.NodeHosts, o.NodePrefix = d.namespaces.hosts(), d.namespaces.prefix
	case needBefore:
		if run.Before == "" {
			return fmt.Errorf("%w: pass the previous version's stockd with -before; scripts/before.sh REF builds it",
				errUnsupported)
		}
		d.before = [nodes]bool{true, true, true}
		o.Migrate = func(ctx context.Context, dsn string) error { return migrateFrom(ctx, run.Before, dsn) }
		o.NodeExecutable = func(node int) string {
			if d.before[node] {
				return run.Before
			}
			return run.Stockd
		}
	case needEdge:
		if o.NoEdge {
			return fmt.Errorf("%w: requires Caddy; set -caddy", errUnsupported)
		}
	case needPatroni:
		if !run.Patroni {
			return fmt.Errorf("%w: requires -patroni, which make chaos PATRONI=1 sets", errUnsupported)
		}
		return d.preparePatroni(ctx, o)
	case needNothing:
	default:
		return d.prepareServers(ctx, o)
	}
	return nil
}

const nodes = 3

// endpoints returns the crowd's two routes to the API: through the edge, and directly to the nodes. Without Caddy, the
// edge route uses package client, as the Caddy module does.
func (d *deployment) endpoints(ready demo.Ready, noEdge bool) ([]*endpoint, error) {
	transport := func() *http.Transport {
		return &http.Transport{
			DialContext: (&net.Dialer{Timeout: 500 * time.Millisecond}).DialContext, MaxIdleConnsPerHost: 512,
			MaxIdleConns: 2048, IdleConnTimeout: 30 * time.Second,
		}
	}
	through := shop.Options{URL: d.demo.URL(), Transport: transport()}
	if noEdge {
		config, err := d.demo.Client()
		if err != nil {
			return nil, err
		}
		if d.client, err = client.New(config); err != nil {
			return nil, err
		}
		d.client.Start()
		through.Transport = d.client
	}
	nodes := &balancer{RoundTripper: transport()}
	for _, api := range ready.API {
		nodes.hosts = append(nodes.hosts, strings.TrimPrefix(api, "http://"))
	}
	edge := &endpoint{name: "edge", options: through, gaps: d.edge, tally: d.tally, pace: d.pace}
	straight := &endpoint{name: "node", gaps: d.nodes, tally: d.tally, pace: d.pace,
		options: shop.Options{URL: ready.API[0], Transport: nodes, Timeout: 3 * time.Second}}
	if d.needs.failsOver() {
		edge.outage, straight.outage = outageMax, outageMax
	}
	return []*endpoint{edge, straight}, nil
}

// settleMax limits how long purchases in progress may take to finish after the last fault.
const settleMax = 2 * time.Minute

// settle stops the load generator gracefully, and aborts it if that takes longer than settleMax.
func (d *deployment) settle() error {
	timer := time.AfterFunc(settleMax, d.cancelCrowd)
	defer timer.Stop()
	d.crowd.finish()
	if !timer.Stop() {
		return fmt.Errorf("purchases in progress did not finish within %v", settleMax)
	}
	return nil
}

// stopCrowd aborts the crowd's calls and waits for its buyers to exit.
func (d *deployment) stopCrowd() {
	if d.cancelCrowd != nil {
		d.cancelCrowd()
	}
	if d.crowd != nil {
		d.crowd.running.Wait()
	}
}

// close stops all processes of the deployment and removes its files.
func (d *deployment) close() error {
	var errs []error
	d.stopCrowd()
	if d.client != nil {
		d.client.Close()
	}
	if d.rooms != nil {
		d.rooms.close()
	}
	if d.demo != nil {
		errs = append(errs, d.demo.Stop())
	}
	for _, p := range d.proxies {
		p.close()
	}
	if d.servers != nil {
		errs = append(errs, d.servers.close())
	}
	if d.patroni != nil {
		errs = append(errs, d.patroni.Close())
	}
	if d.disk != nil {
		errs = append(errs, d.disk.close())
	}
	if d.namespaces != nil {
		errs = append(errs, d.namespaces.close())
	}
	return errors.Join(append(errs, os.RemoveAll(d.dir))...)
}

// dsn returns the connection string of the ledger's current primary.
func (d *deployment) dsn() string {
	if d.servers != nil {
		return d.servers.primary.DSN(database)
	}
	return d.demo.DSN()
}
