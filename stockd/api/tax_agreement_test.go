package api

import (
	"fmt"
	"math/big"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/orders"
)

// TestTaxOutputsAgree runs seeded sales with mixed tax rates, discounts, refunds and disputes against a real node. It
// compares the invoices, the postings and all accounting exports with its own calculation from the generated prices.
// TAX_SEEDS=100 runs more seeds.
func TestTaxOutputsAgree(t *testing.T) {
	t.Parallel()
	seeds, err := strconv.Atoi(os.Getenv("TAX_SEEDS"))
	if err != nil {
		seeds = 3
	}
	c := newCluster(t, 1)
	reached := map[string]bool{}
	for seed := range seeds {
		passed := t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			c.t = t
			m := newTaxModel(t, c, seed, reached)
			for _, step := range rapid.SliceOfN(taxSteps, 40, 40).Example(seed) {
				t.Logf("%+v", step)
				m.run(step)
			}
			m.check()
			c.reconcile()
		})
		if c.t = t; !passed {
			return
		}
	}
	t.Run("commands", func(t *testing.T) { c.t = t; checkAccountingCommands(t, c) })
	c.t = t
	for _, outcome := range []string{"included", "added", "amount", "two rates", "discount", "complimentary",
		"partial refund", "whole refund", "dispute-won", "dispute-lost", "later day"} {
		if !reached[outcome] {
			t.Errorf("no seed reached %q", outcome)
		}
	}
}

// taxPrice is a price as an organiser enters it.
type taxPrice struct {
	mode           string // the rates are "included" or "added", or the tax is an "amount"
	face, fee, tax int64
	rate, feeRate  string // percent
}

// taxStep has the inputs of any action; each action uses some of them.
type taxStep struct {
	action string
	price  taxPrice
	kinds  []int // indexes of taxKinds: the tickets to buy
	code   int   // index of taxDiscounts
	pick   int   // selects an order or a price
}

// uniform picks an option with equal probability. On its own, rapid prefers the first ones.
func uniform[T any](t *rapid.T, label string, options ...T) T {
	var n int
	for range 8 {
		if n *= 2; rapid.Bool().Draw(t, label) {
			n++
		}
	}
	return options[n%len(options)]
}

var (
	taxKinds     = [][2]string{{"A", "adult"}, {"A", "child"}, {"B", "adult"}, {"B", "child"}} // category, type
	taxDiscounts = []struct{ percent, amount int64 }{{}, {}, {percent: 33}, {amount: 777}}

	taxPrices = rapid.Custom(func(t *rapid.T) taxPrice {
		rates := []string{"19", "7", "8.875", "5.5", "0", "25"}
		return taxPrice{mode: uniform(t, "mode", "included", "added", "amount"),
			face: uniform[int64](t, "size", 1, 950, 4999) + rapid.Int64Range(0, 20000).Draw(t, "face"),
			fee:  rapid.Int64Range(0, 999).Draw(t, "fee"), tax: rapid.Int64Range(0, 999).Draw(t, "tax"),
			rate: uniform(t, "rate", rates...), feeRate: uniform(t, "fee rate", rates...)}
	})
	taxSteps = rapid.Custom(func(t *rapid.T) taxStep {
		s := taxStep{price: taxPrices.Draw(t, "price"), code: uniform(t, "code", 0, 1, 2, 3),
			pick: rapid.IntRange(0, 99).Draw(t, "pick"),
			action: uniform(t, "action", "online", "online", "online", "online", "online", "cash", "free", "price", "price",
				"partial refund", "partial refund", "whole refund", "dispute-won", "dispute-lost", "close")}
		for range uniform(t, "tickets", 1, 2, 3, 4) {
			s.kinds = append(s.kinds, uniform(t, "kind", 0, 1, 2, 3))
		}
		return s
	})
)

// taxPart is the net amount and the tax of a ticket at one rate. The rate is "" if the tax is only an amount.
type taxPart struct {
	rate     string
	net, tax int64
}

func roundHalfUp(r *big.Rat) int64 {
	r = new(big.Rat).Add(r, big.NewRat(1, 2))
	return new(big.Int).Quo(r.Num(), r.Denom()).Int64()
}

// parts calculates a ticket's face value and fee after a discount. It shares no code with the product.
func (p taxPrice) parts(code int) (face, fee taxPart) {
	discount := taxDiscounts[code]
	amount := max(0, p.face*(100-discount.percent)/100-discount.amount)
	full := p.face + p.fee
	if amount == 0 { // a ticket that becomes free has no fee or tax
		p.fee = 0
	}
	if p.mode == "amount" {
		return taxPart{"", amount, p.tax * (amount + p.fee) / full}, taxPart{"", p.fee, 0}
	}
	split := func(amount int64, percent string) taxPart {
		rate, _ := new(big.Rat).SetString(percent)
		base := big.NewRat(100, 1)
		if p.mode == "included" {
			base.Add(base, rate)
		}
		tax := roundHalfUp(rate.Mul(rate, big.NewRat(amount, 1)).Quo(rate, base))
		if p.mode == "included" {
			amount -= tax
		}
		return taxPart{percent, amount, tax}
	}
	return split(amount, p.rate), split(p.fee, p.feeRate)
}

