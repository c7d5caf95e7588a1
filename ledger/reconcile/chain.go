package reconcile

import (
	"bytes"
	"crypto/sha256"
	"fmt"

	"ticketrush/ledger/db"
	"ticketrush/ledger/journal"
)

// chain verifies the journal's hash chain. It recomputes the hashes of each partition's batches in order, and checks
// that the journal has exactly the seat movements of these batches.
type chain struct {
	*tally
	parts []db.ReconcilePartsRow // the remaining partitions; the first is the current one
	seq   int64                  // of the last batch seen
	// the last batch's stored hash, so that a mismatch is reported for one row rather than for all later ones
	prev []byte
}

func (c *chain) begin() { c.seq, c.prev = 0, make([]byte, sha256.Size) }

// endPartition compares a partition's head hash with its last batch, and starts the next partition.
func (c *chain) endPartition() {
	p := &c.parts[0]
	if !bytes.Equal(c.prev, p.HeadHash) {
		c.addBreak(fmt.Sprintf("part %d", p.Part), "head_hash is %x…, but its last batch has %x…", p.HeadHash[:4], c.prev[:4])
	}
	c.parts = c.parts[1:]
	c.begin()
}

// finish ends the remaining partitions.
func (c *chain) finish() {
	for len(c.parts) > 0 {
		c.endPartition()
	}
}

// checkBatch checks the sequence number and the hash of a batch.
func (c *chain) checkBatch(b *db.BatchPageRow) {
	for len(c.parts) > 0 && c.parts[0].Part < b.Part {
		c.endPartition()
	}
	c.addRows(1)
	broken := func(format string, args ...any) { c.addBreak(batchRow(b.Part, b.Seq), format, args...) }
	if len(c.parts) == 0 || c.parts[0].Part != b.Part {
		broken("there is no partition %d", b.Part)
		return
	}
	if b.Seq != c.seq+1 {
		broken("the one before it is %d: batches are missing", c.seq)
	} else if !bytes.Equal(b.PrevHash, c.prev) {
		broken("it follows hash %x…, but the batch before it has %x…", b.PrevHash[:4], c.prev[:4])
	}
	of := journal.Batch{Part: b.Part, Seq: b.Seq, Epoch: b.Epoch, ID: b.Batch, PrevHash: b.PrevHash,
		Digest: b.Digest, Outcomes: b.Outcomes}
	if sum := of.Hash(); !bytes.Equal(sum[:], b.Hash) {
		broken("its hash is %x…, but its content makes %x…: it was changed", b.Hash[:4], sum[:4])
	}
	c.seq, c.prev = b.Seq, b.Hash
}

// checkMovements checks that the rows of a batch are exactly the movements of its applied operations. All rows of an
// operation have the same hold and kind, and no two operations of a batch share both.
func (c *chain) checkMovements(b *db.BatchPageRow, rows []journalRow) {
	outcomes := journal.Outcomes(b.Outcomes)
	if len(b.Digest) != journal.WholeSumBytes+journal.MoveSumBytes*len(outcomes) {
		c.addBreak(batchRow(b.Part, b.Seq), "it has %d outcomes and a digest of %d bytes, which do not fit",
			len(outcomes), len(b.Digest))
		return
	}
	var none [journal.MoveSumBytes]byte
	for i, outcome := range outcomes {
		want := b.Digest[journal.WholeSumBytes+journal.MoveSumBytes*i:][:journal.MoveSumBytes]
		if outcome != 0 || bytes.Equal(want, none[:]) {
			continue
		}
		n := operationLen(rows)
		if n == 0 {
			c.addBreak(batchRow(b.Part, b.Seq), "operation %d was applied, but its movements are not in the journal", i)
			return
		}
		if sum := movementsSum(rows[:n]); !bytes.Equal(sum[:], want) {
			c.addBreak(movementRow(&rows[0]),
				"this row or one of the %d of its operation is not what batch %s asked for (hold %s, event %d, seat %d): the "+
					"journal was changed",
				n, b.Batch, rows[0].Hold, rows[0].Event, rows[0].Seat)
		}
		rows = rows[n:]
	}
	if len(rows) > 0 {
		c.addBreak(movementRow(&rows[0]), "no operation of batch %s asked for it", b.Batch)
	}
}

// operationLen returns the number of leading rows that belong to one operation.
func operationLen(rows []journalRow) int {
	n := 0
	for n < len(rows) && rows[n].Hold == rows[0].Hold && rows[n].Kind == rows[0].Kind {
		n++
	}
	return n
}

func movementsSum(rows []journalRow) [journal.MoveSumBytes]byte {
	b := journal.BeginMoves(make([]byte, 0, 512))
	for i := range rows {
		b = rows[i].Append(b)
	}
	return journal.SumMoves(b)
}
