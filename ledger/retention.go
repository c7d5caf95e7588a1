package ledger

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"
	"github.com/sqlc-dev/pqtype"

	"ticketrush/ledger/db"
	"ticketrush/stockd/order/steps"
)

// Retention holds the periods after which Retain deletes personal data.
type Retention struct {
	ClientIP time.Duration // from the creation of the order
	Names    time.Duration // holders, guests and refund reasons from the event's start; buyers from its end
	Messages time.Duration // sandbox webhooks, mails and return URLs, from when they were sent or stored
	Webhooks time.Duration // raw webhook bodies, from their arrival
	Billing  time.Duration // billing details, from the event's end; at least Names
}

// Ended counts the deleted or erased rows by kind of data.
type Ended map[string]int64

// More reports whether the count for any kind of data reached the limit, in which case more rows may be due for
// deletion.
func (e Ended) More(limit int32) bool {
	for _, n := range e {
		if n >= int64(limit) {
			return true
		}
	}
	return false
}

// Retain deletes or erases up to limit rows of each kind whose retention period has passed. Idempotency keys have their
// own expiry time. Several nodes may call it concurrently.
func (l *DB) Retain(ctx context.Context, keep Retention, limit int32, now time.Time) (Ended, error) {
	ended, unpaidBefore := Ended{}, now.Add(-min(keep.Names, unpaidContactTTL))
	var failed error
	for _, kind := range []struct {
		name string
		end  func() (int64, error)
	}{
		{"payment_event_bodies", func() (int64, error) {
			return l.BodiesEnd(ctx, now.Add(-keep.Webhooks), limit)
		}},
		{"idempotency", func() (int64, error) { return l.expireKeys(ctx, limit, now) }},
		{"outbox", func() (int64, error) {
			return l.OutboxMessagesEnd(ctx, now.Add(-keep.Messages), limit)
		}},
		{"mails", func() (int64, error) { return l.MailsEnd(ctx, now.Add(-max(keep.Messages, minMailRetention)), limit) }},
		{"client_ip", func() (int64, error) {
			return l.ClientAddressesEnd(ctx, now.Add(-keep.ClientIP), limit)
		}},
		{"ticket_holders", func() (int64, error) {
			return l.HoldersExpire(ctx, now.Add(-keep.Names), limit, now)
		}},
		{"guests", func() (int64, error) { return l.GuestsExpire(ctx, now.Add(-keep.Names), limit) }},
		{"refund_reasons", func() (int64, error) { return l.RefundReasonsExpire(ctx, now.Add(-keep.Names), limit) }},
		{"return_urls", func() (int64, error) { return l.expireReturnURLs(ctx, now.Add(-keep.Messages), limit) }},
		{"contacts", func() (int64, error) { return l.ContactsExpire(ctx, now.Add(-keep.Names), limit) }},
		{"billing", func() (int64, error) { return l.BillingExpire(ctx, now.Add(-max(keep.Billing, keep.Names)), limit) }},
		{"unpaid_billing", func() (int64, error) { return l.BillingReview(ctx, unpaidBefore, limit) }},
		{"unpaid_contacts", func() (int64, error) { return l.expireUnpaidContacts(ctx, unpaidBefore, limit) }},
	} {
		n, err := kind.end()
		ended[kind.name] = n
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("delete expired data in %s: %w", kind.name, err))
		}
	}
	return ended, failed
}

// expireReturnURLs empties the return URLs of old payments. The count omits the sandbox's test payments.
func (l *DB) expireReturnURLs(ctx context.Context, before time.Time, limit int32) (int64, error) {
	if err := l.SandboxReturnURLsExpire(ctx, before, limit); err != nil {
		return 0, err
	}
	return l.FreeReturnURLsExpire(ctx, before, limit)
}

// minMailRetention is the minimum retention of mails. It exceeds both the retry period and the rate limit window.
const minMailRetention = 7 * 24 * time.Hour

// keysLookback is how far back the first call of expireKeys searches, to cover a period in which no node ran.
const keysLookback = 7 * 24 * time.Hour

// expireKeys deletes expired idempotency keys. Keys that created a hold or an order are kept forever. To avoid
// rescanning those, it searches only the keys that have expired since its last complete run.
func (l *DB) expireKeys(ctx context.Context, limit int32, now time.Time) (int64, error) {
	since := now.Add(-keysLookback)
	if at := l.keysExpiredAt.Load(); at != 0 {
		since = time.UnixMicro(at)
	}
	n, err := l.IdempotencyEnd(ctx, since, now, limit)
	if err == nil && n < int64(limit) {
		l.keysExpiredAt.Store(now.UnixMicro())
	}
	return n, err
}

// Errors of Erase and EraseTicket, unless the erasure is forced.
var (
	// ErrOrderLives means that the order's tickets are for a future event, or that a payment or refund is in progress.
	ErrOrderLives = errors.New("the order is still needed")
	// ErrTicketLives means that the ticket is valid for a future event.
	ErrTicketLives = errors.New("the ticket is still needed")
)

