package node

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	dto "github.com/prometheus/client_model/go"

	"ticketrush/internal/testkit"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// panickingEngine is a segment whose Apply panics. Its event is not in the ledger, so it disappears when the partition
// is reloaded.
type panickingEngine struct{ owner.Engine }

func (panickingEngine) Apply(stock.Command, int64) stock.Effect { panic("a bug") }

// panickingEvent is the event number of a panickingEngine.
const panickingEvent stock.EventID = 1 << 20

// One engine panics while buyers use six partitions. Its partition is reloaded and sells again, its pending requests
// get a response, and the other partitions neither move nor reject requests.
func TestPanicReloadsOnePartition(t *testing.T) {
	t.Parallel()
	g := newStableGang(t, database(t), 1)
	e := g.putOnSale("sick", 6, 10, 20)
	n, faulty := g.nodes[0], stock.PartitionOf(e.Number, 1)
	hold := newHold(e, 1, 2)
	g.mustDo(n, hold)
	epochs := map[stock.PartitionID]int64{}
	for s := range stock.SegmentNo(6) {
		part := stock.PartitionOf(e.Number, s+1)
		epochs[part] = n.local[part].Load()
	}
	var fans sync.WaitGroup
	var served atomic.Int64
	begun := make(chan struct{}, 6)
	for s := range stock.SegmentNo(6) {
		fans.Go(func() {
			for turn := range 40 {
				cmd := newHold(e, s+1, 1)
				if stock.PartitionOf(e.Number, s+1) == faulty {
					g.mustDo(n, cmd) // retries while the partition reloads
				} else if a, err := n.Do(t.Context(), cmd); err != nil || a.Code != stock.CodeOK {
					t.Errorf("unaffected segment %d: got %+v, %v, want CodeOK", s+1, a, err)
				}
				served.Add(1)
				if turn == 5 {
					begun <- struct{}{}
				}
			}
		})
	}
	for range 6 {
		<-begun
	}
	if err := n.injectPanic(t.Context(), owner.PartEpoch{Part: faulty, Epoch: epochs[faulty]}); !errors.Is(err,
		ErrFailed) {
		t.Errorf("the request that panicked returned %v, want ErrFailed", err)
	}
	fans.Wait()
	// all requests for the partition may have finished before the panic
	testkit.Until(t, "the faulty partition is reloaded", func() bool { return n.local[faulty].Load() != 0 })
	for part, epoch := range epochs {
		if now := n.local[part].Load(); (now > epoch) != (part == faulty) {
			t.Errorf("partition %d (only %d should reload) went from epoch %d to %d", part, faulty, epoch, now)
		}
	}
	if view, ok, err := n.Find(context.Background(), hold.Hold); !ok || err != nil || len(view.Seats) != 2 {
		t.Errorf("Find of the earlier hold = %+v, %v, %v, want 2 seats", view, ok, err)
	}
	alarms := n.Status().Alarms
	if len(alarms) != 1 || alarms[0].Kind != "panic" || alarms[0].Part != faulty ||
		!strings.Contains(alarms[0].Text, "a bug") {
		t.Errorf("alarms: %+v", alarms)
	}
	var metric dto.Metric
	if err := n.metrics.alarms.WithLabelValues("panic").Write(&metric); err != nil || metric.GetCounter().GetValue() != 1 {
		t.Errorf("stockd_alarms_total{kind=panic}: %v %v", metric.GetCounter(), err)
	}
	g.reconcile()
}

// injectPanic loads a panickingEngine into a partition, sends it a command and returns the command's error.
func (n *Node) injectPanic(ctx context.Context, part owner.PartEpoch) error {
	for range claimPermits { // take all permits to block the real load
		n.claims <- struct{}{}
		defer func() { <-n.claims }()
	}
	answer := make(chan error, 1)
	go func() {
		_, err := n.doLocal(ctx, part.Part, stock.Command{Kind: stock.KindHold, Event: panickingEvent, Segment: 1}, 0)
		answer <- err
	}()
	for no := uint64(1); ; no = no%100 + 1 { // the core accepts only the number that it assigned to the load
		n.post(owner.Loaded{Added: true, No: no,
			Parts: []owner.LoadedPart{{Part: part.Part, Epoch: part.Epoch, Segments: []owner.LoadedSegment{
				{Event: panickingEvent, Segment: 1, Engine: panickingEngine{stock.NewArea(panickingEvent, 1, 1)}},
			}}}})
		select {
		case err := <-answer:
			return err
		default:
		}
	}
}
