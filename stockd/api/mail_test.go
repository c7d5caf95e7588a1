package api

import (
	"fmt"
	"io"
	"net"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/emersion/go-smtp"
	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/pass"
	"ticketrush/stockd/demo/mailbox"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/tickets"
	"ticketrush/stockd/order"
	"ticketrush/stockd/ticket/paper/pdftest"
)

// mailTest is a cluster that sends mail to a local mailbox, and a subtest's event.
type mailTest struct {
	*cluster
	box   *mailbox.Box
	mute  *atomic.Bool // makes the SMTP server store the next mail without acknowledging it
	t     *testing.T
	slug  string
	staff option
}

type stallingSession struct {
	smtp.Session
	mailTest
}

func (m stallingSession) Data(r io.Reader) error {
	silent := m.mute.Swap(false)
	err := m.Session.Data(r)
	if silent {
		<-m.t.Context().Done()
	}
	return err
}

func TestMail(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	p := mailTest{t: t, box: &mailbox.Box{}, mute: &atomic.Bool{}, staff: bearerKey(opsKey),
		cluster: newCluster(t, 2, "STOCKD_MAIL_SERVER="+l.Addr().String(), "STOCKD_MAIL_TLS=none",
			"STOCKD_MAIL_FROM=tickets@shop.example", "STOCKD_MAIL_SHOP_URL=https://shop.example/",
			"STOCKD_SHOP_URL=https://shop.example")}
	server := p.box.Server()
	box := server.Backend
	server.Backend = smtp.BackendFunc(func(c *smtp.Conn) (smtp.Session, error) {
		s, err := box.NewSession(c)
		return stallingSession{s, p}, err
	})
	go func() { _ = server.Serve(l) }()
	run := func(slug string, test func(mailTest)) {
		t.Run(slug, func(t *testing.T) {
			own := p
			own.t, own.slug = t, slug
			p.event(slug, strings.Replace(string(chartText()), "Little", slug, 1), "application/json", `"adult","child"`,
				e2ePrices).shows(t, `"mail":true`)
			test(own)
		})
	}
	run("order", mailTest.order)
	run("names", mailTest.names)
	run("desk", mailTest.boxOffice)
	run("again", mailTest.resend)
	run("lost", mailTest.lost)
	run("notices", mailTest.notices)
	run("days", mailTest.dayTickets)
	run("erased", mailTest.erased)
	run("before", mailTest.beforeMailWasOn)
	run("killed", mailTest.killed)
	if strings.Contains(p.output.String(), "@example.org") ||
		p.count("ledger.mails m WHERE m::text LIKE '%@%' OR state = 'failed'") > 0 {
		t.Error("a mail has failed, or the log or outbox contains an address")
	}
}

func (p mailTest) count(from string) (n int) {
	p.onLedger(func(db *ledger.DB) error { return db.SQL().QueryRow("SELECT count(*) FROM " + from).Scan(&n) })
	return n
}

func (p mailTest) organise(method, what, body string, status int, options ...option) {
	p.t.Helper()
	p.do(0, method, "/v1/events/"+p.slug+"/"+what, body, append(options, p.staff)...).want(p.t, status, "")
}

// open opens an order for the buyer who+"@example.org".
func (p mailTest) open(who, language string, seats ...string) result {
	p.t.Helper()
	h := p.do(0, "POST", "/v1/events/"+p.slug+"/holds", adults(seats...), p.staff).want(p.t, 201, "")
	return p.do(1, "POST", "/v1/holds/"+h.string("id")+"/order",
		fmt.Sprintf(`{"buyer":{"email":"%s@example.org","language":%q}}`, who, language), holdToken(h)).want(p.t, 201, "")
}

// buy pays for an order and waits until its mail is sent. It returns the order and the paths of its tickets.
func (p mailTest) buy(who string, seats ...string) (o result, paths []string) {
	p.t.Helper()
	o = p.open(who, "en", seats...)
	for _, ticket := range decoded[tickets.TicketsDoc](p.t, p.pay(0, o)).Tickets {
		paths = append(paths, "/v1/tickets/"+ticket.ID)
	}
	p.drain()
	return o, paths
}

// orderRequest sends a request for an order, with the order's token.
func (p mailTest) orderRequest(o result, method, what, body string, options ...option) result {
	return p.do(1, method, "/v1/orders/"+o.string("id")+what, body, append(options, orderToken(o))...)
}

func (p mailTest) transfer(o result, ticket string) {
	offer := p.do(0, "POST", ticket+"/offers", ``, orderToken(o)).want(p.t, 201, "")
	p.do(0, "POST", "/v1/ticket-transfers", `{"code":"`+offer.string("code")+`"}`).want(p.t, 201, "")
}

