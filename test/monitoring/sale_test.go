//go:build deploy

package monitoring

import (
	"database/sql"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	_ "github.com/lib/pq"

	"ticketrush/stockd/rush"
)

// TestMonitoredSale runs a sale and then causes failures, while Prometheus evaluates the shipped rules. The steps share
// one deployment, and depend on their order.
func TestMonitoredSale(t *testing.T) {
	t.Parallel()
	d := startDeployment(t)
	start := time.Now()
	for _, step := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"metrics listener", d.checkListener},
		{"visitors count once", d.countVisitors},
		{"rush fires no alert", func(t *testing.T) { d.rush(t); d.expectNoAlerts(t, start) }},
		{"dashboards show the rush", func(t *testing.T) { d.checkDashboards(t, start) }},
		{"rolling restart fires no alert", func(t *testing.T) { d.restartNodes(t); d.expectNoAlerts(t, start) }},
		{"dead node and dead outbox call", d.killNodeAndCall},
		{"unreachable room owner", d.freezeNodes},
		{"unreachable ledger", d.crashLedger},
		{"halt", d.loseCommits},
		{"abandonment", d.countAbandonment},
	} {
		if !t.Run(step.name, step.run) {
			return
		}
	}
}

func (d *deployment) checkListener(t *testing.T) {
	base := "http://" + metricsAddr(d.ports[0])
	for _, c := range []struct {
		from, url string
		want      int
	}{
		{"127.0.0.1", base + "/metrics", 200},
		{"127.0.0.9", base + "/metrics", 403}, // not Prometheus
		{"127.0.0.1", base + "/config/", 403},
		{"127.0.0.1", base + "/waiting_room/rooms", 403},
		{"127.0.0.1", d.demo.URL() + "/metrics", 404}, // the public site
	} {
		if got := status(t, c.from, c.url); got != c.want {
			t.Errorf("GET %s from %s: status %d, want %d", c.url, c.from, got, c.want)
		}
	}
}

func (d *deployment) countVisitors(t *testing.T) {
	visit(t, "lone", d.lonePort)
	visit(t, "shared", d.ports...)
	for _, room := range []string{"lone", "shared"} {
		d.awaitValue(t, `sum(ticketrush_room_called_total{room="`+room+`"})`, 5)
		d.awaitValue(t, `sum(ticketrush_room_admissions_total{room="`+room+`"})`, 3)
		d.awaitValue(t, `sum(ticketrush_room_wait_seconds_count{room="`+room+`"})`, 3)
	}
}

func (d *deployment) countAbandonment(t *testing.T) {
	d.awaitValue(t, `ticketrush_room_abandoned_total{room="lone"}`, 2)
	d.awaitValue(t, `ticketrush_room_stay_seconds_sum{room="lone", end="expired"}`, 2*20)
}

func (d *deployment) rush(t *testing.T) {
	if got := status(t, "127.0.0.1", d.demo.URL()+"/v1/events/unknown"); got != 404 { // a rush may cause no error
		t.Errorf("an unknown event has the status %d, want 404", got)
	}
	s, err := rush.Run(t.Context(), rush.Config{URL: d.demo.URL(), Fans: 120, Arrive: 3 * time.Second, Visits: 1,
		Late: -1, Abandon: -1, Think: 100 * time.Millisecond}, func(rush.Progress) {})
	must(t, err)
	if s.Issued == 0 {
		t.Fatalf("the rush bought no tickets: %+v", s.Counts)
	}
	t.Logf("%d fans, %d orders in %v", s.Arrived, s.Issued, s.Took)
	for _, room := range []string{"lone", "shared"} {
		d.awaitValue(t, `sum(ticketrush_room_stay_seconds_count{room="`+room+`", end="left"})`, 1)
	}
}

// mayBeEmpty lists the queries, as "panel/legend", that need not return data in a normal rush, with the reason.
var mayBeEmpty = map[string]string{
	"Shed requests/{{class}}: {{reason}}":      "the nodes are not overloaded",
	"Feed and webhook lag/webhook {{webhook}}": "the deployment has no webhook",
}

func (d *deployment) checkDashboards(t *testing.T, start time.Time) {
	for _, c := range []struct {
		name, dashboard string
		selected        map[string]string // variables that are not set to All
	}{
		{"cluster", "cluster", nil},
		{"all rooms", "edge", nil},
		{"shared room", "edge", map[string]string{"room": "demo"}},
		{"lone edge", "edge", map[string]string{"job": "ticketrush-edge", "room": "lone"}},
	} {
		t.Run(c.name, func(t *testing.T) { d.checkQueries(t, readDashboard(t, c.dashboard), c.selected, start) })
	}
}