// Erase removes the personal data of an order in one transaction: the names and documents on its tickets, raw payment
// messages, refund reasons, return URLs, the client address, and the pseudonym that links it to the buyer's other
// orders. No hashed row changes, so the ledger still reconciles. The counts are written to the audit log. With the
// force parameter, it erases even an order that is still needed. Errors: ErrNotFound, ErrOrderLives.
func (l *DB) Erase(ctx context.Context, order uuid.UUID, actor string, force bool,
	now time.Time) (Ended, error) {
	erased := Ended{}
	err := l.inTx(ctx, func(tx *db.Queries) error {
		rows, err := tx.OrderToErase(ctx, order)
		switch {
		case err != nil:
			return err
		case len(rows) == 0:
			return ErrNotFound
		case !force && orderStillNeeded(rows[0].State, rows[0].StartsAt, now):
			if rows[0].StartsAt.IsZero() { // goods
				return fmt.Errorf("%w: it is %s", ErrOrderLives, OrderStateName(rows[0].State))
			}
			return fmt.Errorf("%w: it is %s, and its event begins %s", ErrOrderLives, OrderStateName(rows[0].State),
				rows[0].StartsAt.UTC().Format(time.RFC3339))
		}
		return l.eraseKinds(ctx, tx, erased, actor, "order "+order.String(), []erasure{
			{"ticket_holders", func() (int64, error) { return tx.HoldersErase(ctx, order, now) }},
			{"billing", func() (int64, error) { return tx.BillingErase(ctx, order) }},
			{"guests", func() (int64, error) { return tx.GuestErase(ctx, order) }},
			{"contacts", func() (int64, error) { return tx.ContactErase(ctx, order) }},
			{"payment_event_bodies", func() (int64, error) { return tx.BodiesErase(ctx, order) }},
			{"outbox", func() (int64, error) { return tx.OutboxMessagesErase(ctx, order) }},
			{"mails", func() (int64, error) { return tx.MailsErase(ctx, order) }},
			{"sandbox_payments", func() (int64, error) { return tx.ReturnAddressesForget(ctx, order) }},
			{"return_urls", func() (int64, error) { return tx.FreeReturnURLsErase(ctx, order) }},
			{"refund_reasons", func() (int64, error) { return tx.RefundReasonsErase(ctx, order) }},
			{"tickets", func() (int64, error) { return tx.OwnersForget(ctx, order) }},
			{"orders", func() (int64, error) { return tx.OrderForget(ctx, order) }},
		})
	})
	return erased, err
}

// EraseTicket removes the personal data of a ticket's owner in one transaction: the names and documents on the ticket
// and on the same owner's earlier and later versions of it, and the pseudonym of the receiving account. The data of the
// buyer and of other owners is kept, and no hashed or append-only row changes. The counts are written to the audit log.
// With the force parameter, it erases even a ticket that is still needed. Errors: ErrNotFound, ErrTicketLives.
func (l *DB) EraseTicket(ctx context.Context, ticket uuid.UUID, actor string, force bool,
	now time.Time) (Ended, error) {
	erased := Ended{}
	err := l.inTx(ctx, func(tx *db.Queries) error {
		rows, err := tx.TicketToErase(ctx, ticket)
		switch {
		case err != nil:
			return err
		case len(rows) == 0:
			return ErrNotFound
		case !force && rows[0].Live && now.Before(rows[0].StartsAt):
			return fmt.Errorf("%w: its event begins %s", ErrTicketLives, rows[0].StartsAt.UTC().Format(time.RFC3339))
		}
		return l.eraseKinds(ctx, tx, erased, actor, "ticket "+ticket.String(), []erasure{
			{"ticket_holders", func() (int64, error) {
				return tx.HolderErase(ctx, ticket, now)
			}},
			{"tickets", func() (int64, error) { return tx.OwnerForget(ctx, ticket) }},
		})
	})
	return erased, err
}

// erasure pairs a kind of personal data with the function that erases it.
type erasure struct {
	kind  string
	erase func() (int64, error)
}

// eraseKinds runs the erasures, stores their counts in erased, and writes the counts to the audit log.
func (l *DB) eraseKinds(ctx context.Context, tx *db.Queries, erased Ended, actor, subject string,
	kinds []erasure) (err error) {
	for _, k := range kinds {
		if erased[k.kind], err = k.erase(); err != nil {
			return fmt.Errorf("erase in %s: %w", k.kind, err)
		}
	}
	detail, err := json.Marshal(erased)
	if err != nil {
		return err
	}
	return tx.AuditInsert(ctx, actor, "privacy.erase", subject,
		pqtype.NullRawMessage{RawMessage: detail, Valid: true}, pqtype.Inet{})
}

// orderStillNeeded reports whether an order has a payment, refund or dispute in progress, or tickets for a future
// event.
func orderStillNeeded(state int16, starts, now time.Time) bool {
	switch steps.State(state) {
	case steps.Expired, steps.Cancelled, steps.Refunded:
		return false
	case steps.Issued:
		return now.Before(starts)
	}
	return true
}
