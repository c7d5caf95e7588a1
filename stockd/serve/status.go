package serve

import (
	"context"
	"fmt"
	"math"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"ticketrush/internal/keywatch"
	"ticketrush/stockd/mail"
	"ticketrush/stockd/node"
	"ticketrush/stockd/rooms"
	"ticketrush/stockd/stock"
	"ticketrush/stockd/web/admin"
)

// status collects this node's view of the cluster for the admin page.
type status struct {
	node     *node.Node
	rooms    *rooms.Rooms
	registry *prometheus.Registry
	mail     *mail.Outbox      // nil if mail is disabled
	keys     *keywatch.Watcher // nil without account keys
	history  history
	revenue  revenueCache
	started  time.Time

	mu   sync.Mutex // guards the fields below
	at   time.Time
	last metricsSnapshot
	now  admin.Node // cached rates; the at field holds the time of their computation
}

// metricsSnapshot holds the cumulative flush and rejection metrics at one point in time.
type metricsSnapshot struct {
	buckets    []*dto.Bucket
	count, ops float64
	refusals   map[string]int64 // by problem type
	declined   int64            // declined payments
}

func newStatus(n *node.Node, rooms *rooms.Rooms, registry *prometheus.Registry) *status {
	return &status{node: n, rooms: rooms, registry: registry, revenue: revenueCache{of: map[stock.EventID]cachedRevenue{}},
		started: time.Now().UTC()}
}

// read builds the response of /admin/status. If organiser is not empty, it includes only that organiser's events and
// rooms.
func (s *status) read(ctx context.Context, organiser string) (any, error) {
	now := time.Now().UTC()
	own := s.node.Status()
	out := admin.Status{
		Now: now, Node: own.Node, Version: Version(), Rooms: []admin.Room{}, Nodes: []admin.Node{},
		Events: []admin.Event{}, Alarms: []admin.Alarm{},
		History: s.history.read(organiser), HistoryEveryMs: sampleEvery.Milliseconds(), Calls: []admin.Call{},
	}
	events := s.node.Catalog().Events()
	soon, cancel := context.WithTimeout(ctx, revenueTimeout)
	defer cancel()
	for _, e := range events {
		if organiser != "" && e.Organiser != organiser {
			continue
		}
		event := s.event(e)
		if event.Over = e.Over(s.node.Now()); !event.Over {
			event.Gross = s.gross(soon, e.Number, now)
		}
		out.Events = append(out.Events, event)
	}
	if all, err := s.rooms.List(ctx); err == nil { // a Postgres outage has its own alarm
		var owners map[string]string
		if organiser != "" {
			owners, _ = s.roomOwners(ctx) // after an error, the organiser sees no rooms
		}
		for _, r := range all {
			if organiser == "" || owners[r.Room] == organiser {
				out.Rooms = append(out.Rooms, adminRoom(r))
			}
		}
	}
	addHalt(&out, s.node.LedgerHalt(), organiser == "")
	if organiser == "" {
		s.addCluster(ctx, &own, &out)
	}
	return out, nil
}

// roomOwners maps the name of each room to its organiser, which is empty for the operator.
func (s *status) roomOwners(ctx context.Context) (map[string]string, error) {
	rooms, err := s.node.Ledger().RoomsAccess(ctx)
	owners := make(map[string]string, len(rooms))
	for _, r := range rooms {
		owners[r.Room] = r.Organiser
	}
	return owners, err
}

// addCluster adds the operator-only parts of the status: nodes, alarms and abandoned outbox calls.
func (s *status) addCluster(ctx context.Context, own *node.Status, out *admin.Status) {
	now := out.Now
	rates := s.rates(now)
	for _, member := range own.Nodes {
		n := admin.Node{ID: member.ID, Addr: member.API, Alive: true, Partitions: own.Partitions[member.ID],
			PartitionsAll: stock.Partitions}
		if member.ID == own.Node {
			n.FlushP50Ms, n.FlushP99Ms, n.BatchMean, n.OpsPerSecond = rates.FlushP50Ms, rates.FlushP99Ms,
				rates.BatchMean, rates.OpsPerSecond
			n.Queue, n.Refusals, n.Declined = own.Waiting, rates.Refusals, rates.Declined
		}
		out.Nodes = append(out.Nodes, n)
	}
	for _, a := range own.Alarms {
		if a.Kind != "reset" || now.Sub(a.At) < resetShownFor {
			out.Alarms = append(out.Alarms, nodeAlarm(a))
		}
	}
	s.addWarnings(ctx, out)
	s.addFormat(ctx, out)
	s.addDeadCalls(ctx, out)
	if text, waited := s.mail.Alarm(); text != "" {
		out.Alarms = append(out.Alarms, admin.Alarm{Level: "warning", Text: text, Since: now.Add(-waited), Do: mailRemedy})
	}
	for _, p := range s.keys.Problems() {
		out.Alarms = append(out.Alarms, admin.Alarm{Level: "warning", Text: p.Text, Since: p.Since, Do: keywatch.Remedy})
	}
	if !own.Promising {
		out.Alarms = append(out.Alarms, admin.Alarm{Level: "warning",
			Text: "This node is not granting holds: it cannot renew its session in the ledger.", Since: now,
			Do: "Check Postgres and the network connection to it."})
	}
}

