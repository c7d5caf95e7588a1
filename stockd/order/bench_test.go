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

	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/payment"
	"ticketrush/stockd/payment/sandbox"
	"ticketrush/stockd/stock"
)

// Performance targets for the paid path, on two cores shared with Postgres.
const (
	boundPerSecond = 800.0
	boundP99       = 200 * time.Millisecond
)

// BenchmarkPaid measures two-seat orders from the signed webhook to the committed tickets: verify, decide, sell,
// capture, issue. The node, a durable Postgres and the sandbox provider are real and share the machine with the
// clients. Holding, pinning and authorising are not timed. Latency is measured from a webhook's scheduled send time.
//
//   - closed: a closed loop with 64 concurrent webhooks.
//   - open: random arrivals at the target rate, regardless of response times.
//
// go test ./stockd/order -run '^$' -bench Paid -benchtime 2000x
func BenchmarkPaid(b *testing.B) {
	for _, seats := range []int32{2, 4} {
		b.Run(fmt.Sprintf("closed/seats=%d", seats), func(b *testing.B) { newPaidBench(b, seats).closed(b, 64) })
	}
	b.Run("open/seats=2/rate=800", func(b *testing.B) { newPaidBench(b, 2).open(b, boundPerSecond) })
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

	server string        // the PID of Postgres
	spent  time.Duration // CPU time used before the first webhook
}

func newPaidBench(b *testing.B, seats int32) *paidBench {
	b.Helper()
	server := ledgertest.StartServer(b)
	segments := (b.N*int(seats)+int(seats)*64)/testSeats + 4
	t := &paidBench{
		world: newWorldAt(b, segments, server.DSN("postgres")), orders: make([]ledger.Order, b.N),
		bodies: make([][]byte, b.N), began: make([]time.Time, b.N),
		client: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 256}}, index: map[uuid.UUID]int{},
		issued: make(chan struct{}),
	}
	payments := make([]ledger.Payment, b.N)
	parallel(32, b.N, func(i int) {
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

func (t *paidBench) closed(b *testing.B, atOnce int) {
	t.spent = cpuTime(t.server) + cpuTime(strconv.Itoa(os.Getpid()))
	b.ResetTimer()
	parallel(atOnce, b.N, func(i int) { t.sendWebhook(i, time.Now()) })
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "paid/s")
	t.report(b)
}

func (t *paidBench) open(b *testing.B, perSecond float64) {
	rng := rand.New(rand.NewPCG(1, 2))
	var all sync.WaitGroup
	t.spent = cpuTime(t.server) + cpuTime(strconv.Itoa(os.Getpid()))
	b.ResetTimer()
	at := time.Now()
	for i := range b.N {
		at = at.Add(time.Duration(rng.ExpFloat64() / perSecond * float64(time.Second)))
		<-time.After(time.Until(at))
		due := at
		all.Go(func() { t.sendWebhook(i, due) })
	}
	all.Wait()
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "paid/s")
	t.report(b)
}

// report waits until all orders are issued and reports the results.
func (t *paidBench) report(b *testing.B) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for done, until := false, time.After(time.Minute); !done; {
		select {
		case <-t.issued:
			done = true
		case <-tick.C: // sweep the orders that exceeded the concurrency limit
			t.tidy(t.service)
		case <-until:
			b.Fatal("not all orders were issued")
		}
	}
	rate := float64(b.N) / b.Elapsed().Seconds()
	b.StopTimer()
	if cpu := cpuTime(t.server) + cpuTime(strconv.Itoa(os.Getpid())) - t.spent; cpu > 0 {
		b.ReportMetric(float64(cpu.Microseconds())/1000/float64(b.N), "cpu-ms/order")
	}
	slices.Sort(t.took)
	p99 := t.took[len(t.took)*99/100]
	b.ReportMetric(rate, "issued/s")
	b.ReportMetric(rate/boundPerSecond, "of-bound")
	b.ReportMetric(float64(t.took[len(t.took)/2].Microseconds())/1000, "p50-ms")
	b.ReportMetric(float64(p99.Microseconds())/1000, "p99-ms")
	b.ReportMetric(float64(p99)/float64(boundP99), "p99-of-bound")
	t.mustReconcile()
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
