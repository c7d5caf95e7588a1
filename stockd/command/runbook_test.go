//go:build fault

package command

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"ticketrush/client/shop"
	"ticketrush/internal/pgtest"
	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/payment/stripe/fake"
	"ticketrush/test/freeport"
)

// recoverySite is a ledger that can lose commits, with two nodes that sell through a fake Stripe.
type recoverySite struct {
	*manual
	postgres *pgtest.Server
	nodes    []*testNode
	stripe   *fake.Stripe
	api      *shop.Client
}

func newRecoverySite(t *testing.T) *recoverySite {
	t.Helper()
	ctx := t.Context()
	text, err := os.ReadFile("../../docs/operate/high-availability.md")
	check(t, err)
	_, runbook, _ := strings.Cut(string(text), "\n## Recover from a halt\n")
	runbook, _, _ = strings.Cut(runbook, "\n## ")
	s := &recoverySite{manual: &manual{t: t, text: runbook, dir: t.TempDir()}, stripe: &fake.Stripe{}}
	testkit.NeedPostgres(t)
	s.postgres, err = pgtest.Start(ctx)
	check(t, err)
	t.Cleanup(func() { _ = s.postgres.Close() })
	owner := pgtest.DSN("postgres", s.postgres.Addr())
	_, err = ledger.Migrate(ctx, owner)
	check(t, err)
	check(t, s.postgres.Exec(ctx, "postgres", "CREATE ROLE stockd_node LOGIN IN ROLE ledger_stockd, ledger_checkout"))
	bank := httptest.NewServer(s.stripe)
	t.Cleanup(bank.Close)
	program, err := os.Executable()
	check(t, err)
	check(t, os.Symlink(program, s.dir+"/stockd")) // TestMain recognizes the name
	for name, text := range map[string]string{"owner.dsn": owner, "stripe.key": fake.Key, "stripe.whsec": fake.Secret,
		"postgres.dsn": strings.Replace(owner, "user=postgres", "user=stockd_node", 1)} {
		s.write(name, text)
	}
	s.shell(`./stockd keys new --out secrets; ./stockd keys internal --out internal
		STOCKD_POSTGRES_FILE=owner.dsn ./stockd apikey create ops --person test --role ops --out api.key`)
	addrs := freeport.Addrs(6)
	for i, name := range []string{"stockd.toml", "second.toml"} {
		n := &testNode{t: t, dir: s.dir, config: s.dir + "/" + name, addr: [3]string(addrs[3*i:])}
		s.write(name, fmt.Sprintf("node = 'n%d'\napi_addr = %q\ninternal_addr = %q\ngossip_addr = %q\njoin = [%q]\n"+
			"stripe = true\nstripe_url = %q\nstripe_shop_url = 'https://shop.example.org'\n", i+1, n.addr[0], n.addr[1],
			n.addr[2], addrs[2], bank.URL)+strings.ReplaceAll(`postgres_file = "@postgres.dsn"
			secrets_file = "@secrets"
			room_keys_file = "@secrets"
			internal_key_file = "@internal"
			stripe_key_file = "@stripe.key"
			stripe_webhook_secrets_file = "@stripe.whsec"`, "@", s.dir+"/"))
		n.start()
		s.nodes = append(s.nodes, n)
	}
	s.changes = strings.NewReplacer("/etc/ticketrush", s.dir, "10.0.0.11:7101", addrs[0])
	key, err := os.ReadFile(s.dir + "/api.key")
	check(t, err)
	s.api = shop.New(shop.Options{URL: "http://" + addrs[0], Key: strings.TrimSpace(string(key))})
	chart, err := s.api.ImportChart(ctx, []byte(runbookChart), nil)
	check(t, err)
	starts := time.Now().Add(30 * time.Minute).Format(time.RFC3339) // the gates are open
	_, err = s.api.CreateEvent(ctx, json.RawMessage(`{"slug": "spring-tour", "name": "Tour", "chart": "`+chart.ID+`",
		"currency": "EUR", "open": true, "starts_at": "`+starts+`", "types": ["adult"],
		"prices": [{"category": "A", "type": "adult", "face": 5000, "fee": 300}]}`))
	check(t, err)
	return s
}

func (s *recoverySite) write(name, text string) {
	s.t.Helper()
	check(s.t, os.WriteFile(s.dir+"/"+name, []byte(text), 0o600))
}

// run executes commands in the environment that the runbook sets up.
func (s *recoverySite) run(commands string) string {
	s.t.Helper()
	return s.shell("PATH=$PWD:$PATH\n" + s.block("export STOCKD_CONFIG") + commands)
}

// step executes the runbook's block that contains the command, and checks its output.
func (s *recoverySite) step(command string, want ...string) {
	s.t.Helper()
	s.wantOutput(s.run(s.block(command)), want...)
}

