package mail

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"ticketrush/ledger"
	"ticketrush/stockd/contact"
)

// States of a mail.
const (
	Queued  = "queued"
	Sent    = "sent" // accepted by the SMTP server
	Failed  = "failed"
	Dropped = "dropped" // obsolete, or without a recipient
)

const (
	defaultConnections = 4 // the default of Server.Connections
	lease              = 2 * sendTimeout
	// maxAge is how long the delivery of an email is retried. The ledger also stops queueing new emails once no sending
	// node has run for this long.
	maxAge        = 4 * 24 * time.Hour
	noticeBatch   = 500         // orders per second for which event notices are queued
	idleDelay     = time.Second // poll interval, and minimum delay between mails while the node is selling
	dropDelay     = 2 * time.Millisecond
	shutdownGrace = 3 * time.Second
	pauseMax      = 30 * time.Second // delay between attempts while the queue is paused
	// rushDelay, divided by GOMAXPROCS, is the delay between emails during a sales peak. Sending is throttled because
	// rendering an order's PDF costs more CPU than processing the order.
	rushDelay = 20 * time.Second
)

// Source builds the template data for a queued email from the order's current state. It returns nil if there is nothing
// to send.
type Source func(ctx context.Context, m *ledger.Mail) (*Letter, error)

// Config configures an Outbox.
type Config struct {
	Sender    *Sender
	Ledger    *ledger.DB
	Contacts  *contact.Book
	Source    Source
	PerSecond float64     // maximum send rate of this node
	Busy      func() bool // reports whether the node is currently selling
	Log       *slog.Logger
	Registry  prometheus.Registerer
}

// Outbox sends the mails that are queued in the ledger. Each sending node runs one.
type Outbox struct {
	config     Config
	ledger     store
	lost       chan lostTickets
	writing    sync.Mutex   // serialises Source calls, so that PDF rendering uses at most one CPU
	outages    atomic.Int32 // consecutive attempts that found the server unavailable
	rejections atomic.Int32 // consecutive mails that the server rejected
	streak     streak
	*metrics
}

// Open enables the queueing of mails in the ledger and returns an Outbox. Call Run to send them.
func Open(ctx context.Context, c Config) (*Outbox, error) {
	return &Outbox{config: c, ledger: c.Ledger, lost: make(chan lostTickets, lostMax), metrics: newMetrics(c.Registry)},
		c.Ledger.MailSwitchOn(ctx, maxAge.Seconds())
}

// Run sends mails until ctx is cancelled. Mails in flight then have up to three seconds to finish.
func (o *Outbox) Run(ctx context.Context) {
	var workers sync.WaitGroup
	every := func(d time.Duration, do func(context.Context) error) {
		workers.Go(func() {
			for going := true; going; going = sleep(ctx, d) {
				o.warn(ctx, do(ctx))
			}
		})
	}
	every(time.Hour, func(ctx context.Context) error { return o.ledger.MailSwitchOn(ctx, maxAge.Seconds()) })
	every(measureEvery, o.updateBacklog)
	every(lostEvery, o.findLost)
	every(time.Second, func(ctx context.Context) error {
		_, err := o.ledger.MailNoticeStep(ctx, noticeBatch)
		return err
	})
	o.dispatch(ctx)
	workers.Wait()
}

// warn logs a ledger error, unless the ledger is merely unavailable, which the node already reports.
func (o *Outbox) warn(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil && !errors.Is(err, ledger.ErrUnavailable) && !errors.Is(err, ledger.ErrNotFound) {
		o.config.Log.Warn("mail outbox: ledger operation failed", "error", err)
	}
}

// sleep waits for d. It returns false if ctx is cancelled.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err() == nil
}

// dispatch leases and sends a mail whenever a connection is free and the rate limit allows it.
func (o *Outbox) dispatch(ctx context.Context) {
	sending, abort := context.WithCancel(context.WithoutCancel(ctx))
	defer abort()
	context.AfterFunc(ctx, func() { time.AfterFunc(shutdownGrace, abort) })
	size := cmp.Or(o.config.Sender.Server.Connections, defaultConnections)
	free := make(chan *connection, size)
	for range size {
		free <- &connection{server: &o.config.Sender.Server}
	}
	for wait := time.Duration(0); sleep(ctx, wait); {
		c := <-free
		m, err := o.ledger.MailLease(ctx, lease.Seconds())
		if err != nil {
			o.warn(ctx, err)
			c.close()
			free <- c
			wait = idleDelay
			continue
		}
		wait = o.nextDelay(&m)
		go func() {
			o.settle(sending, &m, o.deliver(sending, c, &m))
			free <- c
		}()
	}
	for range size {
		(<-free).close()
	}
}

