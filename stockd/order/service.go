package order

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/google/uuid"
	"github.com/prometheus/client_golang/prometheus"

	"ticketrush/internal/admission"
	"ticketrush/internal/batch"
	"ticketrush/ledger"
	"ticketrush/stockd/contact"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// Stock is the order service's access to the inventory. Do runs a command on the node that owns the command's segment,
// which may be this node, and returns after the commit.
type Stock interface {
	Do(ctx context.Context, cmd stock.Command) (stock.Answer, error)
}

// Config configures a Service. Zero fields take their default values.
type Config struct {
	// TicketKeys are the keys whose ticket signatures are valid. The first signs new tickets. Required, and the same on
	// all nodes.
	TicketKeys []ed25519.PrivateKey
	// WithdrawnKeys are compromised keys. A ticket signed with one is valid only if its code is in the ledger.
	WithdrawnKeys []ed25519.PrivateKey
	// Pseudonyms is the key that encrypts contacts and derives the pseudonyms of buyers and ticket owners. Required.
	Pseudonyms contact.Key
	// OtherPseudonyms are previous keys, and keys that other nodes use during a rotation.
	OtherPseudonyms []contact.Key
	// PayFor is the timeout of one payment attempt. When it elapses, the provider is queried and the order is either paid
	// or expires. The default is 10 minutes: a longer timeout blocks the seats of abandoned orders, and a shorter one cuts
	// off slow banks. PayFor and StuckFor are shortened so that seats are never kept more than five minutes beyond the
	// hold's maximum deadline.
	PayFor time.Duration
	// Attempts is the maximum number of payment attempts per order. Default 3.
	Attempts int32
	// StuckFor is how long an unresponsive provider is polled after an attempt's deadline before the order expires. The
	// seats stay pinned meanwhile. Default 10 minutes.
	StuckFor time.Duration
	// OfferFor is how long replacement seats are held for a buyer who paid late and lost the original seats. If the buyer
	// has not accepted by then, the payment is refunded. The default is 15 minutes: a longer period gives the buyer more
	// time but withholds the seats from others.
	OfferFor time.Duration
	// Mine reports whether this node's workers handle the orders of a partition. Default: all partitions. It is safe for
	// two nodes to handle the same order.
	Mine func(stock.PartitionID) bool
	// Now returns the current time. Default time.Now.
	Now func() time.Time
	// CapturesAtOnce limits this node's concurrent capture calls. Default 256, which allows 1,700 per second at 150 ms
	// each. Lower it to match the provider's rate limit.
	CapturesAtOnce int
	// Issued, if set, is called after this node commits an order's tickets. It must not block.
	Issued func(order uuid.UUID)
	// Keep sets the retention periods of personal data. Defaults: 30 days for client IP addresses and sandbox messages, 90
	// days for webhook bodies, and 90 days after the event for ticket holders' names. Longer periods help with disputes;
	// shorter ones limit the impact of a breach.
	Keep ledger.Retention
	// InvoiceEvery is the interval at which this node creates missing invoices and credit notes. By default they are
	// created only on request.
	InvoiceEvery time.Duration
	// Every is the polling interval of the background workers. Default 1 second.
	Every time.Duration
	// External lists the providers at which shops take payments themselves; see steps.External.
	External []string
	// Admissions is the in-memory record of check-ins that the nodes replicate to each other. By default it is local to
	// this node.
	Admissions *admission.Memory
	// Validity returns the days of an event's ticket types. By default no type is limited to days.
	Validity func(stock.EventID) admission.Validity
}