func (s *recoverySite) wantOutput(out string, want ...string) {
	s.t.Helper()
	for _, w := range want {
		if !strings.Contains(strings.Join(strings.Fields(out), " "), w) {
			s.t.Fatalf("the output lacks %q:\n%s", w, out)
		}
	}
}

func (s *recoverySite) await(what string, done func() bool) {
	s.t.Helper()
	testkit.Poller{Interval: 50 * time.Millisecond}.Until(s.t, what, done)
}

func (s *recoverySite) awaitFree(want int) {
	s.t.Helper()
	s.await(fmt.Sprint(want, " seats are free"), func() bool {
		a, err := s.api.Availability(s.t.Context(), runbookEvent)
		return err == nil && !a.Stale && a.Free == want
	})
}

// purchase is one buyer's progress.
type purchase struct {
	order   shop.Order
	session string // at Stripe
	intent  string
	tickets []shop.Ticket
}

func (s *recoverySite) order(items ...shop.HoldItem) *purchase {
	s.t.Helper()
	hold, err := s.api.Hold(s.t.Context(), runbookEvent, shop.HoldRequest{Items: items})
	check(s.t, err)
	order, err := s.api.Order(s.t.Context(), hold, shop.Buyer{Email: "ada@example.org"})
	check(s.t, err)
	return &purchase{order: order}
}

func (s *recoverySite) startPayment(p *purchase) *purchase {
	s.t.Helper()
	payment, err := s.api.Pay(s.t.Context(), p.order, "stripe", "/")
	check(s.t, err)
	p.session = path.Base(payment.PayURL)
	return p
}

func (s *recoverySite) pay(p *purchase) *purchase {
	s.t.Helper()
	p.intent = s.stripe.Pay(p.session)
	s.webhook("payment_intent.amount_capturable_updated", p)
	p.tickets = s.awaitTickets(p)
	return p
}

func (s *recoverySite) buy(items ...shop.HoldItem) *purchase {
	s.t.Helper()
	return s.pay(s.startPayment(s.order(items...)))
}

func (s *recoverySite) awaitTickets(p *purchase) []shop.Ticket {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*time.Minute)
	defer cancel()
	tickets, err := s.api.AwaitTickets(ctx, p.order)
	check(s.t, err)
	return tickets
}

func (s *recoverySite) webhook(kind string, p *purchase) {
	s.t.Helper()
	body, signature := s.stripe.Event(kind, s.stripe.Get(p.intent), time.Now())
	_, _, err := s.api.Do(s.t.Context(), shop.Call{Method: http.MethodPost, Path: "/v1/webhooks/stripe", Body: body,
		Header: map[string]string{"Stripe-Signature": signature}})
	check(s.t, err)
}

func (s *recoverySite) checkIn(ticket shop.Ticket) string {
	s.t.Helper()
	var response struct{ Results []struct{ Result string } }
	_, _, err := s.api.Do(s.t.Context(), shop.Call{Method: http.MethodPost, Into: &response,
		Path: shop.EventPath(runbookEvent) + "/checkins", Body: map[string]string{"gate": "north", "code": ticket.Code}})
	check(s.t, err)
	return response.Results[0].Result
}

