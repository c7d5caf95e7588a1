package mail

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/textproto"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/emersion/go-smtp"
	"github.com/prometheus/client_golang/prometheus"

	"ticketrush/internal/testkit"
	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/ledger"
	"ticketrush/stockd/contact"
	"ticketrush/stockd/locale"
)

// fixture is an Outbox on a real Postgres that sends sample letters. Package api tests it with real orders.
type fixture struct {
	*Outbox
	t       *testing.T
	db      *ledger.DB
	log     strings.Builder
	letters int
}

func newFixture(t *testing.T, r *relay, mails int) *fixture {
	t.Helper()
	d := ledgertest.Database(t)
	o := newFixtureOn(t, r, must(ledger.Open(t.Context(), d.DSN, ledger.Options{AllowNoFsync: true})))
	t.Cleanup(func() { _ = o.db.Close() })
	o.sql(fmt.Sprintf("INSERT INTO ledger.mails(order_id) SELECT gen_random_uuid() FROM generate_series(1, %d)", mails))
	return o
}

func newFixtureOn(t *testing.T, r *relay, db *ledger.DB) *fixture {
	o := &fixture{t: t, db: db}
	o.Outbox = must(Open(t.Context(), Config{Sender: r.sender, Ledger: db, PerSecond: 1000,
		Busy: func() bool { return false }, Log: slog.New(slog.NewTextHandler(&o.log, nil)),
		Registry: prometheus.NewRegistry(),
		Source: func(_ context.Context, m *ledger.Mail) (*Letter, error) {
			o.letters++
			return Sample(m.Kind, locale.English), nil
		}}))
	return o
}

// sql runs a statement and returns the number of rows that it selected or affected.
func (o *fixture) sql(statement string) int64 {
	return must(must(o.db.SQL().ExecContext(o.t.Context(), statement)).RowsAffected())
}

func (o *fixture) lease() *ledger.Mail {
	o.sql("UPDATE ledger.mails SET due_at = now()")
	return new(must(o.db.MailLease(o.t.Context(), lease.Seconds())))
}

// attempt makes one delivery attempt immediately and returns the mail's state and reason.
func (o *fixture) attempt() string {
	c, m := &connection{server: &o.config.Sender.Server}, o.lease()
	defer c.close()
	o.settle(o.t.Context(), m, o.deliver(o.t.Context(), c, m))
	row, _ := o.db.MailOfOrder(o.t.Context(), m.OrderID)
	return row.State + " " + row.Reason
}

func TestRejectionsSetStateAndReason(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		step          string
		code, subject int
		want          string
	}{
		{"RCPT", 451, 2, "queued the mail server refused the recipient: 451 4.2.1"},
		{"RCPT", 550, 1, "failed the mail server refused the recipient: 550 5.1.1"},
		{"RCPT", 554, 7, "queued the mail server refused the recipient: 554 5.7.1"},
		{"MAIL", 553, 1, "queued the mail server refused the sender: 553 5.1.1"},
		{"DATA", 552, 3, "failed the mail server refused the message: 552 5.3.1"},
		{"HELO", 554, 3, "queued connect to the mail server: "},
	} {
		o := newFixture(t, newRelay(t, NoTLS, func(step string) error {
			if step != c.step {
				return nil
			}
			return &smtp.SMTPError{Code: c.code, EnhancedCode: smtp.EnhancedCode{c.code / 100, c.subject, 1},
				Message: "<buyer@example.org> \xff no"}
		}), 1)
		if got := o.attempt(); !strings.HasPrefix(got, c.want) || strings.Contains(got+o.log.String(), "buyer") {
			t.Errorf("%s, want %s\n%s", got, c.want, &o.log)
		}
		if o.sql("SELECT FROM ledger.mails WHERE due_at >= queued_at + interval '15 s'") != 1 {
			t.Errorf("%s: no backoff", c.want)
		}
	}
}

