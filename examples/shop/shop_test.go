//go:build fault

package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"ticketrush/caddymodule/program"
	client "ticketrush/client/shop"
	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/ledger/reconcile"
	"ticketrush/stockd/demo"
)

// TestMain lets the test binary act as the deployment's Caddy.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "run" {
		program.Main()
		return
	}
	os.Exit(m.Run())
}

const (
	buyers = 2000
	pairs  = 600
)

// deployment is the example on a real cluster.
type deployment struct {
	*demo.Demo
	t            *testing.T
	shop         *shop
	operator     *client.Client
	receiverDown atomic.Bool
	dropped      atomic.Int64 // webhooks that met the receiver while it was down
}

func startDeployment(t *testing.T) *deployment {
	d := &deployment{t: t}
	var current atomic.Pointer[shop]
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s := current.Load(); s != nil && !d.receiverDown.Load() {
			s.receiveWebhook(w, r)
			return
		}
		d.dropped.Add(1)
		panic(http.ErrAbortHandler) // closes the connection without a response
	}))
	t.Cleanup(receiver.Close)
	here, _ := os.Getwd()
	stockd, err := filepath.Rel(here, testkit.Stockd(t)) // relative, like the defaults of the flags
	if err != nil {
		t.Fatal(err)
	}
	d.shop, d.Demo, err = deploy(t.Context(), demo.Options{Executable: stockd, Caddy: os.Args[0],
		Caddyfile: "Caddyfile", Rate: 500, MaxActive: 200}, receiver.URL)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := d.Stop(); err != nil {
			t.Error(err)
		}
	})
	current.Store(d.shop)
	d.operator = client.New(client.Options{URL: d.URL(), Key: d.Ready().APIKey})
	return d
}

// customer is a browser of the shop.
type customer struct {
	*client.Client
	email string
}

// enter sends a customer through the waiting room.
func (d *deployment) enter(ctx context.Context, n int, transport *http.Transport) (customer, error) {
	retry := func(a client.Answer) (time.Duration, bool) {
		if a.Status == http.StatusTooManyRequests {
			a.Took = 0 // the waitlist page submits its form again for as long as it takes
		}
		return client.Retry(a)
	}
	c := customer{client.New(client.Options{URL: d.URL(), Transport: transport, Retry: retry}),
		fmt.Sprintf("c%d@example.org", n)}
	return c, c.Enter(ctx, room, nil)
}

var payForm = regexp.MustCompile(`action="(/orders/\w+/pay)"`)

// submit posts a form, and returns the status and text of the page that follows.
func (c customer) submit(ctx context.Context, path string, form url.Values) (int, string, error) {
	var page []byte
	status, _, err := c.Do(ctx, client.Call{Method: http.MethodPost, Path: path, Body: []byte(form.Encode()), Into: &page,
		Header: map[string]string{"Content-Type": "application/x-www-form-urlencoded"}})
	if status == http.StatusConflict {
		err = nil
	}
	return status, string(page), err
}

// reserve submits the shop's form, and returns the path of the payment form, or "" if the shop has rejected it.
func (c customer) reserve(ctx context.Context, field, value string) (string, error) {
	status, page, err := c.submit(ctx, "/buy/reserve", url.Values{field: {value}, "email": {c.email}})
	if err != nil || status == http.StatusConflict {
		return "", err
	}
	found := payForm.FindStringSubmatch(page)
	if found == nil {
		return "", fmt.Errorf("no payment form in %s", page)
	}
	return found[1], nil
}

// buy reserves and pays. It reports whether the items are sold to the customer.
func (c customer) buy(ctx context.Context, field, value string) (bool, error) {
	pay, err := c.reserve(ctx, field, value)
	if pay == "" {
		return false, err
	}
	_, page, err := c.submit(ctx, pay, nil)
	return strings.Contains(page, "Your order is sold"), err
}

func (d *deployment) call(method, path string, body, into any) {
	d.t.Helper()
	call := client.Call{Method: method, Path: path, Body: body, Into: into}
	if _, _, err := d.operator.Do(d.t.Context(), call); err != nil {
		d.t.Fatal(err)
	}
}

// rush sends the buyers to the shop. Every tenth tries to buy a second pair. After 100 sales the webhook receiver
// fails, and after 200 a node is killed.
func (d *deployment) rush() {
	var sales atomic.Int64
	group, ctx := errgroup.WithContext(d.t.Context())
	group.SetLimit(150)
	for n := range buyers {
		group.Go(func() error {
			transport := client.Network(n, 2)
			defer transport.CloseIdleConnections()
			c, err := d.enter(ctx, n, transport)
			if err != nil {
				return err
			}
			bought, err := c.buy(ctx, "sku", sizes[n%len(sizes)])
			if !bought || err != nil {
				return errors.Join(err, c.Leave(ctx, room))
			}
			switch sales.Add(1) {
			case 100:
				d.receiverDown.Store(true)
			case 200:
				return d.KillNode(1)
			}
			if n%10 == 0 {
				if err = c.Enter(ctx, room, nil); err == nil {
					bought, err = c.buy(ctx, "sku", sizes[0])
				}
				if err == nil && bought {
					err = fmt.Errorf("%s bought a second pair", c.email)
				}
			}
			return err
		})
	}
	if err := group.Wait(); err != nil {
		d.t.Fatal(err)
	}
}

