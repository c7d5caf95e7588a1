package contact

import (
	"context"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/db"
)

// store is the part of the ledger that a Book uses.
type store interface {
	ContactChange(ctx context.Context, order uuid.UUID, buyer string, change func([]byte) ledger.Contact) error
	ContactGet(ctx context.Context, orderID uuid.UUID) ([]byte, error)
	ContactsInsert(ctx context.Context, contacts []ledger.Contact) error
	GuestsPlain(ctx context.Context, limit int32) ([]db.GuestsPlainRow, error)
	GuestsSealed(ctx context.Context, orders []uuid.UUID) error
	SearchBuyer(ctx context.Context, buyers []string, events []int32, limit int32) ([]uuid.UUID, error)
	SearchName(ctx context.Context, words []int64, events []int32, limit int32) ([]uuid.UUID, error)
}