// callsMax is the maximum number of dead outbox calls (those that exhausted their retries) on the admin page.
const callsMax = 20

// addDeadCalls adds the outbox calls that exhausted their retries, if there are any, and an alarm for them.
func (s *status) addDeadCalls(ctx context.Context, out *admin.Status) {
	calls, err := s.node.Ledger().OutboxCount(ctx)
	if err != nil || calls.Dead == 0 {
		return // a Postgres outage has its own alarm
	}
	list, err := s.node.Ledger().OutboxList(ctx, true, callsMax)
	if err != nil {
		return
	}
	out.Calls, out.CallsDead = Calls(list), calls.Dead
	out.Alarms = append(out.Alarms, admin.Alarm{
		Level: "critical", Text: fmt.Sprintf("%d calls to payment providers or to the stock were given up.", calls.Dead),
		Since: *out.Calls[0].DeadAt,
		Do: "Fix the cause of their last error and retry them, below or with stockd outbox retry. " +
			"stockd refund unpaid lists the refunds that can be paid by other means.",
	})
}

func (s *status) event(e *node.Event) admin.Event {
	counts, _, stale := s.node.Counts(e.Number)
	counts = e.Areas(counts, counts)
	out := admin.Event{
		ID: "evt_" + e.ID.String(), Slug: e.Slug, Name: e.Name, State: e.State,
		Version: fmt.Sprintf("%q", fmt.Sprint(e.Version)), Currency: e.Currency,
		Stale: stale, Sections: []admin.Section{},
	}
	if !e.Settings.Goods {
		out.StartsAt = new(e.StartsAt)
	}
	at := map[string]int{}
	for i := range e.Segments {
		segment := &e.Segments[i]
		c := counts[segment.No]
		if segment.Unsold > 0 && segment.Unsold == segment.Capacity && c.Held+c.Paying+c.Sold == 0 {
			continue // nothing in it has a price
		}
		n, ok := at[segment.Section]
		if !ok {
			n = len(out.Sections)
			at[segment.Section] = n
			name, _, _ := strings.Cut(segment.Name, " · ")
			out.Sections = append(out.Sections, admin.Section{ID: segment.Section, Name: name, Area: segment.Area})
		}
		section := &out.Sections[n]
		section.Capacity += int(segment.Capacity - segment.Unsold)
		section.Free += int(c.Free)
		section.Held += int(c.Held)
		section.Paying += int(c.Paying)
		section.Sold += int(c.Sold)
	}
	return out
}

// ratesEvery is the minimum interval over which rates are computed.
const ratesEvery = time.Second

// rates returns the flush latencies and throughput since the previous snapshot. The result is cached for ratesEvery.
func (s *status) rates(now time.Time) admin.Node {
	s.mu.Lock()
	defer s.mu.Unlock()
	passed := now.Sub(s.at)
	if passed < ratesEvery {
		return s.now
	}
	next := s.gather()
	if count := next.count - s.last.count; !s.at.IsZero() && count > 0 {
		ops := next.ops - s.last.ops
		s.now = admin.Node{
			BatchMean: ops / count, OpsPerSecond: ops / passed.Seconds(),
			FlushP50Ms: 1000 * quantile(0.5, s.last.buckets, next.buckets),
			FlushP99Ms: 1000 * quantile(0.99, s.last.buckets, next.buckets),
		}
	} else {
		s.now = admin.Node{}
	}
	s.now.Refusals, s.now.Declined = next.refusals, next.declined
	s.last, s.at = next, now
	return s.now
}

// gather reads the flush histograms and the rejection counters from the registry.
func (s *status) gather() (f metricsSnapshot) {
	families, err := s.registry.Gather()
	if err != nil {
		return f // a failing collector shows as zero rates
	}
	for _, family := range families {
		switch family.GetName() {
		case "stockd_api_problems_total":
			f.refusals = byLabel(family)
		case "ticketrush_order_decisions_total":
			f.declined = byLabel(family)["failed"]
		}
		if len(family.GetMetric()) != 1 || family.GetMetric()[0].GetHistogram() == nil {
			continue
		}
		h := family.GetMetric()[0].GetHistogram()
		switch family.GetName() {
		case "stockd_flush_seconds":
			f.buckets, f.count = h.GetBucket(), float64(h.GetSampleCount())
		case "stockd_flush_operations":
			f.ops = h.GetSampleSum()
		}
	}
	return f
}

// byLabel returns the values of a counter family, keyed by its only label.
func byLabel(family *dto.MetricFamily) map[string]int64 {
	counts := map[string]int64{}
	for _, m := range family.GetMetric() {
		counts[m.GetLabel()[0].GetValue()] = int64(m.GetCounter().GetValue())
	}
	return counts
}

// quantile estimates the q-quantile of the observations made between two histogram snapshots. It returns the upper
// bound of the bucket that contains the quantile.
func quantile(q float64, before, after []*dto.Bucket) float64 {
	grown := func(i int) float64 {
		n := float64(after[i].GetCumulativeCount())
		if i < len(before) {
			n -= float64(before[i].GetCumulativeCount())
		}
		return n
	}
	if len(after) == 0 {
		return 0
	}
	want := math.Ceil(q * grown(len(after)-1))
	for i := range after {
		if grown(i) >= want {
			return after[i].GetUpperBound()
		}
	}
	return after[len(after)-1].GetUpperBound()
}