func (p mailTest) drain() {
	p.execute("UPDATE ledger.mails SET due_at = now() WHERE tries = 0")
	p.until("the outbox is empty", func() bool {
		return p.count("ledger.mail_notices WHERE after IS NOT NULL") == 0 &&
			p.count("ledger.mails WHERE state = 'queued'") == 0
	})
}

// wantMails drains the outbox and checks that a recipient has n mails. It returns the subject, text and attachments of
// the latest as one body, in which a PDF of two pages starts with "PDF of 2".
func (p mailTest) wantMails(who string, n int) result {
	p.t.Helper()
	p.drain()
	mails := p.box.Mails(who + "@example.org")
	if len(mails) != n {
		p.t.Fatalf("%s has %d mails, want %d", who, len(mails), n)
	}
	var all []byte
	for _, m := range mails[:min(n, 1)] {
		all = fmt.Appendln(all, m.Subject, m.Text)
		for _, f := range m.Files {
			if f.Type == "application/pdf" {
				pages := pdftest.Pages(p.t, f.Body)
				f.Body = fmt.Appendln(nil, "PDF of", len(pages), pages)
			}
			all = append(all, f.Body...)
		}
	}
	return result{text: all}
}

func (r result) omits(t *testing.T, texts ...string) result {
	t.Helper()
	for _, text := range texts {
		if strings.Contains(string(r.text), text) {
			t.Errorf("%q is in %s", text, r.text)
		}
	}
	return r
}

func (r result) part(pattern string) string {
	return string(regexp.MustCompile(pattern).FindSubmatch(r.text)[1])
}

func (p mailTest) order() {
	o := p.open("ada", "de", "N-1-1", "N-1-2")
	p.orderRequest(o, "POST", "/mails", `{}`).want(p.t, 409, "mail-refused").shows(p.t, "no-tickets")
	ticket := decoded[tickets.TicketsDoc](p.t, p.pay(0, o)).Tickets[0].ID
	m := p.wantMails("ada", 1).shows(p.t, "Ihre Tickets: Night", "24. Dezember 2037", "177,00", "PDF of 2",
		o.string("number"))
	p.orderRequest(o, "GET", "", "").shows(p.t, `"mail":{"state":"sent","to":"a•••@example.org"}`)
	link := m.part(`https://shop.example/o/\?lang=de#(\S+)`)
	p.do(0, "POST", "/v1/order-links", `{"link":"`+link+`"}`).want(p.t, 200, "").shows(p.t, o.string("id"))
	if _, _, err := p.tokens().OpenLink(link, time.Date(2037, 12, 25, 0, 0, 0, 0, time.UTC)); err != nil {
		p.t.Errorf("the link on the night of the event: %v", err)
	}
	for _, path := range []string{"/v1/orders/" + o.string("id") + "/calendar.ics", "/v1/tickets/" + ticket + ".ics"} {
		p.do(0, "GET", path+"?lang=de", "", orderToken(o)).want(p.t, 200, "").shows(p.t, m.part(`(UID:\S+)`),
			"DTSTART:20371224T190000Z", "Reihe 1").omits(p.t, "sl1.")
	}
}

// tokens returns a Tokens with the nodes' secrets.
func (p mailTest) tokens() *order.Tokens {
	file := result{text: []byte(strings.Join(p.runs[0].cmd.Env, "\n"))}.part(`STOCKD_SECRETS_FILE=(.*)`)
	keys, err := pass.LoadKeyring(file)
	if err != nil {
		p.t.Fatal(err)
	}
	tokens, _ := order.NewTokens(keys.DeriveAll("stockd/tokens", 32)...)
	return tokens
}

func (p mailTest) names() {
	p.organise("PUT", "ticket-rules", `{"names":"required"}`, 200)
	o, tickets := p.buy("bea", "N-1-1", "N-1-2", "N-1-3", "N-1-4")
	p.wantMails("bea", 1).shows(p.t, "4 tickets still need a name", "Add names").omits(p.t, "PDF")
	for i, name := range []string{"Kept", "Given", "Returned"} {
		tickets[i] = "/v1/tickets/" + p.do(0, "PUT", tickets[i]+"/holder", `{"name":"`+name+`"}`, orderToken(o)).string("id")
	}
	p.wantMails("bea", 2).shows(p.t, "1 ticket still needs", "PDF of 3")
	p.transfer(o, tickets[1])
	p.orderRequest(o, "POST", "/refunds", `{"items":[{"seat":"N-1-3"}]}`, p.staff).want(p.t, 201, "")
	p.orderRequest(o, "POST", "/mails", `{}`).want(p.t, 202, "")
	p.wantMails("bea", 3).shows(p.t, "PDF of 1", "Kept", "sent to friends").
		omits(p.t, "seat 2", "seat 3", "Given", "Returned")
}