func TestOutageRaisesAlarmAndBacksOff(t *testing.T) {
	t.Parallel()
	down := newRelay(t, NoTLS, nil)
	o, plain := newFixture(t, down, 2), &ledger.Mail{}
	o.attempt()
	_ = down.server.Close()
	alarm := func() string {
		_ = o.updateBacklog(t.Context())
		text, _ := o.Alarm()
		return text
	}
	for range outagesMax {
		if early, got := alarm(), o.attempt(); early != "" || !strings.HasPrefix(got, "queued connect") {
			t.Fatal(early, got)
		}
	}
	if alarm() != "The mail server takes no mail. Mails that wait: 1." || o.letters != 1 ||
		o.nextDelay(plain) < time.Second {
		t.Errorf("alarm %q, %d letters rendered, delay %v", alarm(), o.letters, o.nextDelay(plain))
	}
	o.sql("UPDATE ledger.mails SET queued_at = now() - interval '97 hours'")
	o.config.Sender = newRelay(t, NoTLS, nil).sender
	o.outages.Store(1)
	if late, got := alarm(), o.attempt(); !strings.Contains(late, "late") || !strings.HasPrefix(got, "failed not sent") {
		t.Fatal(late, got)
	}
	must(o.db.MailsRetry(t.Context()))
	if got := o.attempt(); got != "sent " || alarm() != "" || o.nextDelay(plain) != time.Millisecond {
		t.Errorf("result %s, alarm %q, delay %v", got, alarm(), o.nextDelay(plain))
	}
	if o.config.Busy = func() bool { return true }; o.nextDelay(plain) != time.Second {
		t.Errorf("delay on a busy node = %v, want 1s", o.nextDelay(plain))
	}
}

func TestTwoNodesSendEachMailOnce(t *testing.T) {
	t.Parallel()
	const mails = 200
	r := newRelay(t, NoTLS, nil)
	one := newFixture(t, r, mails)
	// not queued recently, so sending is not throttled
	one.sql("UPDATE ledger.mails SET queued_at = now() - interval '1 minute'")
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	var nodes sync.WaitGroup
	for _, o := range []*fixture{one, newFixtureOn(t, r, one.db)} {
		nodes.Go(func() { o.Run(ctx) })
	}
	for going := true; going && must(one.db.MailBacklog(t.Context())).Queued > 0; {
		going = sleep(ctx, 20*time.Millisecond)
	}
	stop()
	nodes.Wait()
	once := one.sql("SELECT FROM ledger.mails WHERE state = 'sent' AND tries = 1")
	if r.Received() != mails || once != mails || r.sessions.Load() > 2*defaultConnections {
		t.Errorf("received %d mails, %d on the first attempt, over %d connections", r.Received(), once, r.sessions.Load())
	}
}

func TestSendingSlowsDuringSalesPeak(t *testing.T) {
	t.Parallel()
	o := newFixture(t, newRelay(t, NoTLS, nil), 51)
	for _, c := range []struct {
		set  string
		want time.Duration
	}{
		{"queued_at = now() - interval '11 s'", time.Millisecond},
		{"queued_at = now() + interval '1 hour'", max(time.Second, 20*time.Second/time.Duration(runtime.GOMAXPROCS(0)))},
		{"asker = 'buyer' WHERE seq = 1", time.Second},
		{"asker = NULL, notice = 1", time.Millisecond},
	} {
		o.sql("UPDATE ledger.mails SET " + c.set)
		if got := o.nextDelay(o.lease()); got != c.want {
			t.Errorf("%s: %v, want %v", c.set, got, c.want)
		}
	}
}

func TestLostLeaseSendsNothing(t *testing.T) {
	t.Parallel()
	r := newRelay(t, NoTLS, nil)
	o, c := newFixture(t, r, 1), &connection{server: &r.sender.Server}
	defer c.close()
	slow, next := o.lease(), o.lease()
	if _, err := o.db.MailLease(t.Context(), 1); !errors.Is(err, ledger.ErrNotFound) {
		t.Errorf("leased twice: %v", err)
	}
	o.settle(t.Context(), slow, o.deliver(t.Context(), c, slow))
	if !must(o.db.MailLeased(t.Context(), next.Tries, next.ID)) {
		t.Error("a stale lease updated the mail")
	}
	must(o.db.MailsErase(t.Context(), next.OrderID))
	if o.deliver(t.Context(), c, next); r.Received() != 0 {
		t.Errorf("received %d mails, want 0", r.Received())
	}
}

