package mail

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/emersion/go-smtp"

	"ticketrush/ledger"
	"ticketrush/stockd/locale"
)

func TestOnlyRecipientAndSizeRejectionsAreFinal(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		step       string
		code       int
		text, want string
	}{
		{"RCPT", 550, "5.1.1 No such user", "fail"},
		{"RCPT", 550, "<sender@relay.example> unknown", "fail"},
		{"RCPT", 552, "5.2.2 Mailbox full", "fail"},
		{"DATA", 552, "Message is too long.", "fail"},
		{"DATA", 554, "5.3.4 Too big", "fail"},
		{"DATA", 550, "5.4.5 Daily user sending limit exceeded", "pause"},
		{"RCPT", 550, "5.4.5 Limit", "pause"},
		{"DATA", 554, "Message rejected: Email address is not verified.", "pause"},
		{"RCPT", 554, "Access denied", "pause"},
		{"DATA", 554, "5.2.2 Mailbox full", "pause"},
		{"DATA", 552, "5.7.0 Blocked", "pause"},
		{"RCPT", 550, "relay not permitted", "pause"},
		{"RCPT", 550, "5.1.1 Sender address rejected: User unknown", "pause"},
		{"RCPT", 553, "5.1.8 Domain not found", "pause"},
		{"DATA", 454, "Throttling failure", "pause"},
		{"RCPT", 550, "5.7.1 Policy", "retry"},
		{"RCPT", 450, "4.2.0 Greylisted", "retry"},
	} {
		r := newRelay(t, NoTLS, func(step string) error {
			if step != c.step {
				return nil
			}
			return &smtp.SMTPError{Code: c.code, EnhancedCode: smtp.NoEnhancedCode, Message: c.text}
		})
		v := verdictOf(r.sender.Send(t.Context(), Sample(Tickets, locale.English)))
		if !v.rejected || (v.state == Failed) != (c.want == "fail") || v.outage != (c.want == "pause") {
			t.Errorf("%+v: got %+v", c, v)
		}
	}
}

func TestTenRejectionsPauseTheQueueAndLoseNothing(t *testing.T) {
	t.Parallel()
	var accepting atomic.Bool
	const mails = rejectionsMax + 2
	o := newFixture(t, newRelay(t, NoTLS, func(step string) error {
		if step == "RCPT" && !accepting.Load() {
			return &smtp.SMTPError{Code: 550, EnhancedCode: smtp.NoEnhancedCode, Message: "unknown"}
		}
		return nil
	}), mails)
	queued := func() int64 { return must(o.db.MailBacklog(t.Context())).Queued }
	for range rejectionsMax + 1 {
		o.attempt()
	}
	if wait := o.nextDelay(&ledger.Mail{}); wait != pauseMax || queued() != mails {
		t.Fatalf("the pause is %v, and %d of %d mails are queued", wait, queued(), mails)
	}
	accepting.Store(true)
	if got := o.attempt(); got != "sent " || o.nextDelay(&ledger.Mail{}) != time.Millisecond {
		t.Fatalf("after the server has recovered: %q, pause %v", got, o.nextDelay(&ledger.Mail{}))
	}
	// The server works, so addresses that it rejects again are invalid and must not pause the queue a second time.
	accepting.Store(false)
	for range mails - 1 {
		if got := o.attempt(); !strings.HasPrefix(got, "failed") {
			t.Fatalf("an invalid address: %q", got)
		}
	}
	if wait := o.nextDelay(&ledger.Mail{}); wait != time.Millisecond || queued() != 0 {
		t.Errorf("the pause is %v, and %d mails are queued", wait, queued())
	}
}

func TestInvalidAddressesDoNotPauseTheQueue(t *testing.T) {
	t.Parallel()
	const mails = rejectionsMax + 1
	for _, c := range []struct {
		code   int
		text   string
		queued int64
	}{
		{550, "5.1.1 Recipient address rejected: User unknown in relay recipient table", 0},
		{552, "5.2.2 Mailbox full", 0},
		{450, "4.1.2 Recipient address rejected: Domain not found", mails},
	} {
		o := newFixture(t, newRelay(t, NoTLS, func(step string) error {
			if step != "RCPT" {
				return nil
			}
			return &smtp.SMTPError{Code: c.code, EnhancedCode: smtp.NoEnhancedCode, Message: c.text}
		}), mails)
		for range mails {
			o.attempt()
		}
		alarm, _ := o.Alarm()
		wait, queued := o.nextDelay(&ledger.Mail{}), must(o.db.MailBacklog(t.Context())).Queued
		if wait != time.Millisecond || queued != c.queued || alarm == "" {
			t.Errorf("%+v: the pause is %v, %d mails are queued, and the alarm is %q", c, wait, queued, alarm)
		}
	}
}

func TestConnectionLimitAndEHLOName(t *testing.T) {
	t.Parallel()
	r := newRelay(t, NoTLS, nil)
	r.sender.Server.Connections, r.sender.Server.EHLOName = 1, "node1.example.org"
	o := newFixture(t, r, 5)
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	go func() {
		for r.Received() < 5 && sleep(ctx, 5*time.Millisecond) {
			continue
		}
		stop()
	}()
	o.Run(ctx)
	if r.Received() != 5 || r.sessions.Load() != 1 || r.ehloName.Load() != "node1.example.org" {
		t.Errorf("%d mails over %d connections from %v", r.Received(), r.sessions.Load(), r.ehloName.Load())
	}
}
