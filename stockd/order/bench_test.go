package order_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/bound"
	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/payment"
	"ticketrush/stockd/payment/sandbox"
	"ticketrush/stockd/stock"
)

// paidOrders is the number of orders in one iteration.
const paidOrders = 2000

// BenchmarkPaid measures two-seat orders from the signed webhook to the committed tickets: verify, decide, sell,
// capture, issue. The node, a durable Postgres and the sandbox provider are real and share the machine with the
// clients. Holding, pinning and authorising are not timed. Latency is measured from a webhook's scheduled send time.
//
//   - closed: a closed loop with 64 concurrent webhooks.
//   - open: random arrivals at 800 a second, regardless of response times.
//
// Rates and latencies depend on the machine, so the bounds are on the work of the ledger.
func BenchmarkPaid(b *testing.B) {
	for _, c := range []struct {
		seats  int32
		walMax float64 // kB
	}{{2, 14}, {4, 18}} {
		b.Run(fmt.Sprintf("closed/seats=%d", c.seats), func(b *testing.B) {
			for b.Loop() {
				t := newPaidBench(b, c.seats)
				each := t.measure(b, func() { parallel(64, paidOrders, func(i int) { t.sendWebhook(i, time.Now()) }) })
				what := fmt.Sprintf("a paid order of %d seats, ", c.seats)
				bound.AtMost(b, what+"kB of WAL", each.wal/1000, c.walMax)
				bound.AtMost(b, what+"writing transactions", each.transactions, 1)
			}
		})
	}
	b.Run("open/seats=2/rate=800", func(b *testing.B) {
		for b.Loop() {
			t := newPaidBench(b, 2)
			t.measure(b, func() { t.sendAtRate(800) })
		}
	})
}

// paidBench is a world whose orders are waiting for their payment webhooks.
type paidBench struct {
	*world
	orders []ledger.Order
	bodies [][]byte
	began  []time.Time
	client *http.Client

	mu     sync.Mutex
	index  map[uuid.UUID]int
	took   []time.Duration
	issued chan struct{} // closed when all orders are issued

	server string // the PID of Postgres
}

func newPaidBench(b *testing.B, seats int32) *paidBench {
	b.Helper()
	server := ledgertest.StartServer(b)
	segments := (paidOrders*int(seats)+int(seats)*64)/testSeats + 4
	t := &paidBench{
		world: newWorldAt(b, segments, server.DSN("postgres")), orders: make([]ledger.Order, paidOrders),
		bodies: make([][]byte, paidOrders), began: make([]time.Time, paidOrders),
		client: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 256}}, index: map[uuid.UUID]int{},
		issued: make(chan struct{}),
	}
	payments := make([]ledger.Payment, paidOrders)
	parallel(32, paidOrders, func(i int) {
		t.orders[i] = t.openOrderIn(stock.SegmentNo(i%segments+1), seats, time.Hour)
		var err error
		if payments[i], _, err = t.service.StartPayment(b.Context(), t.orders[i].ID, uuid.New(), sandbox.Name,
			"/"); err != nil {
			b.Error(err)
		}
	})
	for i, p := range payments {
		t.index[t.orders[i].ID] = i
		t.bodies[i], _ = json.Marshal(map[string]any{
			"id": p.ProviderRef + ":authorized", "payment": p.ProviderRef, "type": order.PaymentAuthorized, "amount": p.Amount,
			"currency": p.Currency, "at": time.Now().Unix(),
		})
	}
	if _, err := t.ledger.SQL().ExecContext(b.Context(),
		`UPDATE ledger.sandbox_payments SET state = 'authorized'`); err != nil {
		b.Fatal(err)
	}
	t.onIssued = t.done
	t.server = strconv.Itoa(server.Pid())
	return t
}

func (t *paidBench) done(id uuid.UUID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.took = append(t.took, time.Since(t.began[t.index[id]]))
	if len(t.took) == len(t.orders) {
		close(t.issued)
	}
}

