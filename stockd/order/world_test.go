package order_test

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/testkit"
	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/internal/testkit/nodetest"
	"ticketrush/ledger"
	"ticketrush/ledger/reconcile"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/contact"
	"ticketrush/stockd/node"
	"ticketrush/stockd/order"
	"ticketrush/stockd/payment/sandbox"
	"ticketrush/stockd/payment/stripe"
	"ticketrush/stockd/payment/stripe/fake"
	"ticketrush/stockd/stock"
	"ticketrush/test/freeport"
)

// The size of each test segment and the price of each seat.
const (
	testSeats = 400
	testRows  = 40

	testFace  = 5000
	testFee   = 300
	testTax   = 20
	testPrice = testFace + testFee + testTax
)

const sandboxSecret = "a secret of the sandbox"

// world is the test fixture: a real node, an event on sale, an order service and the sandbox provider, on a private
// database.
type world struct {
	t             testing.TB
	dsn           string
	node          *node.Node
	event         *node.Event
	ledger        *ledger.DB
	service       *order.Service
	sandbox       *sandbox.Provider
	card          *card
	stripe        *stripe.Provider
	fakeStripe    *fake.Stripe     // the fake server behind the stripe provider
	webhookServer *httptest.Server // receives the sandbox's webhooks
	key           ed25519.PrivateKey

	mu             sync.Mutex
	clock          time.Duration // offset of the service's clock
	clockStep      time.Duration // added to the offset on each read of the clock
	drop           bool          // drop webhooks
	webhookResults []string      // results of the received webhooks

	onIssued func(uuid.UUID) // set before the first order is paid
}

func newWorld(t testing.TB) *world {
	t.Helper()
	return newWorldOf(t, 1)
}

// newWorldOf returns a world whose event has the given number of segments.
func newWorldOf(t testing.TB, segments int) *world {
	t.Helper()
	return newWorldAt(t, segments, ledgertest.Database(t).DSN)
}

// newWorldAt returns a world that uses an existing ledger.
func newWorldAt(t testing.TB, segments int, dsn string) *world {
	t.Helper()
	w := &world{t: t, dsn: dsn, card: newCard(), key: ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))}
	w.startNode(dsn, segments)
	w.startStripe()
	w.webhookServer = httptest.NewServer(http.HandlerFunc(w.webhook))
	t.Cleanup(w.webhookServer.Close)
	var err error
	if w.ledger, err = ledger.Open(t.Context(), dsn, ledger.Options{AllowNoFsync: true}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { w.ledger.Close() })
	if w.sandbox, err = sandbox.New(w.ledger, []byte(sandboxSecret), w.webhookServer.URL); err != nil {
		t.Fatal(err)
	}
	w.service = w.newService()
	w.service.Start()
	t.Cleanup(func() { w.service.Stop() })
	return w
}

// pseudonyms is the contact key that the tests use.
var pseudonyms = contact.Key("pseudonyms of the tests")

// newService returns a new service whose workers are not started.
func (w *world) newService() *order.Service { return w.newServiceWith(func(*order.Config) {}) }

// newServiceWith is like newService but applies change to the configuration.
func (w *world) newServiceWith(change func(*order.Config)) *order.Service {
	return w.newServiceOn(retryingStock{w.node}, change)
}

// newServiceOn is like newServiceWith but uses st as its Stock.
func (w *world) newServiceOn(st order.Stock, change func(*order.Config)) *order.Service {
	w.t.Helper()
	config := order.Config{TicketKeys: []ed25519.PrivateKey{w.key}, Pseudonyms: pseudonyms, PayFor: time.Minute,
		Now: w.now, Every: time.Hour, Issued: w.notifyIssued}
	change(&config)
	s, err := order.New(config, w.ledger, st,
		map[string]order.Provider{sandbox.Name: w.sandbox, cardName: w.card, stripe.Name: w.stripe},
		slog.New(slog.DiscardHandler), nil)
	if err != nil {
		w.t.Fatal(err)
	}
	return s
}

func (w *world) notifyIssued(id uuid.UUID) {
	if w.onIssued != nil {
		w.onIssued(id)
	}
}

func (w *world) now() time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.clock += w.clockStep
	return time.Now().Add(w.clock)
}

func (w *world) setClockAndDrop(clock time.Duration, drop bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.clock, w.drop = clock, drop
}

