package api

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/netip"
	"sync"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

// stubNode runs the real stock engine for all segments in one process, with maps in place of the ledger. It is for
// testing handlers; commit semantics are tested against Postgres.
type stubNode struct {
	DeskLedger // nil: tested with a real ledger
	stubWaitlist
	Terms       // nil: tested with a real ledger
	Allocations // nil: tested with a real ledger

	mu        sync.Mutex
	now       func() time.Time
	events    map[stock.EventID]*rest.Event
	segments  map[segmentKey]*stock.Segment
	replays   map[[2]uuid.UUID]ledger.Replay
	used      map[uuid.UUID]int32          // quota key → seats
	wides     map[uuid.UUID]stock.HoldView // multi-segment holds
	documents map[stock.SeatID]uuid.UUID   // document pseudonyms of their seats

	wideQuotas []stock.Quota // quotas of the last multi-segment hold
	charts     map[uuid.UUID]node.ChartInfo
	audits     []ledger.AuditEntry
	calls      map[int64]bool    // dead outbox calls
	mass       ledger.MassRefund // zero until an event is cancelled
	fail       error             // returned by Do and Find
	foreign    bool              // another node owns all partitions
	stale      bool              // CountsIn reports stale counts
	order      []stock.SegmentNo
	deltas     chan node.Delta
	reasons    []string
	boom       bool
	limitBusy  bool   // an exceeded limit results in limit-busy
	before     func() // called at the start of Do
	// eventNode is the address that EventNode returns if foreign is set.
	eventNode string
}

func newStubNode(now func() time.Time) *stubNode {
	return &stubNode{
		now: now, events: map[stock.EventID]*rest.Event{}, segments: map[segmentKey]*stock.Segment{},
		replays: map[[2]uuid.UUID]ledger.Replay{},
		used:    map[uuid.UUID]int32{}, wides: map[uuid.UUID]stock.HoldView{}, documents: map[stock.SeatID]uuid.UUID{},
		charts: map[uuid.UUID]node.ChartInfo{}, deltas: make(chan node.Delta, 8),
	}
}

// put adds an event that is on sale, with the segments of the given chart.
func (n *stubNode) put(number stock.EventID, c *chart.Chart, in node.NewEvent) *rest.Event {
	in.OnSale = true
	made, err := in.Plan(number, c)
	if err != nil {
		panic(err)
	}
	for i := range made.Segments {
		seg := &made.Segments[i]
		if seg.Area {
			n.segments[segmentKey{number, seg.No}] = stock.NewArea(number, seg.No, seg.Capacity)
		} else {
			n.segments[segmentKey{number, seg.No}] = stock.NewSegment(made.Compiled.Segments[i].Layout, number, seg.No)
		}
	}
	n.events[number] = (*rest.Event)(made)
	return n.events[number]
}

