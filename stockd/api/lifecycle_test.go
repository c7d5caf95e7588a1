package api

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/orders"
	"ticketrush/stockd/internal/rest/tickets"
)

// TestRandomSalesAgree runs seeded mixes of all features that move stock or money against a real node, and compares
// stock, postings, invoices, exports and reports with a model. LIFECYCLE_SEEDS=100 runs more seeds.
func TestRandomSalesAgree(t *testing.T) {
	t.Parallel()
	const steps = 70
	seeds, err := strconv.Atoi(os.Getenv("LIFECYCLE_SEEDS"))
	if err != nil {
		seeds = 3
	}
	c := newCluster(t, 1)
	outcomes := map[string]int{}
	for seed := range seeds {
		passed := t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			c.t = t
			m := newSalesModel(t, c, seed)
			actions := []func() string{m.buyOnline, m.buyOnline, m.buyOnline, m.buyAtBoxOffice, m.changePrice, m.postpone,
				m.toggleOnlineSale, m.transfer, m.checkIn, m.checkIn, m.refundByBuyer, m.refundByBuyer, m.refundByStaff,
				m.dispute}
			for step := range steps {
				outcome := actions[m.random.IntN(len(actions))]()
				t.Log(step, outcome)
				outcomes[outcome]++
				m.awaitStock()
			}
			m.checkReports()
			m.checkAccounts()
			c.reconcile()
		})
		if c.t = t; !passed {
			return
		}
	}
	for _, outcome := range []string{"sale", "sale with a code", "online sale closed", "box office sale", "price change",
		"postponement", "transfer", "transfer after check-in", "green", "amber", "own refund", "own refund too late",
		"own refund after check-in", "staff refund", "dispute-won", "dispute-lost"} {
		if outcomes[outcome] == 0 {
			t.Errorf("no seed reached %q: %v", outcome, outcomes)
		}
	}
}

// salesModel predicts the results of requests for one event.
type salesModel struct {
	*cluster
	t          *testing.T
	random     *rand.Rand
	slug, path string
	ops, clerk option
	code       string

	faces       map[string]int64 // by category
	refundsOpen bool
	onlineOpen  bool
	orders      []*modelOrder
	tickets     []*modelTicket  // the valid ones
	entered     map[string]bool // by seat
}

type modelOrder struct {
	result
	bank       string // the page of its payment; empty at the box office and after a dispute
	online     bool
	withCode   bool
	refundable bool
}

type modelTicket struct {
	order     *modelOrder
	line      rest.ItemDoc
	ticket    tickets.TicketDoc
	transfers int
	checkedIn bool
}

const (
	modelFee      = 250
	modelDiscount = 33 // percent
)

func newSalesModel(t *testing.T, c *cluster, seed int) *salesModel {
	m := &salesModel{cluster: c, t: t, random: rand.New(rand.NewPCG(uint64(seed), 30)), slug: fmt.Sprint("seed", seed),
		ops: bearerKey(opsKey), faces: map[string]int64{}, onlineOpen: true, entered: map[string]bool{}}
	m.path = "/v1/events/" + m.slug
	c.gala(m.slug, "")
	m.clerk = c.key(m.slug, "", time.Time{}, rest.ScopeBoxOffice)
	m.code = c.codes(m.slug, "third", 1, fmt.Sprintf(`"uses":0,"discount":{"percent":%d}`, modelDiscount))[0]
	m.setPrice("A")
	m.setPrice("B")
	m.postpone()
	return m
}

func inHours(hours int) string {
	return rest.FormatTime(time.Now().Add(time.Duration(hours) * time.Hour))
}

// hoursIf returns a time that has not come yet if future is set, and otherwise one that has passed.
func hoursIf(future bool) string {
	if future {
		return inHours(1)
	}
	return inHours(-1)
}

func (m *salesModel) changePrice() string {
	m.setPrice([]string{"A", "B"}[m.random.IntN(2)])
	return "price change"
}

func (m *salesModel) setPrice(category string) {
	face := 1000 + m.random.Int64N(9000)
	m.faces[category] = face
	m.change(m.slug, fmt.Sprintf(`{"prices":[{"category":%q,"type":"adult","face":%d,"fee":%d,"tax":%d}]}`, category,
		face, modelFee, (face+modelFee)*19/100)).want(m.t, 200, "")
}