// startNode starts a node and puts an event on sale, unless the ledger already has one.
func (w *world) startNode(dsn string, segments int) {
	w.t.Helper()
	w.runNode(dsn)
	for _, e := range w.node.Catalog().Events() {
		w.event = e
	}
	if w.event == nil {
		w.putOnSale(segments)
	}
	w.until("the node is ready", func() bool { return len(w.node.Ready()) == 0 })
}

// runNode starts a node for the world, and stops it gracefully when the test ends.
func (w *world) runNode(dsn string) {
	w.t.Helper()
	n := startLoneNode(w.t, dsn)
	w.t.Cleanup(func() { _ = n.Stop(context.Background()) })
	w.node = n
}

// startLoneNode starts a node with default settings and no peers.
func startLoneNode(t testing.TB, dsn string) *node.Node {
	t.Helper()
	return nodetest.Start(t, node.Config{NodeID: "n1", APIAddr: freeport.Addr(), GossipAddr: freeport.Addr(),
		Postgres: dsn, AllowNoFsync: true, PostgresConnections: nodetest.Connections}, nodetest.Options{}).Node
}

// putOnSale puts an event with the given number of segments on sale.
func (w *world) putOnSale(segments int) {
	w.t.Helper()
	w.event = w.createEvent("concert", w.storeChart(segments, testRows, testSeats/testRows))
	w.until("the node is ready", func() bool { return len(w.node.Ready()) == 0 })
}

// storeChart stores a seating chart with one section per segment and returns its ID.
func (w *world) storeChart(segments, rows, rowSeats int) uuid.UUID {
	w.t.Helper()
	var sections []chart.Section
	for i := range segments {
		section := chart.Section{ID: fmt.Sprintf("S%d", i+1), Name: fmt.Sprintf("Stalls %d", i+1), Category: "A"}
		for r := range rows {
			row := chart.Row{Name: fmt.Sprint(r + 1)}
			for s := range rowSeats {
				row.Seats = append(row.Seats, chart.Seat{Name: fmt.Sprint(s + 1), X: float64(s + 20*i), Y: float64(100 + r)})
			}
			section.Rows = append(section.Rows, row)
		}
		sections = append(sections, section)
	}
	text, err := (&chart.Chart{Format: chart.Format, Name: "hall", Width: 1000, Height: 1000,
		Categories: []chart.Category{{Name: "A", Color: "#aa0000"}}, Sections: sections}).Encode()
	if err != nil {
		w.t.Fatal(err)
	}
	info, _, err := w.node.CreateChart(w.t.Context(), chart.Options{}, text, "")
	if err != nil {
		w.t.Fatal(err)
	}
	return info.ID
}

// createEvent puts an event on sale.
func (w *world) createEvent(slug string, chartID uuid.UUID) *node.Event {
	w.t.Helper()
	event, err := w.node.CreateEvent(w.t.Context(), node.NewEvent{
		ChartID: chartID, Slug: slug, Name: "Concert", StartsAt: time.Now().Add(24 * time.Hour), Currency: "EUR",
		OnSale: true, Types: []string{"adult"},
		Tiers: []node.Tier{{Face: testFace, Fee: testFee, Tax: testTax}}, Limits: stock.Limits{stock.DimensionTid: 40},
	})
	if err != nil {
		w.t.Fatal(err)
	}
	return event
}

// waitTimeout detects hangs and does not measure speed.
const waitTimeout = testkit.Timeout

// until polls ok until it returns true, and fails the test on timeout.
func (w *world) until(what string, ok func() bool) {
	w.t.Helper()
	details := func() string { return "pending outbox jobs: " + w.pendingJobs() }
	retry := time.Tick(time.Second)
	testkit.Poller{Timeout: waitTimeout, Interval: 5 * time.Millisecond, Details: details}.Until(w.t, what, func() bool {
		if ok() {
			return true
		}
		select {
		case <-retry:
			w.retryStock()
		default:
		}
		return false
	})
}

// retryStock wakes the outbox if a job that releases seats has failed, which happens when a slow commit keeps the hold
// busy. In production the ticker retries the job; these tests disable it to check that the service wakes its workers.
func (w *world) retryStock() {
	if w.service == nil {
		return
	}
	var failed bool
	if err := w.ledger.SQL().QueryRowContext(w.t.Context(), `SELECT EXISTS (SELECT FROM ledger.outbox
		WHERE topic = 'unsell' AND done_at IS NULL AND last_error IS NOT NULL)`).Scan(&failed); err == nil && failed {
		w.service.CallSoon()
	}
}