// sellSeats sells seats to one customer, whose order support then refunds. Two others let their holds expire; one of
// them pays late.
func (d *deployment) sellSeats() {
	ctx := d.t.Context()
	must := func(err error) {
		d.t.Helper()
		if err != nil {
			d.t.Fatal(err)
		}
	}
	event, err := d.operator.Event(ctx, concert)
	must(err)
	_, err = d.operator.ChangeEvent(ctx, event, map[string]int{"hold_ttl_s": 10})
	must(err)
	var customers []customer
	var forms []string
	for i := range 3 {
		c, err := d.enter(ctx, buyers+i, client.Network(buyers+i, 2))
		must(err)
		pay, err := c.reserve(ctx, "items", fmt.Sprintf(`[{"seat":"Stalls-%d-1"},{"seat":"Stalls-%[1]d-2"}]`, i+1))
		must(err)
		customers, forms = append(customers, c), append(forms, pay)
	}
	await := func(i int, state string) (p purchase) {
		testkit.Until(d.t, "a purchase is "+state, func() bool {
			p, _ = d.shop.records.get(strings.Split(forms[i], "/")[2])
			return p.State == state
		})
		return p
	}
	_, _, err = customers[0].submit(ctx, forms[0], nil)
	must(err)
	d.call(http.MethodPost, "/v1/orders/"+await(0, sold).Order+"/refunds", struct{}{}, nil)
	await(0, refunded)
	await(1, expired)
	await(2, expired)
	_, _, err = customers[2].submit(ctx, forms[2], nil)
	must(err)
	await(2, sold)
}

// ledgerRecords describes each order in the ledger, by the shop's order number.
func (d *deployment) ledgerRecords() map[string]string {
	all := map[string]string{}
	for _, event := range []string{sneakers, concert} {
		for query, more := "?limit=100", true; more; {
			var page struct {
				HasMore bool `json:"has_more"`
				Orders  []struct {
					ID, Reference, State string
					Total                int64
					Lines                []struct{ SKU, Seat string }
					Payments             []struct{ Reference string }
					Refunds              []struct {
						ID     string
						Amount int64
					}
				}
			}
			d.call(http.MethodGet, "/v1/events/"+event+"/orders"+query, nil, &page)
			for _, o := range page.Orders {
				p := purchase{Order: o.ID, State: strings.Replace(o.State, "issued", sold, 1), Total: o.Total,
					Payment: o.Payments[0].Reference, Refunded: map[string]int64{}}
				for _, l := range o.Lines {
					p.Items = append(p.Items, l.SKU+l.Seat)
				}
				for _, r := range o.Refunds {
					p.Refunded[r.ID] = r.Amount
				}
				all[o.Reference], query = describe(&p), "?limit=100&starting_after="+o.ID
			}
			more = page.HasMore
		}
	}
	return all
}

func describe(p *purchase) string {
	return fmt.Sprint(p.Order, " ", p.State, p.Items, p.Total, " ", p.Payment, p.Refunded)
}

// shopRecords describes the shop's paid purchases, and returns the IDs of the events that it has handled.
func (d *deployment) shopRecords() (paid map[string]string, events map[string]bool) {
	r := d.shop.records
	r.mu.Lock()
	defer r.mu.Unlock()
	paid = map[string]string{}
	for number, p := range r.purchases {
		if p.Payment != "" {
			paid[number] = describe(p)
		}
	}
	return paid, maps.Clone(r.events)
}

// feed returns the IDs of all entries, and their number by type.
func (d *deployment) feed() (ids map[string]bool, types map[string]int) {
	ids, types = map[string]bool{}, map[string]int{}
	for query, more := "", true; more; {
		var page struct {
			Entries []entry
			Next    string
			More    bool
		}
		d.call(http.MethodGet, "/v1/feed?limit=1000"+query, nil, &page)
		for _, e := range page.Entries {
			ids[e.ID] = true
			types[e.Type]++
		}
		query, more = "&after="+url.QueryEscape(page.Next), page.More
	}
	return ids, types
}

func TestDropSurvivesFailures(t *testing.T) {
	d := startDeployment(t)
	d.sellSeats()
	d.rush()
	testkit.Until(t, "a webhook has failed", func() bool { return d.dropped.Load() > 0 })
	d.receiverDown.Store(false)

	var details string
	testkit.Poller{Timeout: 5 * time.Minute, Interval: 500 * time.Millisecond, Details: func() string { return details }}.
		Until(t, "the shop agrees with the ledger and has every event", func() bool {
			inLedger := d.ledgerRecords()
			ids, types := d.feed()
			inShop, handled := d.shopRecords()
			details = fmt.Sprintf("%d orders in the ledger and %d in the shop; %d of %d events handled: %v", len(inLedger),
				len(inShop), len(handled), len(ids), types)
			return maps.Equal(inLedger, inShop) && maps.Equal(ids, handled) && types["order.paying"] == len(inLedger) &&
				types["order.issued"] >= pairs+1 && types["area.sold_out"] == len(sizes) && types["event.sold_out"] == 1
		})
	t.Log(details)

	db, err := ledger.Open(t.Context(), d.DSN(), ledger.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	var units, customers int
	if err := db.SQL().QueryRowContext(t.Context(), `
		SELECT (SELECT count(*) FROM ledger.sales s WHERE s.event = e.id AND s.ended_seq IS NULL),
		       (SELECT count(*) FROM ledger.quota q WHERE q.event = e.id AND q.dimension = ledger.dimension('account')
		           AND q.n = 1) FROM ledger.events e WHERE e.slug = $1`, sneakers).Scan(&units, &customers); err != nil {
		t.Fatal(err)
	}
	if units != pairs || customers != pairs {
		t.Errorf("%d pairs are sold to %d customers, want %d each", units, customers, pairs)
	}
	if report, err := reconcile.Run(t.Context(), db, reconcile.Options{}); err != nil || !report.OK {
		t.Errorf("reconcile: %v, %+v", err, report)
	}
}