func (p taxPrice) json(kind int) string {
	tax := fmt.Sprintf(`"tax":%d,"tax_rate":"","fee_tax_rate":""`, p.tax)
	if p.mode != "amount" {
		tax = fmt.Sprintf(`"tax_rate":%s,"fee_tax_rate":%s,"tax_included":%t`, p.rate, p.feeRate, p.mode == "included")
	}
	return fmt.Sprintf(`{"category":%q,"type":%q,"face":%d,"fee":%d,%s}`, taxKinds[kind][0], taxKinds[kind][1], p.face,
		p.fee, tax)
}

type taxTicket struct {
	seat             string
	kind             int
	face, fee        taxPart
	discount, waived int64
	state, endDay    string // state as in the export of lines
}

func (t *taxTicket) total() int64 { return t.face.net + t.face.tax + t.fee.net + t.fee.tax }

type taxOrder struct {
	modelOrder
	day     string
	tickets []*taxTicket
}

func (o *taxOrder) valid() []*taxTicket {
	return slices.DeleteFunc(slices.Clone(o.tickets), func(t *taxTicket) bool { return t.state != "sold" })
}

// taxModel predicts the money of one event, which has its own organiser.
type taxModel struct {
	*cluster
	t              *testing.T
	slug, path     string
	ops, clerk     option
	bookkeeper     option // the organiser's key
	saleCodes      []string
	prices         []taxPrice
	orders         []*taxOrder
	day            string // the open business day
	seats, paidOut int64
	reached        map[string]bool
}

func newTaxModel(t *testing.T, c *cluster, seed int, reached map[string]bool) *taxModel {
	m := &taxModel{cluster: c, t: t, slug: fmt.Sprint("tax", seed), ops: bearerKey(opsKey), reached: reached,
		prices: rapid.SliceOfN(taxPrices, 4, 4).Example(seed), saleCodes: []string{"", ""}}
	m.path = "/v1/events/" + m.slug
	seats := []string{"section,row,seat,category"}
	for i := range 320 {
		seats = append(seats, fmt.Sprintf("%c,1,%d,%[1]c", "AB"[i%2], i/2+1))
	}
	chart := c.do(0, "POST", "/v1/charts?name=tax", strings.Join(seats, "\n"), m.ops, header("Content-Type", "text/csv"))
	var prices []string
	for kind, p := range m.prices {
		prices = append(prices, p.json(kind))
	}
	t.Log(prices)
	c.do(0, "POST", "/v1/events", fmt.Sprintf(`{"slug":%q,"organiser":%[1]q,"name":"Gala","chart":%q,"currency":"EUR",
		"starts_at":%q,"types":["adult","child"],"open":true,"prices":[%s]}`, m.slug, chart.string("id"), inHours(48),
		strings.Join(prices, ",")), m.ops).want(t, 201, "")
	m.clerk = c.key(m.slug, "", time.Time{}, rest.ScopeBoxOffice)
	m.bookkeeper = c.key(m.slug+"-finance", m.slug, time.Time{}, rest.ScopeFinance)
	m.saleCodes = append(m.saleCodes, c.codes(m.slug, "percent", 1, `"uses":0,"discount":{"percent":33}`)[0],
		c.codes(m.slug, "amount", 1, `"uses":0,"discount":{"amount":777}`)[0])
	m.readDay()
	return m
}

func (m *taxModel) readDay() {
	m.onLedger(func(db *ledger.DB) error {
		return db.SQL().QueryRowContext(m.t.Context(), "SELECT ledger.open_day()::text").Scan(&m.day)
	})
}

func (m *taxModel) run(s taxStep) {
	switch s.action {
	case "online", "cash", "free":
		m.buy(s)
	case "price":
		kind := s.kinds[0]
		m.prices[kind] = s.price
		m.change(m.slug, `{"prices":[`+s.price.json(kind)+`]}`).want(m.t, 200, "")
	case "close":
		m.execute("SELECT ledger.close_open_day(ledger.open_day(), NULL, now())")
		m.readDay()
	case "partial refund", "whole refund":
		m.refund(s)
	default:
		m.dispute(s)
	}
}

func (m *taxModel) read(o *taxOrder) orders.OrderDoc {
	return decoded[orders.OrderDoc](m.t, m.do(0, "GET", o.path(), "", m.ops))
}

// settle waits until an order is in one of the states, and has no capture or refund in flight.
func (m *taxModel) settle(o *taxOrder, states ...string) {
	m.until(fmt.Sprint("the order is ", states), func() bool {
		doc := m.read(o)
		return slices.Contains(states, doc.State) && doc.Payments[0].State != "authorized" &&
			!slices.ContainsFunc(doc.Refunds, func(r orders.RefundDoc) bool { return r.State != "sent" })
	})
}