func (p mailTest) boxOffice() {
	p.orderRequest(p.open("cash", "en", "N-1-1"), "POST", "/payments", deskPayment("cash"), p.staff).want(p.t, 201, "")
	p.organise("POST", "guests", "name,email,tickets\nGuest,guest@example.org,2\nOther,,1\n", 201,
		header("Content-Type", "text/csv"), header("Accept-Language", "de"))
	p.until("all are issued", func() bool { return p.count("ledger.orders WHERE state = 3") == 0 })
	p.wantMails("cash", 1).shows(p.t, "PDF of 1")
	p.wantMails("guest", 1).shows(p.t, "PDF of 2", "Ihre Tickets").omits(p.t, "€")
	p.organise("POST", "cancellation", `{"reason":"Rain"}`, 202)
	p.wantMails("cash", 2).shows(p.t, "box office").omits(p.t, "money back")
	p.wantMails("guest", 2).shows(p.t, "Rain").omits(p.t, "Kasse", "Geld")
}

func (p mailTest) resend() {
	o, _ := p.buy("typo", "N-1-1")
	for i := range 3 {
		same := key(uuid.NewString())
		for range 2 {
			p.orderRequest(o, "POST", "/mails", `{}`, same).want(p.t, 202, "")
			p.wantMails("typo", i+2)
		}
	}
	p.orderRequest(o, "POST", "/mails", `{}`).want(p.t, 429, "rate-limited")
	p.orderRequest(o, "POST", "/mails", `{"email":"right@example.org"}`).want(p.t, 403, "forbidden")
	p.orderRequest(o, "POST", "/mails", `{"email":"a@example.org\r\nBcc: b@example.org"}`, p.staff).
		want(p.t, 422, "invalid")
	first := key(uuid.NewString())
	p.orderRequest(o, "POST", "/mails", `{"email":"right@example.org"}`, p.staff, first).want(p.t, 202, "").
		shows(p.t, "r•••")
	p.wantMails("right", 1)
	p.orderRequest(o, "PATCH", "/buyer", `{"email":"better@example.org"}`, p.staff).want(p.t, 200, "")
	p.orderRequest(o, "POST", "/mails", `{"email":"right@example.org"}`, p.staff, first).want(p.t, 202, "").
		shows(p.t, "b•••")
	p.wantMails("typo", 4)
	// The limit of ten mails a day applies per address, across orders.
	for i := range 11 {
		if i%3 == 0 {
			o, _ = p.buy("many", fmt.Sprint("N-1-", 2+i/3))
		}
		if r := p.orderRequest(o, "POST", "/mails", `{}`); (r.status == 202) != (i < 10) {
			p.t.Errorf("request %d: %s", i, r.text)
		}
	}
}

func (p mailTest) lost() {
	o, _ := p.buy("lost", "N-1-1")
	p.buy("last", "N-1-2")
	p.open("unpaid", "en", "N-1-3")
	lose := func(email string) result {
		return p.do(0, "POST", "/v1/events/lost/lost-tickets", `{"email":"`+email+`"}`)
	}
	for _, who := range []string{"nobody", "unpaid", " LOST", " LOST", " LOST", "last"} {
		lose(who+"@example.org").want(p.t, 202, "").shows(p.t, "{}")
	}
	p.until("the last request is served", func() bool { return len(p.box.Mails("last@example.org")) == 2 })
	if n := p.count("ledger.mails WHERE asker = 'stranger'"); n != 3 {
		p.t.Errorf("%d mails, want two and one", n)
	}
	p.orderRequest(o, "POST", "/mails", `{}`).want(p.t, 202, "")
	lose("lost").want(p.t, 422, "invalid")
	p.until("the caller is rate limited", func() bool { return lose("nobody@example.org").status == 429 })
}

