//go:build fault

package order_test

import (
	"bufio"
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/testkit"
	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/payment/stripe"
	"ticketrush/stockd/payment/stripe/fake"
)

// Settings that make the test binary run as the child process: its ledger and the URL of the fake Stripe.
const (
	childLedger = "TICKETRUSH_KILL_LEDGER"
	childStripe = "TICKETRUSH_KILL_STRIPE"
	childMark   = "child listening on "
)

// prepared identifies an order that is waiting for its payment.
type prepared struct {
	Order uuid.UUID
	Ref   string // Stripe's reference for the payment
}

// TestKillChild is the child process of TestKillAtEachStatement. It runs a node, an order service and a webhook
// endpoint.
func TestKillChild(t *testing.T) {
	dsn := os.Getenv(childLedger)
	if dsn == "" {
		return // not a child
	}
	w := &world{t: t, key: ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))}
	w.startNode(dsn, 1)
	w.useStripe(os.Getenv(childStripe))
	var err error
	if w.ledger, err = ledger.Open(t.Context(), dsn, ledger.Options{AllowNoFsync: true}); err != nil {
		t.Fatal(err)
	}
	w.service, err = order.New(order.Config{TicketKeys: []ed25519.PrivateKey{w.key}, Pseudonyms: pseudonyms,
		PayFor: time.Minute, Every: 200 * time.Millisecond}, w.ledger, w.node,
		map[string]order.Provider{stripe.Name: w.stripe}, slog.New(slog.DiscardHandler), nil)
	if err != nil {
		t.Fatal(err)
	}
	w.service.Start()
	mux := http.NewServeMux()
	mux.HandleFunc("POST /prepare", func(rw http.ResponseWriter, _ *http.Request) {
		o, p := w.stripeOrder(1)
		_ = json.NewEncoder(rw).Encode(prepared{Order: o.ID, Ref: p.ProviderRef})
	})
	mux.HandleFunc("POST /webhook", func(rw http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if err := w.service.Webhook(r.Context(), stripe.Name, body, r.Header); err != nil {
			http.Error(rw, err.Error(), http.StatusServiceUnavailable)
		}
	})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	fmt.Println(childMark + l.Addr().String())
	_ = http.Serve(l, mux) // until it is killed
}

// childProcess is a running child process.
type childProcess struct {
	cmd    *exec.Cmd
	url    string
	exited chan struct{} // closed when the process has ended
}

func startChild(t *testing.T, dsn, stripeURL string) *childProcess {
	t.Helper()
	p := &childProcess{cmd: exec.Command(os.Args[0], "-test.run=^TestKillChild$", "-test.count=1", "-test.timeout=5m"),
		exited: make(chan struct{})}
	p.cmd.Env = append(os.Environ(), childLedger+"="+dsn, childStripe+"="+stripeURL)
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	var errs bytes.Buffer
	p.cmd.Stderr = &errs
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	output := ""
	for lines := bufio.NewScanner(out); p.url == "" && lines.Scan(); {
		output += lines.Text() + "\n"
		if addr, ok := strings.CutPrefix(lines.Text(), childMark); ok {
			p.url = "http://" + addr
		}
	}
	go func() {
		_, _ = io.Copy(io.Discard, out)
		_ = p.cmd.Wait()
		close(p.exited)
	}()
	t.Cleanup(p.kill)
	if p.url == "" {
		t.Fatalf("the child process did not start:\n%s%s", output, errs.String())
	}
	return p
}

// kill sends SIGKILL to the process.
func (p *childProcess) kill() {
	_ = p.cmd.Process.Kill()
	<-p.exited
}

// post sends a request to the child. It returns the response body and whether the request succeeded.
func (p *childProcess) post(path string, body []byte, signature string) ([]byte, bool) {
	ctx, cancel := context.WithTimeout(context.Background(), testkit.Timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, p.url+path, bytes.NewReader(body))
	if err != nil {
		return nil, false
	}
	req.Header.Set("Stripe-Signature", signature)
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, false
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	return answer, err == nil && resp.StatusCode == http.StatusOK
}

// Kills the process before and after each statement between the webhook and the tickets, and the capture. Recovery
// relies only on a restart and on Stripe's retry of unacknowledged webhooks. Each order must be issued and captured
// once, and the ledger must reconcile.
func TestKillAtEachStatement(t *testing.T) {
	t.Parallel()
	db := ledgertest.Database(t)
	proxy, dsn := startKillProxy(t, db.DSN)
	provider := &fake.Stripe{}
	server := httptest.NewServer(proxy.wrapProvider(provider))
	defer server.Close()
	l, err := ledger.Open(t.Context(), db.DSN, ledger.Options{AllowNoFsync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	w := &world{t: t, ledger: l}
	shop := startChild(t, dsn, server.URL)
	// Every order takes the required steps. Any other query that names the order or its payment is added when it is seen.
	required := []string{"PaymentsNamed", "PaymentTake", "Flush", captureStep, "Issue"}
	steps, kills := slices.Clone(required), 0
	for i := 0; i < len(steps); i++ {
		for _, after := range []bool{false, true} {
			answer, ok := shop.post("/prepare", nil, "")
			var o prepared
			if err := json.Unmarshal(answer, &o); !ok || err != nil {
				t.Fatalf("no order: %s, %v", answer, err)
			}
			pi := provider.Pay(o.Ref)
			body, signature := provider.Event("payment_intent.amount_capturable_updated", provider.Get(pi), time.Now())
			proxy.arm(killPlan{step: steps[i], after: after, marks: []string{o.Order.String(), pi}, kill: shop.kill})
			_, acknowledged := shop.post("/webhook", body, signature)
			w.until("the order is issued or the child has exited", func() bool {
				select {
				case <-shop.exited:
					return true
				default:
					return w.storedState(o.Order) == order.Issued
				}
			})
			killed, related := proxy.disarm()
			for _, step := range related {
				if !slices.Contains(steps, step) {
					steps = append(steps, step)
				}
			}
			at := fmt.Sprintf("%s (after response: %v)", steps[i], after)
			if !killed {
				if i < len(required) {
					t.Errorf("no kill at %s", at)
				}
				continue
			}
			<-shop.exited
			kills++
			shop = startChild(t, dsn, server.URL)
			if !acknowledged {
				if _, ok := shop.post("/webhook", body, signature); !ok {
					t.Errorf("killed at %s: the redelivered webhook was rejected", at)
				}
			}
			w.until("the order is issued", func() bool { return w.storedState(o.Order) == order.Issued })
			if got := provider.Get(pi)["status"]; got != "succeeded" {
				t.Errorf("killed at %s: payment status = %s, want succeeded", at, got)
			}
		}
	}
	shop.kill()
	t.Logf("%d kills at %v", kills, steps)
	if kills < 10 {
		t.Errorf("got %d kills, want at least 10", kills)
	}
	w.mustReconcile()
}

// storedState returns an order's state from the ledger.
func (w *world) storedState(id uuid.UUID) order.State {
	o, err := w.ledger.OrderGet(w.t.Context(), id)
	if err != nil {
		w.t.Fatal(err)
	}
	return o.State
}