func TestRecoveryRunbook(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	s := newRecoverySite(t)
	floor := shop.HoldItem{Area: "F", Quantity: 1}
	ordered, pinned := s.order(seat(1)), s.startPayment(s.order(seat(2)))
	snapshot, err := s.postgres.Snapshot(ctx)
	check(t, err)
	s.pay(s.startPayment(ordered))
	s.pay(pinned)
	wide, ticketOnly, missing := s.buy(seat(3), floor), s.buy(floor), s.buy(seat(4))
	s.startPayment(s.order(seat(5))) // never paid
	check(t, s.postgres.Restore(ctx, snapshot))
	check(t, s.postgres.Await(ctx, "SELECT ledger.halted()"))

	code, _, errs := stockd(t, "restored", "--lost", "--why", "test", "--config", s.nodes[0].config)
	if code != failure.Misused || !strings.Contains(errs, "connect as postgres, not as stockd_node") {
		t.Errorf("as the nodes' user: %d, %s", code, errs)
	}
	s.wantOutput(s.run("! stockd restored --why test"), "--lost")
	s.wantOutput(s.run("! stockd recovery list"), "halted", "--lost")
	check(t, s.postgres.Exec(ctx, "postgres", "CREATE ROLE auditor LOGIN IN ROLE ledger_audit"))
	s.write("auditor.dsn", s.postgres.DSN("postgres")+" user=auditor")
	s.wantOutput(s.run("! STOCKD_POSTGRES_FILE=auditor.dsn stockd serve --check"), "auditor needs the roles")
	s.step("stockd restored --lost", "reported: n1, n2", "quarantined seats: 7", "paused events: spring-tour")
	s.step("stockd recovery list", "N-1-1 sold "+ordered.order.ID+" held", "N-1-5 paying", "2 units are off sale")
	s.awaitFree(3)
	for _, p := range []*purchase{pinned, wide, ticketOnly} { // Stripe retries its webhooks
		s.webhook("payment_intent.succeeded", p)
	}
	if again := s.awaitTickets(pinned); again[0].ID != pinned.tickets[0].ID {
		t.Errorf("the surviving order got ticket %s instead of %s", again[0].ID, pinned.tickets[0].ID)
	}

	s.write("payments.txt", "\ufeff"+ordered.intent+"\r\n"+pinned.intent+"\r\n\r\n"+wide.session+"\r\n")
	s.write("codes.txt", wide.tickets[0].Code+"\n"+ticketOnly.tickets[0].Code+"\n")
	s.step("stockd recovery adopt", "without its payment", "3 adopted, 2 already in the ledger, 0 not adopted")
	s.step("stockd recovery adopt", "0 adopted, 5 already in the ledger")
	s.wantOutput(s.run("! stockd recovery adopt rubbish --payment pi_none"), "0 already in the ledger, 2 not adopted")
	s.wantOutput(s.run("! stockd recovery release N-1-5 N-1-7"), `"N-1-7" is not in quarantine`)
	s.wantOutput(s.run("stockd recovery release N-1-5"), "released 1 seats")
	s.wantOutput(s.run("! stockd recovery refund "+ticketOnly.intent+" pi_none"), `"pi_none" is not an unmatched`)
	s.step("stockd recovery resume-refunds", "1 unmatched payments were waiting")
	s.step("stockd reconcile", "1 seats or area units are in quarantine", "everything adds up", "is on_sale")

	// The refund of the adopted ticket's payment is due, but waits for the payment's adoption.
	check(t, s.postgres.Exec(ctx, "postgres", "UPDATE ledger.outbox SET due_at = now() WHERE topic = 'orphan'"))
	check(t, s.postgres.Await(ctx, "SELECT EXISTS (SELECT 1 FROM ledger.outbox WHERE topic = 'orphan' AND due_at > "+
		"now() + interval '5 minutes') OR NOT EXISTS (SELECT 1 FROM ledger.outbox WHERE done_at IS NULL)"))
	s.wantOutput(s.run("stockd recovery list"), "adopt --payment "+ticketOnly.intent)
	s.stripe.Set(ticketOnly.intent, fake.Object{"refunded": int64(300)})
	s.wantOutput(s.run("stockd recovery adopt --payment "+ticketOnly.intent), "adopted: spring-tour", ticketOnly.order.ID,
		"warning: the provider has refunded 3.00 EUR")

	s.awaitFree(4)
	for n := 1; n <= 4; n++ {
		if hold, err := s.api.Hold(ctx, runbookEvent, shop.HoldRequest{Items: []shop.HoldItem{seat(n)}}); err == nil {
			t.Errorf("a lost seat is on sale: %+v", hold)
		}
	}
	hold, err := s.api.Hold(ctx, runbookEvent, shop.HoldRequest{Best: &shop.BestAvailable{Quantity: 3}})
	if err != nil || !slices.Equal(shop.Labels(hold.Items), []string{"N-1-5", "N-1-6", "N-1-7"}) {
		t.Errorf("best seats: %+v, %v", hold, err)
	}
	s.awaitTickets(ordered)
	s.wantOutput(s.run("stockd gate fetch spring-tour --out gate.json; stockd gate check --gate south --log south.log "+
		ordered.tickets[0].Code), "GREEN")
	for _, p := range []*purchase{ordered, pinned, wide, ticketOnly, s.buy(floor)} {
		for i, ticket := range s.awaitTickets(p) {
			if lost := p.tickets[i]; ticket.ID != lost.ID || s.checkIn(lost) != "ok" {
				t.Errorf("ticket %s for %s is not valid; the order has %s", lost.ID, lost.Seat, ticket.ID)
			}
		}
	}
	s.awaitFree(0)
	s.wantOutput(s.run("stockd reconcile --tickets codes.txt"), "everything adds up")

	s.step("stockd recovery release --all", "released 0 seats", "1 sold seats stay in quarantine")
	s.wantOutput(s.run("! stockd recovery release N-1-4"), "nothing was released", "--sold")
	s.wantOutput(s.run("stockd recovery release --sold N-1-4"), "released 1 seats", "1 of them were sold")
	s.awaitFree(1)
	if s.buy(seat(4)); s.checkIn(missing.tickets[0]) == "ok" || s.stripe.Count("refund") > 0 {
		t.Errorf("the released seat's ticket is valid, or there were refunds (%d)", s.stripe.Count("refund"))
	}
	s.wantOutput(s.run("! stockd recovery adopt "+missing.tickets[0].Code), "seat N-1-4 of spring-tour is sold to order")
	s.wantOutput(s.run("stockd recovery list --json; stockd reconcile"), `"seats": []`, "everything adds up")
	s.step("stockd restored --lost", "reported: n1, n2", "quarantined seats: 0") // without a halt
	for _, n := range s.nodes {
		n.shutdown()
	}
}