// pendingJobs describes the unfinished outbox jobs. A failed job is the usual cause of a timeout.
func (w *world) pendingJobs() (calls string) {
	if w.ledger == nil {
		return "none"
	}
	if err := w.ledger.SQL().QueryRowContext(w.t.Context(), `SELECT coalesce(string_agg(topic || ': ' ||
		coalesce(last_error, 'no error'), '; '), 'none') FROM ledger.outbox WHERE done_at IS NULL`).Scan(&calls); err != nil {
		return err.Error()
	}
	return calls
}

// awaitEmptyOutbox waits until the outbox is empty. A refund is visible at the provider before the ledger records it.
func (w *world) awaitEmptyOutbox() {
	w.t.Helper()
	w.until("the outbox is empty", func() bool {
		return w.count(`SELECT count(*) FROM ledger.outbox WHERE done_at IS NULL`) == 0
	})
}

func (w *world) webhook(rw http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	w.mu.Lock()
	drop := w.drop
	w.mu.Unlock()
	if drop {
		http.Error(rw, "lost", http.StatusBadGateway)
		return
	}
	err := w.service.Webhook(r.Context(), sandbox.Name, body, r.Header)
	w.mu.Lock()
	w.webhookResults = append(w.webhookResults, fmt.Sprint(err))
	w.mu.Unlock()
	if err != nil {
		http.Error(rw, err.Error(), http.StatusBadRequest)
	}
}

func request() stock.Request {
	return stock.Request{Scope: uuid.New(), Key: uuid.New(), Fingerprint: uuid.New()}
}

// retryingStock retries temporary errors with the same idempotency key, as real clients do. A node rejects commands
// that have waited for two seconds, which can happen on a busy machine.
type retryingStock struct{ *node.Node }

// Do implements order.Stock.
func (p retryingStock) Do(ctx context.Context, cmd stock.Command) (stock.Answer, error) {
	for deadline := time.Now().Add(waitTimeout); ; {
		a, err := p.Node.Do(ctx, cmd)
		var moving *node.ErrMoving
		if !errors.Is(err, node.ErrLedgerAway) && !errors.Is(err, node.ErrOverloaded) && !errors.As(err, &moving) ||
			time.Now().After(deadline) {
			return a, err
		}
		select {
		case <-time.After(5 * time.Millisecond):
		case <-ctx.Done():
			return a, err
		}
	}
}

// do runs a command and fails the test unless it succeeds or is a replay.
func (w *world) do(cmd stock.Command) stock.Answer {
	w.t.Helper()
	a, err := retryingStock{w.node}.Do(w.t.Context(), cmd)
	if err != nil || a.Code != stock.CodeOK && a.Code != stock.CodeReplay {
		w.t.Fatalf("command %d: %+v %v", cmd.Kind, a, err)
	}
	return a
}

// newHold returns a new hold of quantity seats.
func (w *world) newHold(segment stock.SegmentNo, quantity int32, ttl time.Duration) stock.HoldView {
	w.t.Helper()
	part := stock.PartitionOf(w.event.Number, segment)
	req := request()
	return *w.do(stock.Command{
		Kind: stock.KindHold, Event: w.event.Number, Segment: segment,
		Hold: stock.NewCoordinatedID(part, req.Scope, req.Key, "hold"), Request: req,
		Ask: stock.Ask{Quantity: quantity, Allocations: stock.AllAllocations},
		TTL: ttl.Milliseconds(), MaxTTL: 2 * ttl.Milliseconds(),
		Quotas: []stock.Quota{{Dimension: stock.DimensionTid, Key: uuid.New(), Limit: 10}},
	}).Hold
}

// openOrder returns a new order on a new hold.
func (w *world) openOrder(quantity int32, ttl time.Duration) ledger.Order {
	w.t.Helper()
	return w.openOrderIn(1, quantity, ttl)
}

func (w *world) openOrderIn(segment stock.SegmentNo, quantity int32, ttl time.Duration) ledger.Order {
	w.t.Helper()
	return w.orderOf(w.newHold(segment, quantity, ttl))
}

// orderOf opens an order on a hold at the default test price.
func (w *world) orderOf(hold stock.HoldView) ledger.Order {
	w.t.Helper()
	return w.pricedOrder(hold, stock.OrderLine{Face: testFace, Fee: testFee, Tax: testTax})
}

