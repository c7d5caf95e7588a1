package ledger

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/order/steps"
)

// Contact holds the encrypted contact details of an order's buyer, with keyed hashes of the name's words for search.
type Contact struct {
	Order     uuid.UUID
	Sealed    []byte
	Addressed bool
	Words     []int64
	Consent   steps.Consent
}

// wordsLiteral returns Words as an array literal, because Postgres does not support ragged arrays.
func (c *Contact) wordsLiteral() string {
	return "{" + strings.ReplaceAll(strings.Trim(fmt.Sprint(c.Words), "[]"), " ", ",") + "}"
}

// ContactsInsert stores contacts in one commit. It skips erased orders, and orders that have or had a contact.
func (l *DB) ContactsInsert(ctx context.Context, contacts []Contact) error {
	var p db.ContactsInsertParams
	for _, c := range contacts {
		p.Orders, p.Sealed = append(p.Orders, c.Order), append(p.Sealed, c.Sealed)
		p.Addressed, p.Words = append(p.Addressed, c.Addressed), append(p.Words, c.wordsLiteral())
		p.Consents, p.ConsentsMs = append(p.Consents, c.Consent.Version), append(p.ConsentsMs, c.Consent.At.UnixMilli())
	}
	return l.Queries.ContactsInsert(ctx, p)
}

// ContactChange sets the buyer pseudonym of an order, and replaces its contact details with the result of the change
// callback. The callback receives the current encrypted details, or nil. The order is locked, so the update cannot undo
// a concurrent erasure.
func (l *DB) ContactChange(ctx context.Context, order uuid.UUID, buyer string, change func([]byte) Contact) error {
	return l.inTx(ctx, func(tx *db.Queries) error {
		if _, err := tx.OrdersLock(ctx, []uuid.UUID{order}); err != nil {
			return err
		}
		sealed, err := tx.ContactGet(ctx, order)
		if err != nil && !errors.Is(err, sql.ErrNoRows) {
			return err
		}
		c := change(sealed)
		return tx.ContactReplace(ctx, c.Sealed, c.wordsLiteral(), buyer, order)
	})
}

const (
	unpaidContactTTL = 7 * 24 * time.Hour // allows for late payments and support calls
	maxReviewCalls   = 20
)

// expireUnpaidContacts erases up to limit contacts of unpaid orders that were opened before the given time.
func (l *DB) expireUnpaidContacts(ctx context.Context, before time.Time, limit int32) (int64, error) {
	var n int32
	for range maxReviewCalls {
		seen, err := l.ContactsReview(ctx, before, limit-n)
		for _, ended := range seen {
			if ended {
				n++
			}
		}
		if err != nil || len(seen) == 0 {
			return int64(n), err
		}
	}
	return int64(n), nil
}