// postpone moves the start within the day on which the doors are open, and begins or ends the buyers' own refunds.
func (m *salesModel) postpone() string {
	m.refundsOpen = m.random.IntN(2) == 0
	m.do(0, "POST", m.path+"/postponement", fmt.Sprintf(`{"starts_at":%q,"sales_until":%q,"refunds_until":%q}`,
		inHours(2+m.random.IntN(20)), inHours(1), hoursIf(m.refundsOpen)), m.ops).want(m.t, 200, "")
	m.onlineOpen = true
	for _, o := range m.orders {
		o.refundable = o.refundable || m.refundsOpen
	}
	return "postponement"
}

func (m *salesModel) toggleOnlineSale() string {
	m.onlineOpen = !m.onlineOpen
	m.change(m.slug, fmt.Sprintf(`{"sales_until":%q}`, hoursIf(m.onlineOpen))).want(m.t, 200, "")
	return "sales_until"
}

// freeItems returns the body of a hold for up to three free seats, in any sections, and units of the floor.
func (m *salesModel) freeItems() string {
	items := []string{}
	for _, i := range m.random.Perm(20)[:m.random.IntN(4)] {
		seat := fmt.Sprintf("%c-1-%d", "LR"[i/10], i%10+1)
		if !slices.ContainsFunc(m.tickets, func(t *modelTicket) bool { return t.line.Seat == seat }) {
			items = append(items, fmt.Sprintf(`{"type":"adult","seat":%q}`, seat))
		}
	}
	if len(items) == 0 || m.random.IntN(3) == 0 {
		items = append(items, fmt.Sprintf(`{"type":"adult","area":"floor","quantity":%d}`, 1+m.random.IntN(2)))
	}
	return `{"items":[` + strings.Join(items, ",") + `]}`
}

func (m *salesModel) buyOnline() string {
	o := &modelOrder{online: true, withCode: m.random.IntN(2) == 0, refundable: m.refundsOpen}
	who := []option{m.visitor(len(m.orders))}
	if o.withCode {
		who = append(who, saleCode(m.code))
	}
	hold := m.do(0, "POST", m.path+"/holds", m.freeItems(), who...)
	if !m.onlineOpen {
		hold.want(m.t, 409, "not-on-sale")
		return "online sale closed"
	}
	o.result = m.orderOf(hold.want(m.t, 201, ""))
	m.pay(0, o.result)
	_, page, _ := strings.Cut(m.read(o).Payments[0].PayURL, "/sandbox/")
	o.bank = "/sandbox/" + page
	if m.record(o); o.withCode {
		return "sale with a code"
	}
	return "sale"
}

func (m *salesModel) buyAtBoxOffice() string {
	hold := m.do(0, "POST", m.path+"/holds", m.freeItems(), m.clerk).want(m.t, 201, "")
	o := &modelOrder{result: m.do(0, "POST", "/v1/holds/"+hold.string("id")+"/order", "", m.clerk).want(m.t, 201, "")}
	m.do(0, "POST", o.path()+"/payments", deskPayment("cash"), m.clerk).want(m.t, 201, "")
	m.record(o)
	return "box office sale"
}

func (o *modelOrder) path() string { return "/v1/orders/" + o.string("id") }

func (m *salesModel) read(o *modelOrder) orders.OrderDoc {
	return decoded[orders.OrderDoc](m.t, m.do(0, "GET", o.path(), "", orderToken(o.result)))
}

// record checks the prices of a paid order, and adds its tickets to the model.
func (m *salesModel) record(o *modelOrder) {
	m.until("the tickets are issued", func() bool { return m.read(o).State == "issued" })
	tickets := decoded[tickets.TicketsDoc](m.t, m.do(0, "GET", o.path()+"/tickets", "", orderToken(o.result))).Tickets
	for i, line := range m.read(o).Lines {
		face := m.faces[line.Category]
		if o.withCode {
			face = face * (100 - modelDiscount) / 100
		}
		if line.Price.Face != face || line.Price.Fee != modelFee || line.Seat != "" && line.Seat != tickets[i].Seat {
			m.t.Fatalf("line %+v with the ticket for %s, want a face value of %d", line, tickets[i].Seat, face)
		}
		m.tickets = append(m.tickets, &modelTicket{order: o, line: line, ticket: tickets[i]})
	}
	m.orders = append(m.orders, o)
}

// pick returns one of the most recent valid tickets that fit, so that actions often meet on one ticket; or nil.
func (m *salesModel) pick(fits func(*modelTicket) bool) *modelTicket {
	list := slices.DeleteFunc(slices.Clone(m.tickets), func(t *modelTicket) bool { return fits != nil && !fits(t) })
	if len(list) == 0 {
		return nil
	}
	return list[len(list)-1-m.random.IntN(min(len(list), 4))]
}

