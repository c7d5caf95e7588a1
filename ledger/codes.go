package ledger

import (
	"context"
	"encoding/json"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
)

// CodeTerms holds the conditions and benefits of each sale code in a batch. The ledger stores it as JSON.
type CodeTerms struct {
	Uses        int32          `json:"uses,omitempty"`      // tickets per code; 0: unlimited
	PerBuyer    int32          `json:"per_buyer,omitempty"` // tickets per buyer across the batch; 0: unlimited
	From        time.Time      `json:"from,omitzero"`
	Until       time.Time      `json:"until,omitzero"`
	Allocations uint64         `json:"allocations,omitempty"` // bit mask
	Types       uint32         `json:"types,omitempty"`       // bit mask
	Presale     bool           `json:"presale,omitempty"`     // valid before the sale opens
	Places      uint8          `json:"places,omitempty"`      // queue places with priority
	Discount    stock.Discount `json:"discount,omitzero"`
	// ByOperator is true if the operator issued the priority queue places. They are then valid whichever organiser owns
	// the waiting room.
	ByOperator bool `json:"by_operator,omitempty"`
}

// CodeBatch is a set of sale codes that were created together.
type CodeBatch struct {
	ID             uuid.UUID
	Name           string
	Terms          CodeTerms
	CreatedAt      time.Time
	Count, Revoked int32 // numbers of codes
	Used           int32 // number of tickets
}

// Code is a sale code, which unlocks a benefit such as a presale or a discount, with its terms and current usage.
type Code struct {
	ID, Batch  uuid.UUID
	Terms      CodeTerms
	Revoked    bool
	Used       int32 // tickets that are held, being paid or sold
	Edition    int32 // the waiting room edition that AccessCode is valid in; -1: none
	AccessCode string
}

type (
	// ListedCode is a sale code in an organiser's listing.
	ListedCode = db.CodeListRow
	// TakenCode is an existing sale code with the name of its batch.
	TakenCode = db.CodesTakenRow
)

// CodesInsert atomically stores a batch with its codes and their normalized forms (plains). It returns ErrExists if the
// event already has a batch of that name or one of the codes.
func (l *DB) CodesInsert(ctx context.Context, event stock.EventID, b CodeBatch, codes, plains []string) error {
	terms, err := json.Marshal(b.Terms)
	if err != nil {
		return err
	}
	return l.inTx(ctx, func(tx *db.Queries) error {
		if err := tx.CodeBatchInsert(ctx, b.ID, event, b.Name, terms, b.CreatedAt); err != nil {
			return err
		}
		return tx.CodeInsert(ctx, int32(event), b.ID, plains, codes)
	})
}

// CodeBatches returns the event's batch with the given name, or all its batches, oldest first, if name is empty.
func (l *DB) CodeBatches(ctx context.Context, event stock.EventID, name string) ([]CodeBatch, error) {
	rows, err := l.CodeBatchList(ctx, event, name)
	if err != nil {
		return nil, err
	}
	batches := make([]CodeBatch, len(rows))
	for i, r := range rows {
		batches[i] = CodeBatch{ID: r.ID, Name: r.Name, CreatedAt: r.CreatedAt, Count: r.Count, Revoked: r.Revoked,
			Used: r.Used}
		if err := json.Unmarshal(r.Terms, &batches[i].Terms); err != nil {
			return nil, err
		}
	}
	return batches, nil
}

// CodeFind looks up a sale code by its normalized form. It returns ErrNotFound if the event has no such code.
func (l *DB) CodeFind(ctx context.Context, event stock.EventID, plain string) (*Code, error) {
	r, err := l.CodeGet(ctx, event, plain)
	if err != nil {
		return nil, err
	}
	c := &Code{ID: r.ID, Batch: r.Batch, Revoked: r.RevokedAt.Valid, Used: r.Used, Edition: r.Edition,
		AccessCode: r.AccessCode}
	return c, json.Unmarshal(r.Terms, &c.Terms)
}
