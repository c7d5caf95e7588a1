package node

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/stockd/stock"
)

// BenchmarkDurableHolds measures committed holds with 1 and 3 in-process nodes and a durable local Postgres. With 3
// nodes, two thirds of the commands are forwarded.
//
//	go test ./stockd/node -run '^$' -bench DurableHolds -benchtime 5s
func BenchmarkDurableHolds(b *testing.B) {
	for _, c := range []struct {
		nodes int
		fans  []int
	}{{1, []int{1, 8, 64}}, {3, []int{64}}} {
		b.Run(fmt.Sprint("nodes=", c.nodes), func(b *testing.B) {
			h := newBenchSale(b, c.nodes)
			for _, fans := range c.fans {
				b.Run(fmt.Sprint("fans=", fans), func(b *testing.B) { h.runClosedLoop(b, fans) })
			}
		})
	}
}

// BenchmarkDurableFlatOut measures the peak throughput of 256 concurrent buyers. It then measures a minimal flush that
// only checks the fence and writes the seats; x/full is the ratio of the two rates.
func BenchmarkDurableFlatOut(b *testing.B) {
	h, full := newBenchSale(b, 1), 0.0
	b.Run("flush=full", func(b *testing.B) { full = h.runClosedLoop(b, 256) })
	h.makeBare(b)
	b.Run("flush=bare", func(b *testing.B) {
		if bare := h.runClosedLoop(b, 256); full > 0 {
			b.ReportMetric(bare/full, "x/full")
		}
	})
}

// BenchmarkDurableOpen applies an open-loop load with random arrivals, averaging 1,000 and 3,000 commands per second.
// The latency of a hold is measured from its scheduled start.
func BenchmarkDurableOpen(b *testing.B) {
	h := newBenchSale(b, 3)
	for _, rate := range []float64{1000, 3000} {
		b.Run(fmt.Sprintf("nodes=3/rate=%.0f", rate), func(b *testing.B) { h.runOpenLoop(b, rate) })
	}
}

// benchSale is a cluster with one event on sale.
type benchSale struct {
	*gang
	event *Event
}

func newBenchSale(b *testing.B, nodes int) *benchSale {
	b.Helper()
	dsn := ledgertest.StartServer(b).DSN("postgres")
	// One flush connection, like the demo's nodes, which share a machine.
	g := startGang(&gang{t: b, dsn: dsn, lanes: 1}, nodes)
	h := &benchSale{gang: g, event: g.putOnSale("bench", 60, 20, 25)} // 30,000 seats
	b.Cleanup(func() {
		for _, m := range g.nodes {
			m.kill()
		}
	})
	return h
}

// makeBare replaces the ledger's flush function with a minimal one.
func (h *benchSale) makeBare(b *testing.B) {
	b.Helper()
	db := h.nodes[0].Ledger().SQL()
	var arguments string
	if err := db.QueryRow(`SELECT pg_get_function_arguments('ledger.flush'::regproc)`).Scan(&arguments); err != nil {
		b.Fatal(err)
	}
	if _, err := db.Exec(`CREATE OR REPLACE FUNCTION ledger.flush(` + arguments + `) RETURNS bytea LANGUAGE plpgsql AS $$
DECLARE n int;
BEGIN
	UPDATE ledger.part p SET applied_seq = w.seq FROM unnest(w_part, w_epoch, w_seq) w(part, epoch, seq)
	 WHERE p.part = w.part AND p.epoch = w.epoch AND p.session = p_session AND p.applied_seq = w.seq - 1;
	GET DIAGNOSTICS n = ROW_COUNT;
	IF n <> cardinality(w_part) THEN RAISE EXCEPTION 'fenced'; END IF;
	UPDATE ledger.seats t SET state = s.t, ver = s.ver, hold = CASE WHEN s.t > 0 THEN o_hold[s.op] END
	  FROM unnest(s_op, s_seat, s_ver, s_to) s(op, seat, ver, t) WHERE t.event = o_event[s.op] AND t.seat = s.seat AND
	  	t.ver = s.ver - 1;
	GET DIAGNOSTICS n = ROW_COUNT;
	IF n <> cardinality(s_op) THEN RAISE EXCEPTION 'other seats'; END IF;
	RETURN decode(repeat('0001', cardinality(w_part)) || repeat('0000', cardinality(o_kind)), 'hex');
END $$`); err != nil {
		b.Fatal(err)
	}
}

// holdAndRelease holds two seats and releases them, so that the hall never fills, and returns both latencies. from is
// the scheduled start.
func (h *benchSale) holdAndRelease(b *testing.B, no int, from time.Time) (took [2]time.Duration) {
	m := h.nodes[no%len(h.nodes)]
	cmd := newHold(h.event, stock.SegmentNo(1+no%60), 2)
	if !doUntilResponse(m, cmd) {
		b.Error("a hold was rejected")
	}
	took[0] = time.Since(from)
	from = time.Now()
	if !doUntilResponse(m, releaseOf(cmd)) {
		b.Error("a release was rejected")
	}
	took[1] = time.Since(from)
	return took
}

// runClosedLoop has each buyer hold and release without pausing. It returns the commands per second.
func (h *benchSale) runClosedLoop(b *testing.B, fans int) float64 {
	took := make([][]time.Duration, fans)
	var all sync.WaitGroup
	b.ResetTimer()
	for i := range fans {
		all.Go(func() {
			for no := i; no < b.N && !b.Failed(); no += fans {
				t := h.holdAndRelease(b, no, time.Now())
				took[i] = append(took[i], t[:]...)
			}
		})
	}
	all.Wait()
	return report(b, slices.Concat(took...), "p50-ms", "p99-ms")
}

// runOpenLoop starts holdAndRelease at random intervals. perSecond counts both holds and releases.
func (h *benchSale) runOpenLoop(b *testing.B, perSecond float64) {
	rng := rand.New(rand.NewPCG(1, 2))
	took := make([][2]time.Duration, b.N)
	var all sync.WaitGroup
	b.ResetTimer()
	at := time.Now()
	for no := range b.N {
		at = at.Add(time.Duration(rng.ExpFloat64() * 2 / perSecond * float64(time.Second)))
		<-time.After(time.Until(at))
		due := at
		all.Go(func() { took[no] = h.holdAndRelease(b, no, due) })
	}
	all.Wait()
	holds := make([]time.Duration, 0, b.N)
	for _, t := range took {
		holds = append(holds, t[0])
	}
	report(b, holds, "hold-p50-ms", "hold-p99-ms")
	b.ReportMetric(2*float64(b.N)/b.Elapsed().Seconds(), "commands/s")
}

func report(b *testing.B, all []time.Duration, p50, p99 string) float64 {
	elapsed := b.Elapsed()
	b.StopTimer()
	if len(all) == 0 {
		return 0
	}
	slices.Sort(all)
	perSecond := float64(len(all)) / elapsed.Seconds()
	b.ReportMetric(perSecond, "commands/s")
	b.ReportMetric(float64(all[len(all)/2].Microseconds())/1000, p50)
	b.ReportMetric(float64(all[len(all)*99/100].Microseconds())/1000, p99)
	return perSecond
}

// doUntilResponse retries a command until it gets a result, and reports whether it succeeded. On a busy machine the
// ledger can stall for longer than a command's timeout.
func doUntilResponse(m *member, cmd stock.Command) bool {
	for {
		a, err := m.Do(context.Background(), cmd)
		if err == nil {
			return a.Code == stock.CodeOK || a.Code == stock.CodeReplay
		}
	}
}