// pricedOrder opens an order on a hold with one price per seat. The last price applies to any remaining seats.
func (w *world) pricedOrder(hold stock.HoldView, prices ...stock.OrderLine) ledger.Order {
	w.t.Helper()
	req := request()
	var lines []stock.OrderLine
	for i, s := range hold.Seats {
		line := prices[min(i, len(prices)-1)]
		line.Seat = s.Seat
		lines = append(lines, line)
	}
	o, a, err := w.service.Open(w.t.Context(), order.OpenRequest{
		ID: stock.NewCoordinatedID(stock.CoordinatorOf(hold.ID), req.Scope, req.Key, "order"), Request: req, Hold: hold,
		Lines: lines, Currency: "EUR", Email: "ada@example.org", ClientIP: "192.0.2.1",
	})
	if err != nil || a.Code != stock.CodeOK && a.Code != stock.CodeReplay {
		w.t.Fatalf("open: %+v %v", a, err)
	}
	return o
}

// sandboxOrder opens an order and starts its payment at the sandbox.
func (w *world) sandboxOrder(quantity int32, ttl time.Duration) (ledger.Order, ledger.Payment) {
	w.t.Helper()
	o := w.openOrder(quantity, ttl)
	p, again, err := w.service.StartPayment(w.t.Context(), o.ID, uuid.New(), sandbox.Name, "/tickets")
	if err != nil || again {
		w.t.Fatalf("StartPayment: replay %v, error %v", again, err)
	}
	return o, p
}

// submitPayPage submits an action on the sandbox's payment page.
func (w *world) submitPayPage(p ledger.Payment, action string) {
	w.t.Helper()
	r := httptest.NewRequest(http.MethodPost, p.PayUrl, strings.NewReader(`{"action":"`+action+`"}`))
	r.Header.Set("Content-Type", "application/json")
	rec := httptest.NewRecorder()
	w.sandbox.Handler().ServeHTTP(rec, r)
	if rec.Code != http.StatusOK {
		w.t.Fatalf("the payment page returned %d: %s", rec.Code, rec.Body)
	}
}

func (w *world) state(id uuid.UUID) order.State {
	w.t.Helper()
	o, err := w.service.Get(w.t.Context(), id)
	if err != nil {
		w.t.Fatal(err)
	}
	return o.State
}

// awaitState waits until an order reaches want. It does not run the workers.
func (w *world) awaitState(id uuid.UUID, want order.State) {
	w.t.Helper()
	w.until("the order is "+want.String(), func() bool { return w.state(id) == want })
}

func (w *world) sandboxState(p ledger.Payment) string {
	w.t.Helper()
	s, err := w.sandbox.Status(w.t.Context(), p.ProviderRef)
	if err != nil {
		w.t.Fatal(err)
	}
	return s.State
}

// awaitSandboxState waits until the workers have brought a sandbox payment to the wanted state.
func (w *world) awaitSandboxState(p ledger.Payment, want string) {
	w.t.Helper()
	w.until("the payment is "+want+" at the provider", func() bool { return w.sandboxState(p) == want })
}

// paymentEvent builds a provider's event for a payment.
func paymentEvent(id, kind string, p ledger.Payment) ledger.PaymentFact {
	return ledger.PaymentFact{Provider: p.Provider, ID: id, Ref: p.ProviderRef, Kind: kind,
		Amount: p.Amount, Currency: p.Currency}
}

// applyEvent applies a payment event directly to the ledger, bypassing the service, and returns the verdict.
func (w *world) applyEvent(f ledger.PaymentFact) ledger.FactVerdict {
	w.t.Helper()
	v, err := w.ledger.PaymentTake(w.t.Context(), []ledger.PaymentFact{f}, w.now())
	if err != nil {
		w.t.Fatal(err)
	}
	return v[0]
}

func (w *world) tidy(s *order.Service) {
	w.t.Helper()
	if err := s.Tidy(w.t.Context()); err != nil {
		w.t.Fatal(err)
	}
}

// mustReconcile fails the test if the ledger has any discrepancy.
func (w *world) mustReconcile() {
	w.t.Helper()
	r, err := reconcile.Run(w.t.Context(), w.ledger, reconcile.Options{})
	if err != nil {
		w.t.Fatal(err)
	}
	if !r.OK {
		text, _ := json.MarshalIndent(r.Checks, "", " ")
		w.t.Errorf("the ledger does not reconcile: %s", text)
	}
}