// sendWebhook posts the payment webhook for order i.
func (t *paidBench) sendWebhook(i int, at time.Time) {
	t.mu.Lock()
	t.began[i] = at
	t.mu.Unlock()
	req, _ := http.NewRequest(http.MethodPost, t.webhookServer.URL, bytes.NewReader(t.bodies[i]))
	req.Header.Set("Sandbox-Signature", payment.Signature([]byte(sandboxSecret), t.bodies[i], time.Now()))
	resp, err := t.client.Do(req)
	if err != nil {
		t.t.Error(err)
		return
	}
	_, _ = io.Copy(io.Discard, resp.Body)
	resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		t.t.Errorf("webhook status = %s, want 200", resp.Status)
	}
}

// sendAtRate posts all webhooks at random intervals.
func (t *paidBench) sendAtRate(perSecond float64) {
	rng := rand.New(rand.NewPCG(1, 2))
	var all sync.WaitGroup
	at := time.Now()
	for i := range paidOrders {
		at = at.Add(time.Duration(rng.ExpFloat64() / perSecond * float64(time.Second)))
		<-time.After(time.Until(at))
		due := at
		all.Go(func() { t.sendWebhook(i, due) })
	}
	all.Wait()
}

// ledgerWork is the work of a Postgres server: transactions that write, and bytes of WAL.
type ledgerWork struct{ transactions, wal float64 }

func (t *paidBench) readWork() ledgerWork {
	return ledgerWork{float64(t.count(`SELECT pg_snapshot_xmax(pg_current_snapshot())::text::bigint`)),
		float64(t.count(`SELECT (pg_current_wal_insert_lsn() - '0/0')::bigint`))}
}

// measure calls send and waits until all orders are issued. It reports the times, and returns the work per order.
func (t *paidBench) measure(b *testing.B, send func()) ledgerWork {
	used := func() time.Duration { return cpuTime(t.server) + cpuTime(strconv.Itoa(os.Getpid())) }
	before, cpu, begin := t.readWork(), used(), time.Now()
	send()
	b.ReportMetric(paidOrders/time.Since(begin).Seconds(), "paid/s")
	t.awaitIssued(b)
	b.ReportMetric(paidOrders/time.Since(begin).Seconds(), "issued/s")
	b.ReportMetric((used()-cpu).Seconds()*1000/paidOrders, "cpu-ms/order")
	after := t.readWork()
	slices.Sort(t.took)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(t.took[paidOrders/2].Seconds()*1000, "p50-ms")
	b.ReportMetric(t.took[paidOrders*99/100].Seconds()*1000, "p99-ms")
	t.mustReconcile()
	return ledgerWork{(after.transactions - before.transactions) / paidOrders, (after.wal - before.wal) / paidOrders}
}

func (t *paidBench) awaitIssued(b *testing.B) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for until := time.After(time.Minute); ; {
		select {
		case <-t.issued:
			return
		case <-tick.C: // sweep the orders that exceeded the concurrency limit
			t.tidy(t.service)
		case <-until:
			b.Fatal("not all orders were issued")
		}
	}
}

// parallel calls do for each i in [0, n) on the given number of goroutines.
func parallel(workers, n int, do func(i int)) {
	var next atomic.Int64
	var wg sync.WaitGroup
	for range workers {
		wg.Go(func() {
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				do(i)
			}
		})
	}
	wg.Wait()
}

// cpuTime returns the CPU time of a process and its children on Linux, and 0 on other systems.
func cpuTime(pid string) (sum time.Duration) {
	processes, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, path := range processes {
		text, _ := os.ReadFile(path)
		fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
		if len(fields) < 13 || fields[1] != pid && filepath.Base(filepath.Dir(path)) != pid {
			continue
		}
		for _, field := range fields[11:13] {
			ticks, _ := strconv.Atoi(field)
			sum += time.Duration(ticks) * time.Second / 100 // USER_HZ
		}
	}
	return sum
}