func (p mailTest) notices() {
	o, tickets := p.buy("fan", "N-1-1", "N-1-2")
	first := p.wantMails("fan", 1)
	p.transfer(o, tickets[1])
	back, _ := p.buy("back", "N-1-3")
	p.orderRequest(back, "POST", "/refunds", `{}`, p.staff).want(p.t, 201, "")
	p.open("never", "en", "N-1-4")
	for _, day := range []string{"01", "01", "02"} { // only the first changes the start
		p.organise("POST", "postponement",
			`{"starts_at":"2038-03-01T19:00:00Z","refunds_until":"2038-02-`+day+`T12:00:00Z"}`, 200)
		p.wantMails("fan", 2).shows(p.t, "New date: Night", "1 March 2038", "1 February 2038", "let them know",
			first.part(`(UID:\S+)`), "DTSTART:20380301T190000Z").omits(p.t, "PDF", first.part(`(SEQUENCE:\d+\s)`))
	}
	p.buy("late", "N-1-5")
	// Of two pending notices, only the later is sent. Batches of one order still reach all buyers.
	p.execute(`DO $$ BEGIN
		INSERT INTO ledger.mail_notices(event, kind)
			SELECT id, 'postponed' FROM ledger.events, generate_series(1, 2) WHERE slug = 'notices';
		FOR i IN 1..10 LOOP ASSERT ledger.mail_notice_step(1); END LOOP;
		ASSERT NOT ledger.mail_notice_step(1); END $$`)
	p.wantMails("fan", 3)
	p.organise("POST", "cancellation", `{"reason":"A storm"}`, 202)
	p.organise("POST", "cancellation", `{"reason":"A storm"}`, 200)
	p.wantMails("fan", 4).shows(p.t, "Cancelled: Night", "A storm", "money back", "let them know", "STATUS:CANCELLED",
		"METHOD:CANCEL", "ORGANIZER:mailto:tickets@shop.example")
	result{text: p.box.Mails("fan@example.org")[0].Raw}.shows(p.t, "method=CANCEL")
	// A notice that is processed after the refunds still reaches the same buyers.
	p.until("the refund", func() bool { return p.orderRequest(o, "GET", "", "").string("state") == "refunded" })
	p.execute(`INSERT INTO ledger.mail_notices(event, kind)
		SELECT id, 'cancelled' FROM ledger.events WHERE slug = 'notices'`)
	p.wantMails("fan", 5).shows(p.t, "money back", "let them know")
	p.wantMails("late", 4)
	p.wantMails("back", 1)
	p.wantMails("never", 0)
	p.orderRequest(o, "POST", "/mails", `{}`).want(p.t, 409, "mail-refused")
}

func (p mailTest) erased() {
	o, _ := p.buy("gone", "N-1-1")
	id, _ := rest.ParseID(o.string("id"), rest.PrefixOrder)
	p.execute(fmt.Sprintf("SELECT ledger.mail_tickets('{%s}', '1 hour')", id))
	p.onLedger(func(db *ledger.DB) error {
		erased, err := db.Erase(p.t.Context(), id, "test", true, time.Now())
		if erased["mails"] != 2 {
			p.t.Errorf("erased: %v", erased)
		}
		return err
	})
	p.orderRequest(o, "POST", "/mails", `{}`).want(p.t, 409, "mail-refused").shows(p.t, "no-address")
	p.orderRequest(o, "GET", "", "").omits(p.t, `"mail"`)
	p.organise("POST", "cancellation", `{"reason":"Rain"}`, 202)
	p.wantMails("gone", 1)
}

func (p mailTest) beforeMailWasOn() {
	p.execute("UPDATE ledger.mail_switch SET on_until = '-infinity'")
	o, _ := p.buy("early", "N-1-1")
	p.organise("POST", "postponement", `{"starts_at":"2038-03-01T19:00:00Z"}`, 200)
	p.onLedger(func(db *ledger.DB) error { return db.MailSwitchOn(p.t.Context(), 3600) })
	p.wantMails("early", 0)
	p.orderRequest(o, "GET", "", "").shows(p.t, `"mail":{"to"`)
	p.orderRequest(o, "POST", "/mails", `{}`).want(p.t, 202, "")
	p.wantMails("early", 1)
}

// killed kills the nodes after the SMTP server has stored a mail, but before it acknowledges it. The mail must be
// resent with the same Message-ID.
func (p mailTest) killed() {
	p.mute.Store(true)
	p.pay(0, p.open("twice", "en", "N-1-1"))
	p.until("the server has the mail", func() bool { return len(p.box.Mails("twice@example.org")) == 1 })
	for _, r := range p.runs {
		r.killed.Store(true)
		_ = r.cmd.Process.Kill()
		_ = r.stop()
	}
	p.execute("UPDATE ledger.mails SET due_at = now()") // expire the lease
	p.start(p.runs[0].cmd.Path, p.runs[0].cmd.Env...)
	p.wantMails("twice", 2).shows(p.t, "PDF of 1")
	m := p.box.Mails("twice@example.org")
	if a, b := m[0].Header.Get("Message-ID"), m[1].Header.Get("Message-ID"); a != b || a == "" {
		p.t.Errorf("%s, then %s", b, a)
	}
}

func TestWithoutMail(t *testing.T) {
	w := newWorld(t)
	w.do("GET", "/v1/events/demo", "").omits(t, `"mail"`)
	w.do("POST", "/v1/events/demo/lost-tickets", `{"email":"a@example.org"}`).want(t, 409, "mail-refused")
	h := w.hold(1, "N-1-1")
	o := w.do("POST", "/v1/holds/"+h.string("id")+"/order", ``, holdToken(h))
	w.do("POST", "/v1/orders/"+o.string("id")+"/mails", `{}`, orderToken(o)).want(t, 409, "mail-refused")
	w.do("GET", "/v1/orders/"+o.string("id")+"/calendar.ics", "", orderToken(o)).shows(t, "LOCATION:Hall")
}