func TestOrderOfMailsAndRetention(t *testing.T) {
	t.Parallel()
	o := newFixture(t, newRelay(t, NoTLS, nil), 50)
	o.sql("UPDATE ledger.mails SET asker = 'buyer', reason = 'asked', due_at = now() WHERE seq = 30")
	if m := must(o.db.MailLease(t.Context(), 1)); m.Reason != "asked" {
		t.Error("a buyer's resend is queued behind the backlog")
	}
	for _, c := range [][2]int{{5, 0}, {8, 50}} {
		ended := must(o.db.Retain(t.Context(), ledger.Retention{Messages: time.Hour}, 500, time.Now().AddDate(0, 0, c[0])))
		if ended["mails"] != int64(c[1]) {
			t.Errorf("after %d days: %v", c[0], ended)
		}
	}
}

func TestPanicAffectsOnlyOneAttempt(t *testing.T) {
	t.Parallel()
	o := newFixture(t, newRelay(t, NoTLS, nil), 1)
	source := o.config.Source
	o.config.Source = func(context.Context, *ledger.Mail) (*Letter, error) { panic("a bad glyph") }
	first := o.attempt()
	if o.config.Source = source; !strings.Contains(first, "a bad glyph") || o.attempt() != "sent " {
		t.Error(first)
	}
}

// Exim does not advertise enhanced status codes, but operators still put them in its responses.
func TestUnadvertisedEnhancedCodeIsParsed(t *testing.T) {
	testkit.NeedPostgres(t) // before the server starts, which expects a connection
	t.Parallel()
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	defer l.Close()
	go func() {
		c := textproto.NewConn(must(l.Accept()))
		defer c.Close()
		for answer := "220 ready"; c.PrintfLine("%s", answer) == nil; {
			line, err := c.ReadLine()
			if answer = "250 ok"; err != nil {
				return
			} else if strings.HasPrefix(line, "RCPT") {
				answer = "554 5.7.1 Relay denied"
			}
		}
	}()
	r := newRelay(t, NoTLS, nil)
	r.sender.Server.Addr = l.Addr().String()
	if got := newFixture(t, r, 1).attempt(); got != "queued the mail server refused the recipient: 554 5.7.1" {
		t.Error(got)
	}
}

func TestConsecutiveRejectionsRaiseAlarm(t *testing.T) {
	t.Parallel()
	o := newFixture(t, newRelay(t, NoTLS, func(step string) error {
		if step == "DATA" {
			return &smtp.SMTPError{Code: 550, EnhancedCode: smtp.EnhancedCode{5, 4, 5}, Message: "over quota"}
		}
		return nil
	}), rejectionsMax)
	for i := range rejectionsMax {
		o.attempt()
		if text, _ := o.Alarm(); (text != "") != (i == rejectionsMax-1) {
			t.Fatalf("alarm after %d rejections: %q", i+1, text)
		}
	}
	o.config.Sender = newRelay(t, NoTLS, nil).sender
	must(o.db.MailsRetry(t.Context()))
	o.attempt()
	if text, _ := o.Alarm(); text != "" {
		t.Errorf("after a mail was sent: %q", text)
	}
}

func TestOutdatedNoticeDoesNotDelayNext(t *testing.T) {
	t.Parallel()
	o := &Outbox{config: Config{PerSecond: 0.01, Busy: func() bool { return true }}}
	if wait := o.nextDelay(&ledger.Mail{Outdated: true}); wait != dropDelay {
		t.Errorf("delay = %v, want dropDelay", wait)
	}
}

func TestMissingContactKeyFailsMail(t *testing.T) {
	t.Parallel()
	o := newFixture(t, newRelay(t, NoTLS, nil), 1)
	o.config.Source = func(context.Context, *ledger.Mail) (*Letter, error) { return nil, contact.ErrNoKey }
	if got := o.attempt(); !strings.HasPrefix(got, "failed the key") {
		t.Error(got)
	}
}

func TestHaltDelaysMail(t *testing.T) {
	t.Parallel()
	o := newFixture(t, newRelay(t, NoTLS, nil), 1)
	o.sql("UPDATE ledger.identity SET halted_at = now()")
	if _, err := o.db.MailLease(t.Context(), 1); !errors.Is(err, ledger.ErrNotFound) {
		t.Errorf("lease during a halt: %v", err)
	}
	o.sql("UPDATE ledger.identity SET halted_at = NULL")
	if got := o.attempt(); got != "sent " {
		t.Errorf("after the halt the mail is %q", got)
	}
}