func (n *stubNode) Do(_ context.Context, cmd stock.Command) (stock.Answer, error) {
	n.mu.Lock()
	before := n.before
	n.mu.Unlock()
	if before != nil {
		before()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.boom {
		panic("boom")
	}
	if n.fail != nil {
		return stock.Answer{}, n.fail
	}
	seg, now := n.segments[segmentKey{cmd.Event, cmd.Segment}], n.now().UnixMilli()
	for _, id := range seg.Due(now, 100) {
		n.settle(seg, seg.Apply(stock.Command{Kind: stock.KindExpire, Event: cmd.Event, Segment: cmd.Segment, Hold: id}, now),
			now)
	}
	return n.settle(seg, seg.Apply(cmd, now), now), nil
}

// settle commits an effect as the ledger would, enforcing idempotency keys and quotas.
func (n *stubNode) settle(seg *stock.Segment, e stock.Effect, now int64) stock.Answer {
	if e.Op == nil {
		return e.Answer
	}
	op, outcome := e.Op, stock.OutcomeApplied
	id := [2]uuid.UUID{op.Request.Scope, op.Request.Key}
	before, seen := n.replays[id]
	switch {
	case op.Request == (stock.Request{}):
	case seen && before.Fingerprint != op.Request.Fingerprint:
		outcome = stock.OutcomeKeyReused
	case seen:
		outcome = stock.OutcomeReplay
	}
	if outcome == stock.OutcomeApplied {
		replay := ledger.Replay{Fingerprint: op.Request.Fingerprint, Hold: op.Hold,
			Order: op.Order, Refused: op.Refused}
		asked := map[uuid.UUID]int32{}
		for _, q := range op.Quotas {
			asked[q.Key] += q.Count(op.Quantity)
		}
		for _, q := range op.Quotas {
			if op.Kind == stock.KindHold && n.used[q.Key]+asked[q.Key] > q.Limit {
				outcome = stock.OutcomeLimit(q.Dimension, n.used[q.Key])
				if n.limitBusy {
					outcome = stock.OutcomeLimitBusy
				}
				replay.Outcome = outcome
				break
			}
		}
		for _, q := range op.Quotas {
			switch {
			case outcome != stock.OutcomeApplied:
			case op.Kind == stock.KindHold:
				n.used[q.Key] += q.Count(op.Quantity)
			case op.Kind == stock.KindRelease, op.Kind == stock.KindExpire:
				n.used[q.Key] -= q.Count(op.Quantity)
			}
		}
		if op.Request != (stock.Request{}) && outcome != stock.OutcomeLimitBusy {
			n.replays[id] = replay
		}
	}
	a := seg.Settle(op, outcome, now)
	a.Seq = int64(len(n.replays))
	return a
}

func (n *stubNode) DoInArea(ctx context.Context, _ stock.EventID, home stock.SegmentNo,
	command func(stock.SegmentNo) stock.Command) (stock.Answer, error) {
	return n.Do(ctx, command(home))
}

func (n *stubNode) owner(addr string) node.Owner {
	if n.foreign {
		return node.Owner{NodeID: "other", APIAddr: addr, Epoch: 3}
	}
	return node.Owner{NodeID: n.ID(), Epoch: 3}
}

func (n *stubNode) Owner(stock.PartitionID) (node.Owner, bool) {
	return n.owner("127.0.0.1:7102"), true
}

func (n *stubNode) EventNode(stock.EventID) (node.Owner, bool) {
	return n.owner(cmp.Or(n.eventNode, "127.0.0.1:1")), !n.foreign
}

func (n *stubNode) Find(_ context.Context, id uuid.UUID) (stock.HoldView, bool, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.fail != nil {
		return stock.HoldView{}, false, n.fail
	}
	for _, seg := range n.segments {
		if view, ok := seg.Hold(id); ok {
			return view, true, nil
		}
	}
	if view, ok := n.wides[id]; ok {
		return view, true, nil
	}
	return stock.HoldView{}, false, nil
}

func (n *stubNode) Replayed(_ context.Context, scope, key uuid.UUID) (ledger.Replay, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	replay, ok := n.replays[[2]uuid.UUID{scope, key}]
	if !ok {
		return replay, ledger.ErrNotFound
	}
	return replay, nil
}

func (n *stubNode) Catalog() *node.Catalog {
	n.mu.Lock()
	defer n.mu.Unlock()
	var events []*node.Event
	for _, ev := range n.events {
		events = append(events, ev.NodeEvent())
	}
	return node.NewCatalog(1, events...)
}

func (n *stubNode) BestSegments(event stock.EventID, ask stock.Ask) []stock.SegmentNo {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.order != nil {
		return n.order
	}
	var list []stock.SegmentNo
	for _, seg := range n.events[event].Segments {
		if !seg.Area && n.segments[segmentKey{event, seg.No}].Counts().Free >= ask.Quantity &&
			seg.Categories&ask.Categories != 0 {
			list = append(list, seg.No)
		}
	}
	return list
}

func (n *stubNode) CountsIn(event stock.EventID, _ uint64) (map[stock.SegmentNo]stock.Counts, time.Time, bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	counts := map[stock.SegmentNo]stock.Counts{}
	for id, seg := range n.segments {
		if id.event == event {
			counts[id.segment] = seg.Counts()
		}
	}
	return counts, n.now(), n.stale
}

func (n *stubNode) SeatStates(_ context.Context, event stock.EventID, segment stock.SegmentNo,
	_ uint64) ([]stock.State, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.segments[segmentKey{event, segment}].States(nil), nil
}

func (n *stubNode) Subscribe(stock.EventID, string) (<-chan node.Delta, func()) {
	return n.deltas, func() {}
}

func (n *stubNode) CreateChart(_ context.Context, o chart.Options, body []byte,
	_ string) (info node.ChartInfo, created bool, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	parsed, warnings, err := chart.Import(body, o)
	if err != nil {
		return info, false, fmt.Errorf("%w: %w", node.ErrBadChart, err)
	}
	compiled, err := parsed.Compile()
	if err != nil {
		return info, false, err
	}
	sum := sha256.Sum256(body)
	id := rest.AsUUIDv8(rest.HashID("chart", sum[:]))
	if before, ok := n.charts[id]; ok {
		return before, false, nil
	}
	n.charts[id] = node.ChartInfo{ID: id, Digest: sum, Chart: parsed, Compiled: compiled, Warnings: warnings}
	return n.charts[id], true, nil
}

func (n *stubNode) Chart(_ context.Context, id uuid.UUID) (node.ChartInfo, bool, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	c, ok := n.charts[id]
	return c, ok, nil
}

func (n *stubNode) APIKeyFind(_ context.Context, text string) (ledger.APIKey, error) {
	keys := map[string]ledger.APIKey{
		opsKey:     {ID: uuid.UUID{1}, Name: "ops", Person: "Ada", Scopes: []string{rest.ScopeOps}},
		sellKey:    {ID: uuid.UUID{2}, Name: "box", Person: "Bob", Scopes: []string{rest.ScopeSell}},
		gateKey:    {ID: uuid.UUID{3}, Name: "door", Person: "Mary", Scopes: []string{rest.ScopeGate}},
		financeKey: {ID: uuid.UUID{4}, Name: "desk", Person: "Luca", Scopes: []string{rest.ScopeFinance}},
	}
	key, ok := keys[text]
	if !ok {
		return key, ledger.ErrNotFound
	}
	return key, nil
}

func (n *stubNode) APIKeyList(context.Context) ([]ledger.APIKey, error) { return nil, nil }

func (n *stubNode) APIKeyInsert(context.Context, ledger.APIKey, string) error { return nil }

func (n *stubNode) APIKeyRevoke(context.Context, time.Time, string) (int64, error) { return 0, nil }

func (n *stubNode) Audit(_ context.Context, actor, action, subject string, detail json.RawMessage,
	from netip.Addr) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.audits = append(n.audits, ledger.AuditEntry{ID: int64(len(n.audits) + 1), At: n.now(), Actor: actor,
		Action: action, Subject: subject, Detail: detail, From: from.String()})
	return nil
}

func (n *stubNode) OutboxRetry(_ context.Context, _ time.Time, id int64) (due int64, _ error) {
	for call := range n.calls {
		if id == 0 || id == call {
			delete(n.calls, call)
			due++
		}
	}
	return due, nil
}

func (n *stubNode) Ready() []string { return n.reasons }

func (n *stubNode) ID() string { return "stub" }

type segmentKey struct {
	event   stock.EventID
	segment stock.SegmentNo
}
