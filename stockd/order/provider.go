package order

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/order/steps"
)

// Errors returned by a Provider.
var (
	// ErrSignature means that a webhook's signature is invalid or too old.
	ErrSignature = errors.New("the webhook's signature is invalid")
	// ErrMessage means that a webhook has a valid signature but cannot be parsed.
	ErrMessage = errors.New("the webhook's body cannot be parsed")
	// ErrDeclined is wrapped by a Provider for a permanent rejection, which must not be retried.
	ErrDeclined = steps.ErrDeclined
	// ErrLimited is wrapped by a Provider for a call that was rate limited and should be retried.
	ErrLimited = steps.ErrLimited
)

// Intent describes a payment to create at a provider. ID is the idempotency key.
type Intent struct {
	ID        uuid.UUID
	Order     uuid.UUID
	Attempt   int32
	Amount    int64 // minor units of Currency
	Currency  string
	ReturnURL string    // where the buyer is redirected after paying
	PayBy     time.Time // the attempt's deadline; does not change on a retry
	Last      bool      // this is the order's last permitted attempt
	Sale      *Sale     // set for a SaleRecorder
	// EventName and Language are for the provider's payment page. They are set whenever the Sale field is, and do not
	// change on a retry.
	EventName, Language string
}

// CancelURL returns the URL for a buyer who abandons the payment: ReturnURL with the query parameter payment=cancelled.
func (i Intent) CancelURL() string {
	u, err := url.Parse(cmp.Or(i.ReturnURL, "/"))
	if err != nil {
		return i.ReturnURL
	}
	query := u.Query()
	query.Set("payment", "cancelled")
	u.RawQuery = query.Encode()
	return u.String()
}

// Created is the result of creating a payment at a provider.
type Created struct {
	Ref    string // the provider's reference for the payment
	PayURL string // the provider's payment page
}

// States of a payment at its provider, also used as Message.Kind. PaymentRefunded means fully refunded.
const (
	PaymentCreated    = steps.PaymentCreated
	PaymentAuthorized = steps.PaymentAuthorized
	PaymentCaptured   = steps.PaymentCaptured
	PaymentFailed     = steps.PaymentFailed
	PaymentVoided     = steps.PaymentVoided
	PaymentRefunded   = steps.PaymentRefunded
)

// Values of Message.Kind for refunds and disputes. Message.Amount is then the refunded or disputed amount.
const (
	RefundSent    = "refund_sent"
	RefundFailed  = "refund_failed"
	DisputeOpened = "dispute_opened"
	DisputeWon    = "dispute_won"
	DisputeLost   = "dispute_lost"
)

// Status is the state of a payment as reported by its provider.
type Status = steps.Status

// Message is a verified webhook event from a payment provider.
type Message struct {
	ID       string    // unique at the provider
	Ref      string    // the provider's reference for the payment: Created.Ref or an alias
	Also     string    // an optional alias that later messages may use as Ref
	Payment  uuid.UUID // the ledger's payment ID if the provider stores it, otherwise uuid.Nil
	Shared   bool      // other systems use the provider account too, so unknown payments are ignored
	Kind     string    // a payment state, or a refund or dispute kind such as RefundSent
	Refund   uuid.UUID // the refund's ID for RefundSent and RefundFailed; uuid.Nil for an external refund
	Amount   int64     // minor units of Currency
	Currency string
	At       time.Time
}

// Provider is a payment provider. Payments are authorised first and captured after the seats are sold, so that buyers
// are charged only for sold seats. All methods must be idempotent. An error that wraps ErrDeclined is permanent; any
// other error means that the outcome is unknown.
//
// A provider may also capture immediately. Such a payment pays its order like an authorised one, or is refunded.
// Capture must then succeed without effect, and Void must fail.
type Provider interface {
	Name() string
	Create(ctx context.Context, intent Intent) (Created, error)
	// Capture captures the authorised amount.
	Capture(ctx context.Context, ref string, amount int64) error
	// Void cancels an authorisation. If the payment is not authorised yet, Void prevents it from being paid.
	Void(ctx context.Context, ref string) error
	// Refund refunds a captured amount. id is the idempotency key.
	Refund(ctx context.Context, ref string, id uuid.UUID, amount int64) error
	// Status returns the current state of a payment.
	Status(ctx context.Context, ref string) (Status, error)
	// Verify checks the signature of a webhook's raw body and parses its events. Errors: ErrSignature, ErrMessage.
	Verify(body []byte, header http.Header, now time.Time) ([]Message, error)
}

// Bounded is implemented by providers that have a minimum payment amount.
type Bounded interface {
	// Least returns the minimum amount for a currency in minor units, or 0 if there is no known minimum.
	Least(currency string) int64
}

// Deferring is implemented by payment providers that schedule their own background jobs in the transactional outbox,
// such as webhook deliveries. A job's topic must start with the provider's name and a hyphen.
type Deferring interface {
	// Deferred runs one of the provider's jobs. The job is retried if it returns an error.
	Deferred(ctx context.Context, topic string, payload []byte, now time.Time) error
}

// LeastPayment returns the smallest amount, in minor units, that all providers accept in a currency. It also returns
// the provider with that minimum. The amount is 0 if there is no minimum. The minimum does not apply to free orders.
func (s *Service) LeastPayment(currency string) (least int64, provider string) {
	for name, p := range s.providers {
		if b, ok := p.(Bounded); ok {
			if n := b.Least(currency); n > least {
				least, provider = n, name
			}
		}
	}
	return least, provider
}

// freeProvider is the Provider for orders with a total of zero. Its payments succeed immediately, which lets free
// orders use the same workflow as paid ones.
type freeProvider struct{}

func (freeProvider) Name() string { return steps.Free }

// Create encodes the currency in the reference, so that Status needs no storage. The payment URL is the return URL.
func (freeProvider) Create(_ context.Context, in Intent) (Created, error) {
	if in.Amount != 0 {
		return Created{}, fmt.Errorf("%w: order %s is not free", ErrDeclined, in.Order)
	}
	return Created{Ref: in.Currency + "-" + in.ID.String(), PayURL: in.ReturnURL}, nil
}

func (freeProvider) Capture(context.Context, string, int64) error           { return nil }
func (freeProvider) Void(context.Context, string) error                     { return nil }
func (freeProvider) Refund(context.Context, string, uuid.UUID, int64) error { return nil }

func (freeProvider) Status(_ context.Context, ref string) (Status, error) {
	currency, _, _ := strings.Cut(ref, "-")
	return Status{State: PaymentAuthorized, Currency: currency}, nil
}

func (freeProvider) Verify([]byte, http.Header, time.Time) ([]Message, error) {
	return nil, ErrSignature
}