func (m *salesModel) transfer() string {
	t := m.pick(func(t *modelTicket) bool { return t.transfers < 3 })
	if t == nil {
		return "nothing"
	}
	holder := orderToken(t.order.result)
	if t.transfers > 0 {
		holder = header("X-Ticket-Token", t.ticket.Token)
	}
	offer := m.do(0, "POST", "/v1/tickets/"+t.ticket.ID+"/offers", "", holder)
	if t.checkedIn {
		offer.want(m.t, 409, "ticket-refused")
		return "transfer after check-in"
	}
	body := fmt.Sprintf(`{"code":%q}`, offer.want(m.t, 201, "").string("code"))
	previous := t.ticket
	t.ticket = decoded[tickets.TicketDoc](m.t, m.do(0, "POST", "/v1/ticket-transfers", body))
	t.transfers++
	m.scan(previous, "red")
	return "transfer"
}

func (m *salesModel) scan(ticket tickets.TicketDoc, colour string) {
	m.t.Helper()
	m.do(0, "POST", m.path+"/checkins", fmt.Sprintf(`{"gate":"north","code":%q}`, ticket.Code), m.ops).
		want(m.t, 200, "").shows(m.t, `"colour":"`+colour+`"`)
}

func (m *salesModel) checkIn() string {
	t := m.pick(nil)
	if t == nil {
		return "nothing"
	}
	colour := "green"
	if m.entered[t.ticket.Seat] {
		colour = "amber"
	}
	m.scan(t.ticket, colour)
	t.checkedIn, m.entered[t.ticket.Seat] = true, true
	return colour
}

func (m *salesModel) refund(t *modelTicket, who option) result {
	item := fmt.Sprintf(`{"seat":%q}`, t.line.Seat)
	if t.line.Seat == "" {
		item = fmt.Sprintf(`{"area":%q,"unit":%d}`, t.line.Area, t.line.Unit)
	}
	return m.do(0, "POST", t.order.path()+"/refunds", `{"items":[`+item+`]}`, who)
}

// void removes tickets from the model, and waits until the money of their order has settled.
func (m *salesModel) void(o *modelOrder, which func(*modelTicket) bool) {
	m.until("the order has settled", func() bool {
		doc := m.read(o)
		return doc.State != "refunding" && doc.State != "disputed" &&
			!slices.ContainsFunc(doc.Refunds, func(r orders.RefundDoc) bool { return r.State != "sent" })
	})
	m.tickets = slices.DeleteFunc(m.tickets, func(t *modelTicket) bool {
		if which(t) {
			m.scan(t.ticket, "red")
		}
		return which(t)
	})
}

func (m *salesModel) refundByBuyer() string {
	t := m.pick(func(t *modelTicket) bool { return t.order.online && t.transfers == 0 })
	if t == nil {
		return "nothing"
	}
	switch response := m.refund(t, orderToken(t.order.result)); {
	case !t.order.refundable:
		response.want(m.t, 403, "forbidden")
		return "own refund too late"
	case t.checkedIn:
		response.want(m.t, 409, "ticket-refused")
		return "own refund after check-in"
	default:
		response.want(m.t, 201, "")
	}
	m.void(t.order, func(other *modelTicket) bool { return other == t })
	return "own refund"
}

func (m *salesModel) refundByStaff() string {
	t := m.pick(nil)
	if t == nil {
		return "nothing"
	}
	m.refund(t, m.ops).want(m.t, 201, "")
	m.void(t.order, func(other *modelTicket) bool { return other == t })
	return "staff refund"
}

func (m *salesModel) dispute() string {
	t := m.pick(func(t *modelTicket) bool { return t.order.bank != "" })
	if t == nil {
		return "nothing"
	}
	o, outcome := t.order, []string{"dispute-won", "dispute-lost", "dispute-lost"}[m.random.IntN(3)]
	press := func(action string) result {
		return m.do(0, "POST", o.bank, `{"action":"`+action+`"}`, without("Idempotency-Key"))
	}
	m.until("the payment is captured", func() bool { return m.read(o).Payments[0].State != "authorized" })
	press("dispute").want(m.t, 200, "")
	m.until("the order is disputed", func() bool { return m.read(o).State == "disputed" })
	press(outcome).want(m.t, 200, "")
	o.bank = ""
	m.void(o, func(other *modelTicket) bool { return other.order == o && outcome == "dispute-lost" })
	return outcome
}