func (m *taxModel) buy(s taxStep) {
	o := &taxOrder{day: m.day}
	if s.action != "online" {
		s.code = 0
	}
	var items []string
	var total int64
	for _, kind := range s.kinds {
		m.seats++
		t := &taxTicket{seat: fmt.Sprintf("%s-1-%d", taxKinds[kind][0], m.seats), kind: kind, state: "sold"}
		t.face, t.fee = m.prices[kind].parts(0)
		full := t.total()
		t.face, t.fee = m.prices[kind].parts(s.code)
		if s.action == "free" || t.total() == 0 {
			t.face, t.fee, t.waived = taxPart{rate: t.face.rate}, taxPart{rate: t.fee.rate}, full
		} else {
			t.discount = full - t.total()
		}
		m.reached[m.prices[kind].mode] = true
		m.reach("two rates", t.face.rate != t.fee.rate && t.fee.tax > 0)
		m.reach("discount", t.discount > 0)
		m.reach("complimentary", t.waived > 0)
		o.tickets, total = append(o.tickets, t), total+t.total()
		items = append(items, fmt.Sprintf(`{"type":%q,"seat":%q}`, taxKinds[kind][1], t.seat))
	}
	body := `{"items":[` + strings.Join(items, ",") + `]}`
	if s.action == "online" {
		var code []option
		if m.saleCodes[s.code] != "" {
			code = append(code, saleCode(m.saleCodes[s.code]))
		}
		o.result = m.orderOf(m.do(0, "POST", m.path+"/holds", body, code...).want(m.t, 201, ""))
		payment := m.do(0, "POST", o.path()+"/payments", `{"provider":"sandbox","return_url":"/tickets"}`,
			orderToken(o.result)).want(m.t, 201, "")
		if _, page, _ := strings.Cut(payment.string("pay_url"), "/sandbox/"); total > 0 {
			o.bank = "/sandbox/" + page
			m.press(o, "success")
		}
	} else {
		hold := m.do(0, "POST", m.path+"/holds", body, m.clerk).want(m.t, 201, "")
		o.result = m.do(0, "POST", "/v1/holds/"+hold.string("id")+"/order", "", m.clerk).want(m.t, 201, "")
		m.do(0, "POST", o.path()+"/payments", deskPayment(s.action), m.clerk).want(m.t, 201, "")
	}
	m.settle(o, "issued")
	m.orders = append(m.orders, o)
}

func (m *taxModel) reach(outcome string, reached bool) {
	m.reached[outcome] = m.reached[outcome] || reached
}

func (m *taxModel) press(o *taxOrder, action string) {
	m.do(0, "POST", o.bank, `{"action":"`+action+`"}`, without("Idempotency-Key")).want(m.t, 200, "")
}

// pick returns an order that fits and has valid tickets, or nil.
func (m *taxModel) pick(s taxStep, fits func(*taxOrder) bool) *taxOrder {
	list := slices.DeleteFunc(slices.Clone(m.orders), func(o *taxOrder) bool { return len(o.valid()) == 0 || !fits(o) })
	if len(list) == 0 {
		return nil
	}
	m.reached[s.action] = true
	return list[s.pick%len(list)]
}

func (m *taxModel) end(o *taxOrder, tickets []*taxTicket, state string) {
	for _, t := range tickets {
		t.state, t.endDay = state, m.day
	}
	m.reach("later day", m.day != o.day)
	if len(o.valid()) == 0 {
		m.settle(o, "refunded")
	} else {
		m.settle(o, "issued")
	}
}

func (m *taxModel) refund(s taxStep) {
	partial := s.action == "partial refund"
	o := m.pick(s, func(o *taxOrder) bool { return !partial || len(o.valid()) > 1 })
	if o == nil {
		return
	}
	tickets, body := o.valid(), "{}"
	if partial {
		tickets = tickets[s.pick%len(tickets):][:1]
		body = fmt.Sprintf(`{"items":[{"seat":%q}]}`, tickets[0].seat)
	}
	m.do(0, "POST", o.path()+"/refunds", body, m.ops).want(m.t, 201, "")
	m.end(o, tickets, "refunded")
}

func (m *taxModel) dispute(s taxStep) {
	o := m.pick(s, func(o *taxOrder) bool {
		return o.bank != "" && slices.ContainsFunc(o.valid(), func(t *taxTicket) bool { return t.total() > 0 })
	})
	if o == nil {
		return
	}
	m.press(o, "dispute")
	m.settle(o, "disputed")
	m.press(o, s.action)
	if o.bank = ""; s.action == "dispute-won" {
		m.settle(o, "issued")
		return
	}
	m.end(o, o.valid(), "charged_back")
}

// account returns the tax account of a part.
func (p taxPart) account() string { return strings.TrimSuffix("2300:"+p.rate, ":") }

func (o *taxOrder) id() string { return strings.TrimPrefix(o.string("id"), rest.PrefixOrder) }
