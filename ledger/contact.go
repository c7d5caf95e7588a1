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
)

// Contact holds the encrypted contact details of an order's buyer, with keyed hashes of the name's words for search.
type Contact struct {
	Order     uuid.UUID
	Sealed    []byte
	Addressed bool
	Words     []int64
}

// wordsLiteral returns Words as an array literal, because Postgres does not support ragged arrays.
func (c *Contact) wordsLiteral() string {
	return "{" + strings.ReplaceAll(strings.Trim(fmt.Sprint(c.Words), "[]"), " ", ",") + "}"
}

// ContactsInsert stores contacts in one commit. It skips erased orders, and orders that have or had a contact.
func (l *DB) ContactsInsert(ctx context.Context, contacts []Contact) error {
	n := len(contacts)
	orders, sealed, addressed, words := make([]uuid.UUID, n), make([][]byte, n), make([]bool, n), make([]string, n)
	for i, c := range contacts {
		orders[i], sealed[i], addressed[i], words[i] = c.Order, c.Sealed, c.Addressed, c.wordsLiteral()
	}
	return l.Queries.ContactsInsert(ctx, orders, sealed, addressed, words)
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