// checkQueries runs a dashboard's queries, with its variables replaced as Grafana replaces them.
func (d *deployment) checkQueries(t *testing.T, board dashboard, selected map[string]string, start time.Time) {
	pairs := []string{"[$__rate_interval]", shorten("[1m]")} // its value with Grafana's default settings
	for _, v := range board.Templating.List {
		if v.Type != "query" {
			continue
		}
		query := strings.NewReplacer(pairs...).Replace(v.Query)
		var options []string
		d.get(t, "label/"+submatches(`, (\w+)\)$`, query)[0]+"/values",
			url.Values{"match[]": submatches(`^label_values\((.*), \w+\)$`, query)}, &options)
		value, isSet := selected[v.Name]
		if len(options) == 0 || isSet && !slices.Contains(options, value) {
			t.Errorf("the variable %s offers %v, want %q among them", v.Name, options, value)
		}
		if !isSet {
			value = v.AllValue
		}
		pairs = append(pairs, "$"+v.Name, value)
	}
	count := 0
	for _, p := range board.Panels {
		for _, target := range p.Targets {
			count++
			key, expr := p.Title+"/"+target.LegendFormat, strings.NewReplacer(pairs...).Replace(target.Expr)
			var result []series
			await(t, key+" returns data", func() (any, bool) { // the rate of a new series needs a second scrape
				result = d.query(t, expr, start)
				return expr, len(result) > 0 || mayBeEmpty[key] != ""
			})
			for _, label := range submatches(`\{\{(\w+)\}\}`, target.LegendFormat) {
				if slices.ContainsFunc(result, func(s series) bool { return s.Metric[label] == "" }) {
					t.Errorf("%s: a series lacks the legend's label %s", key, label)
				}
			}
		}
	}
	t.Logf("ran %d queries", count)
}

func (d *deployment) restartNodes(t *testing.T) {
	for i := range d.nodes {
		must(t, d.demo.ChangeNode(t.Context(), i))
	}
	d.awaitHealthy(t)
}

func (d *deployment) killNodeAndCall(t *testing.T) {
	// The call belongs to a provider that is not enabled, and has one attempt left.
	conn, err := sql.Open("postgres", d.demo.DSN())
	must(t, err)
	defer conn.Close()
	_, err = conn.ExecContext(t.Context(), `INSERT INTO ledger.outbox (dedup, topic, payload, attempts, due_at)
		VALUES ('test', 'removed-refund', '{}', 11, now())`)
	must(t, err)

	must(t, d.demo.KillNode(1))
	d.awaitAlert(t, "TicketrushNodeDown", "Node "+d.nodes[1]+" is down.")
	must(t, d.demo.StartNode(1))
	d.awaitAlert(t, "TicketrushOutboxCallDead",
		"The outbox of ticketrush-node has dead calls (1), such as refunds that were not paid.")
	d.awaitAlert(t, "TicketrushNodeDown")
	d.awaitHealthy(t)
}

// freezeNodes stops all nodes, because any running node would take the rooms over.
func (d *deployment) freezeNodes(t *testing.T) {
	signal := func(sig syscall.Signal) {
		for i := range d.nodes {
			must(t, d.demo.SignalNode(i, sig))
		}
	}
	signal(syscall.SIGSTOP)
	defer signal(syscall.SIGCONT)
	var want []string
	for _, port := range d.ports {
		for _, room := range []string{"demo", "shared"} {
			want = append(want, fmt.Sprintf("Edge %s cannot reach the owner of room %s.", metricsAddr(port), room))
		}
	}
	d.awaitAlert(t, "TicketrushRoomOwnerUnreachable", want...)
	d.awaitAlert(t, "TicketrushRoomWithoutOwner", "No node serves room demo.", "No node serves room shared.")
}

func (d *deployment) crashLedger(t *testing.T) {
	d.awaitHealthy(t)
	d.awaitAlert(t, "TicketrushRoomOwnerUnreachable")
	must(t, d.postgres.Crash())
	var want []string
	for _, node := range d.nodes {
		want = append(want, "Node "+node+" cannot reach the ledger (Postgres), and grants no holds.")
	}
	d.awaitAlert(t, "TicketrushLedgerUnreachable", want...)
}

func (d *deployment) loseCommits(t *testing.T) {
	d.awaitAlert(t, "TicketrushSalesHalted")
	must(t, d.postgres.Restore(t.Context(), d.snapshot))
	d.awaitAlert(t, "TicketrushSalesHalted", "Sales of ticketrush-node are halted, because the ledger has lost commits.")
	d.awaitAlert(t, "TicketrushLedgerUnreachable")
}
