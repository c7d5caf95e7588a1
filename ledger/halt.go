package ledger

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
)

// ErrHalted means that sales are halted because the ledger has lost commits.
var ErrHalted = errors.New("sales are halted because the ledger has lost commits")

// Halt describes why and since when sales are halted.
type Halt struct {
	At     time.Time `json:"at"`
	Reason string    `json:"reason"`
}

// HaltRemedy is the operator's instruction for ending a halt.
const HaltRemedy = `Make sure that only one Postgres primary runs, then run stockd restored --lost --why "…" ` +
	"(docs/operate/high-availability.md)."

func haltOf(row *db.IdentityGetRow) *Halt {
	if !row.HaltedAt.Valid {
		return nil
	}
	return &Halt{At: row.HaltedAt.Time, Reason: row.HaltReason}
}

// Evidence is a pinned or sold seat from a node's memory, used to find the sales that the ledger has lost.
type Evidence struct {
	EventUID uuid.UUID
	stock.Sale
}

// evidenceChunk is the number of seats compared in one statement.
const evidenceChunk = 5000

// StoreEvidence stores those of a node's pinned or sold seats whose last movement is missing from the journal, and then
// records that the node has reported. It returns the number of newly stored seats, and halts sales if there are any. It
// is idempotent.
func (l *DB) StoreEvidence(ctx context.Context, node string, seats []Evidence) (stored int64, err error) {
	for chunk := range slices.Chunk(seats, evidenceChunk) {
		p := db.EvidenceInsertParams{Node: node}
		for i := range chunk {
			e := &chunk[i]
			p.Events, p.Seats, p.Vers = append(p.Events, e.EventUID), append(p.Seats, int64(e.Seat)), append(p.Vers, e.Ver)
			p.States, p.Types = append(p.States, int32(e.State)), append(p.Types, int32(e.Type))
			p.Holds, p.Orders, p.Attempts = append(p.Holds, e.Hold), append(p.Orders, e.Order), append(p.Attempts, e.Attempt)
		}
		n, err := l.EvidenceInsert(ctx, p)
		if err != nil {
			return stored, err
		}
		stored += n
	}
	return stored, l.LossReportInsert(ctx, node)
}