func (c *Config) setDefaults() error {
	if len(c.TicketKeys) == 0 {
		return errors.New("no ticket signing key is configured")
	}
	if len(c.Pseudonyms) == 0 {
		return errors.New("no pseudonym key is configured")
	}
	if c.PayFor <= 0 {
		c.PayFor = 10 * time.Minute
	}
	if c.StuckFor <= 0 {
		c.StuckFor = 10 * time.Minute
	}
	if c.OfferFor <= 0 {
		c.OfferFor = 15 * time.Minute
	}
	if c.Attempts <= 0 {
		c.Attempts = 3
	}
	if c.Mine == nil {
		c.Mine = func(stock.PartitionID) bool { return true }
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.CapturesAtOnce <= 0 {
		c.CapturesAtOnce = 256
	}
	if c.Issued == nil {
		c.Issued = func(uuid.UUID) {}
	}
	if c.Admissions == nil {
		c.Admissions = &admission.Memory{}
	}
	if c.Validity == nil {
		c.Validity = func(stock.EventID) admission.Validity { return admission.Validity{} }
	}
	c.Keep = retentionWithDefaults(c.Keep)
	if c.Every <= 0 {
		c.Every = time.Second
	}
	return nil
}

// Limits of order processing: the number of orders that are advanced concurrently in the background, and the batch
// sizes for committing payment events, issuing tickets and reading paid orders.
const (
	followMax = 1024 // further orders are left to the periodic sweep
	decideMax = 64
	issueMax  = 64
	readMax   = 256
)

// lateHold is the TTL of a hold on replacement seats for an order that was paid after it had ended. It is longer than
// the search for such seats takes.
const lateHold = 10 * time.Minute

// payGrace is how long a payment may continue after its hold's maximum deadline. The manual promises that seats are
// free again within five minutes of that deadline. payGrace is shorter, to leave time for a last status query to the
// provider and for releasing the seats.
const payGrace = 4*time.Minute + 30*time.Second

// Service opens orders, takes payments and issues tickets. It is safe for concurrent use.
type Service struct {
	config    Config
	ledger    store
	stock     Stock
	providers map[string]Provider
	log       *slog.Logger
	metrics   *metrics
	steps     steps.Steps
	contacts  *contact.Book

	facts       *batch.Batcher[ledger.PaymentFact, appliedEvent]
	paid        *batch.Batcher[uuid.UUID, *ledger.PaidOrder]
	issues      *batch.Batcher[ledger.NewIssue, int32]
	opens       *batch.Batcher[openRow, steps.Opened]
	reports     *batch.Batcher[*Report, reportResult]
	annotations *batch.Batcher[holdAnnotations, struct{}]
	captures    chan struct{} // semaphore for concurrent captures
	calls       chan struct{} // wakes the outbox worker

	waiters waiters

	mu sync.Mutex // guards the fields below
	// following has the orders that are being fulfilled in the background. Their channel is closed when that ends.
	following map[uuid.UUID]chan struct{}
	running   context.Context // the workers' context; nil while they are stopped
	stop      context.CancelFunc

	done sync.WaitGroup
}

// New returns a Service. Call Start to run its background workers. reg may be nil.
func New(config Config, l *ledger.DB, st Stock, providers map[string]Provider, log *slog.Logger,
	reg prometheus.Registerer) (*Service, error) {
	if err := config.setDefaults(); err != nil {
		return nil, err
	}
	s := &Service{
		config: config, ledger: l, stock: st, providers: providers, log: log, metrics: newMetrics(reg),
		captures: make(chan struct{}, config.CapturesAtOnce), calls: make(chan struct{}, 1),
		following: map[uuid.UUID]chan struct{}{},
	}
	s.steps = steps.Steps{World: stepsWorld{l, s}, Rules: steps.Rules{Attempts: config.Attempts, PayFor: config.PayFor,
		StuckFor: config.StuckFor, OfferFor: config.OfferFor, LateHold: lateHold, PayGrace: payGrace}}
	s.contacts = contact.NewBook(l, config.Pseudonyms, config.OtherPseudonyms...)
	s.facts = batch.New(decideMax, l.Turns(), s.commitEvents)
	s.paid = batch.New(readMax, l.Turns(), s.readPaid)
	s.issues = batch.New(issueMax, l.Turns(), s.issueAll)
	s.opens = batch.New(decideMax, l.Turns(), s.openExternal)
	s.reports = batch.New(decideMax, l.Turns(), s.commitReports)
	s.annotations = batch.New(readMax, l.Turns(), s.annotateHolds)
	return s, nil
}

// Start starts the background workers: the outbox, the sweep for unfinished orders, the restoring of check-ins, data
// retention and invoicing.
func (s *Service) Start() {
	ctx, cancel := context.WithCancel(context.Background())
	s.mu.Lock()
	s.running, s.stop = ctx, cancel
	s.mu.Unlock()
	s.done.Go(func() { s.runOutbox(ctx) })
	s.startWorker(ctx, waitTick, "failed to check the orders that clients wait for", s.checkWaiters)
	s.startWorker(ctx, s.config.Every, "failed to process some unfinished orders", s.sweepWorker())
	s.startWorker(ctx, s.config.Every, "failed to compare check-ins with the ledger", s.admissionsWorker())
	s.startWorker(ctx, retainEvery, "failed to remove data past its retention period", s.Retain)
	s.startWorker(ctx, retainEvery, "failed to encrypt guest addresses", s.contacts.SealGuests)
	if s.config.InvoiceEvery > 0 {
		s.startWorker(ctx, s.config.InvoiceEvery, "failed to create invoices and credit notes",
			func(ctx context.Context) error { _, err := s.MakeInvoices(ctx); return err })
	}
}

// startWorker starts a goroutine that calls the work function once per interval until ctx is cancelled. Errors are
// logged with failureMsg.
func (s *Service) startWorker(ctx context.Context, interval time.Duration, failureMsg string,
	work func(context.Context) error) {
	s.done.Go(func() {
		tick := time.NewTicker(interval)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				if err := work(ctx); err != nil && ctx.Err() == nil && !errors.Is(err, ledger.ErrHalted) {
					s.log.Warn(failureMsg+"; will retry", "error", err)
				}
			case <-ctx.Done():
				return
			}
		}
	})
}

// Stop stops the workers and waits for them. Another node, or this one after a restart, resumes their unfinished work.
func (s *Service) Stop() {
	s.mu.Lock()
	if s.stop != nil {
		s.stop()
	}
	s.running = nil
	s.mu.Unlock()
	s.done.Wait()
	s.facts.Wait()
	s.paid.Wait()
	s.issues.Wait()
	s.opens.Wait()
	s.reports.Wait()
	s.annotations.Wait()
	s.contacts.Rest()
}

// Contacts returns the store of buyers' contact details.
func (s *Service) Contacts() *contact.Book { return s.contacts }

// TicketKeys returns the public keys with which gates verify this service's tickets.
func (s *Service) TicketKeys() TicketKeys {
	return TicketKeys{Good: PublicKeys(s.config.TicketKeys), Withdrawn: PublicKeys(s.config.WithdrawnKeys)}
}

// PublicKeys returns the public key of each private key.
func PublicKeys(keys []ed25519.PrivateKey) []ed25519.PublicKey {
	public := make([]ed25519.PublicKey, 0, len(keys))
	for _, key := range keys {
		public = append(public, key.Public().(ed25519.PublicKey))
	}
	return public
}

// ErrNoProvider means that the requested payment provider is not configured.
var ErrNoProvider = errors.New("unknown payment provider")

// TooLittle is the error for an order whose total is below the provider's minimum amount.
type TooLittle struct {
	Provider, Currency string
	Least, Total       int64 // minor units of Currency
}

func (e *TooLittle) Error() string {
	return fmt.Sprintf("%s requires at least %d minor units of %s, but the order total is %d", e.Provider,
		e.Least, e.Currency, e.Total)
}