// nextDelay returns how long to wait after m before taking the next mail from the queue. It enforces the configured
// send rate, slows down while the node is busy, and backs off while the SMTP server fails or rejects mail.
func (o *Outbox) nextDelay(m *ledger.Mail) time.Duration {
	if m.Outdated { // m is not sent, so do not delay the newer notice that is queued behind it
		return dropDelay
	}
	wait := time.Duration(float64(time.Second) / o.config.PerSecond)
	if m.Rush && !m.Asked {
		wait = max(wait, rushDelay/time.Duration(runtime.GOMAXPROCS(0)))
	}
	if m.Rush || o.config.Busy() {
		wait = max(wait, idleDelay)
	}
	if o.streak.length.Load() >= rejectionsMax {
		return max(wait, pauseMax)
	}
	return max(wait, min(time.Duration(o.outages.Load())*time.Second, pauseMax))
}

// verdict is the outcome of one delivery attempt.
type verdict struct {
	state    string
	reason   string // never contains an address
	outage   bool   // the failure would affect all mails
	rejected bool   // the server rejected the mail
	address  bool   // the rejection clearly concerns the recipient's address
}

// deliver makes one attempt to send a mail. It connects first, so that no PDF is rendered while the server is down.
func (o *Outbox) deliver(ctx context.Context, c *connection, m *ledger.Mail) verdict {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	switch {
	case m.Outdated:
		return verdict{state: Dropped}
	case m.AgeSeconds > maxAge.Seconds():
		return verdict{state: Failed, reason: strings.TrimSuffix("not sent within four days: "+m.Reason, ": ")}
	}
	if err := c.open(ctx); err != nil {
		return verdict{state: Queued, reason: "connect to the mail server: " + redactError(err), outage: true}
	}
	letter, err := o.buildLetter(ctx, m)
	if errors.Is(err, contact.ErrNoKey) {
		return verdict{state: Failed, reason: "the key of the address is no longer in the secrets file"}
	} else if err != nil {
		return verdict{state: Queued, reason: "write the mail: " + redactError(err)}
	} else if letter == nil {
		return verdict{state: Dropped}
	}
	message, err := o.config.Sender.message(m.ID, letter)
	if errors.Is(err, ErrAddress) {
		return verdict{state: Failed, reason: "the address is not valid"}
	} else if err != nil {
		return verdict{state: Queued, reason: redactError(err)}
	}
	if leased, err := o.ledger.MailLeased(ctx, m.Tries, m.ID); err != nil {
		return verdict{state: Queued, reason: "confirm the lease: " + redactError(err)}
	} else if !leased {
		return verdict{state: Dropped}
	}
	return verdictOf(c.send(ctx, message))
}

// buildLetter calls the Source to build an email's data, and converts a panic to an error. PDFs contain buyer input, so
// without this, one bad email would crash every node that leased it.
func (o *Outbox) buildLetter(ctx context.Context, m *ledger.Mail) (_ *Letter, err error) {
	o.writing.Lock()
	defer o.writing.Unlock()
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	return o.config.Source(ctx, m)
}

// backoff returns the delay after a failed attempt. It starts at 15 seconds and doubles up to 30 minutes.
func backoff(tries int32) time.Duration { return min(15*time.Second<<min(tries-1, 7), 30*time.Minute) }

// settle records the outcome of a delivery attempt, and updates the failure counters that pause the queue.
func (o *Outbox) settle(ctx context.Context, m *ledger.Mail, v verdict) {
	if v.outage {
		o.outages.Add(1)
	}
	if v.rejected {
		o.settleRejection(ctx, m, v)
		return
	}
	if v.state == Sent {
		o.outages.Store(0)
		defer o.endStreak()
	}
	o.store(ctx, m, v)
}

// store writes the outcome of a delivery attempt to the ledger. It waits while the ledger is unavailable, because an
// email whose "sent" state is lost would be sent again.
func (o *Outbox) store(ctx context.Context, m *ledger.Mail, v verdict) {
	o.tries.WithLabelValues(m.Kind, v.state).Inc()
	if v.reason != "" {
		o.config.Log.Warn("a mail was not sent", "order", "ord_"+m.OrderID.String(), "kind", m.Kind, "try", m.Tries,
			"state", v.state, "reason", v.reason)
	}
	for range lease / idleDelay {
		once, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownGrace)
		err := o.ledger.MailSettle(once, v.state, v.reason, backoff(m.Tries).Seconds(), m.ID, m.Tries)
		cancel()
		if o.warn(ctx, err); err == nil || !sleep(ctx, idleDelay) {
			return
		}
	}
}
