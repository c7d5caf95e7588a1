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

// Contact is the buyer of an order as the ledger has them: encrypted, with keyed hashes of the name's words.
type Contact struct {
	Order     uuid.UUID
	Sealed    []byte
	Addressed bool
	Words     []int64
}

// words is an array literal, because Postgres has no arrays of arrays that differ in length.
func (c *Contact) words() string {
	return "{" + strings.ReplaceAll(strings.Trim(fmt.Sprint(c.Words), "[]"), " ", ",") + "}"
}

// ContactsInsert stores contacts in one commit. It leaves out orders that have or had one, and erased orders.
func (l *DB) ContactsInsert(ctx context.Context, contacts []Contact) error {
	n := len(contacts)
	orders, sealed, addressed, words := make([]uuid.UUID, n), make([][]byte, n), make([]bool, n), make([]string, n)
	for i, c := range contacts {
		orders[i], sealed[i], addressed[i], words[i] = c.Order, c.Sealed, c.Addressed, c.words()
	}
	return l.Queries.ContactsInsert(ctx, orders, sealed, addressed, words)
}

// ContactChange replaces the pseudonym of an order, and its contact by the result of change, which gets the present
// one or nil. It locks the order, so it brings back nothing that an erasure takes at the same time.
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
		return tx.ContactReplace(ctx, c.Sealed, c.words(), buyer, order)
	})
}

const (
	keepUnpaid  = 7 * 24 * time.Hour // a payment may come late, and its buyer may call
	reviewCalls = 20
)

// endUnpaidContacts ends at most a number of contacts of unpaid orders that were opened before a time.
func (l *DB) endUnpaidContacts(ctx context.Context, before time.Time, most int32) (int64, error) {
	var n int32
	for range reviewCalls {
		seen, err := l.ContactsReview(ctx, before, most-n)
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
