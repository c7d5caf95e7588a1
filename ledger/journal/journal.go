// Package journal defines the byte format in which the ledger's journal is hashed and chained. It is the only code that
// the journal's writer and its verifier share. All integers are fixed-width and big-endian.
package journal

import (
	"crypto/sha256"
	"encoding/binary"

	"github.com/google/uuid"
)

// Sizes of the parts of a digest, which lets a verifier prove that the journal holds the requested seat movements. A
// node computes one for each work (one partition's share of a batch) before sending it. It consists of a hash of the
// whole work, then a hash of each operation's movements, which the verifier recomputes from seat_movements.
const (
	// WholeSumBytes is the length of the hash of the whole work.
	WholeSumBytes = sha256.Size
	// MoveSumBytes is the length of the truncated SHA-256 hash of one operation's movements. The hash is all zeros for an
	// operation without movements.
	MoveSumBytes = 16
)

// Domain separation prefixes. The SQL function ledger.flush has a copy of batchDomain.
const (
	batchDomain = "ticketrush/batch/v1"
	moveDomain  = "ticketrush/moves/v1"
)

// Movement is one change of a seat's state, as it is hashed to verify the journal. It holds only the fields of the
// journal row that the flushing node determines.
type Movement struct {
	Event    int32
	Seat     int64
	Ver      int32
	Kind     int16
	From, To int16
	Hold     uuid.UUID
	Order    uuid.UUID // set only for pin, unpin, sell and refund
	Attempt  int32     // set only with Order
	At       int64     // when it occurred, in Unix microseconds
}

// Append appends the encoding of m to b, which BeginMoves must have started.
func (m *Movement) Append(b []byte) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(m.Event))
	b = binary.BigEndian.AppendUint64(b, uint64(m.Seat))
	b = binary.BigEndian.AppendUint32(b, uint32(m.Ver))
	b = binary.BigEndian.AppendUint16(b, uint16(m.Kind))
	b = append(b, byte(m.From), byte(m.To))
	b = append(b, m.Hold[:]...)
	b = append(b, m.Order[:]...)
	b = binary.BigEndian.AppendUint32(b, uint32(m.Attempt))
	return binary.BigEndian.AppendUint64(b, uint64(m.At))
}

// NamesOrder reports whether movements of this kind have an order and an attempt: pin, unpin, sell and refund.
func NamesOrder(kind int16) bool { return kind == 3 || kind == 4 || kind == 7 || kind == 8 }

// BeginMoves resets buffer and starts the hash input for one operation's movements. Add them with Movement.Append.
func BeginMoves(buffer []byte) []byte { return append(buffer[:0], moveDomain...) }

// SumMoves returns the truncated hash of the input built by BeginMoves and Movement.Append.
func SumMoves(b []byte) (sum [MoveSumBytes]byte) {
	whole := sha256.Sum256(b)
	copy(sum[:], whole[:])
	return sum
}

// Batch holds the fields of a flush_batches row that the hash chain covers.
type Batch struct {
	Part       int32
	Seq, Epoch int64
	ID         uuid.UUID
	PrevHash   []byte
	Digest     []byte
	Outcomes   []byte
}

// Hash returns the batch's hash, which is the PrevHash of the partition's next batch.
func (b *Batch) Hash() [sha256.Size]byte {
	m := make([]byte, 0, 256)
	m = append(m, batchDomain...)
	m = binary.BigEndian.AppendUint32(m, uint32(b.Part))
	m = binary.BigEndian.AppendUint64(m, uint64(b.Seq))
	m = binary.BigEndian.AppendUint64(m, uint64(b.Epoch))
	m = append(m, b.ID[:]...)
	m = append(m, b.PrevHash...)
	m = append(m, b.Digest...)
	m = append(m, b.Outcomes...)
	return sha256.Sum256(m)
}

// Outcomes decodes the outcome codes of a batch's operations.
func Outcomes(b []byte) []int16 {
	out := make([]int16, len(b)/2)
	for i := range out {
		out[i] = int16(binary.BigEndian.Uint16(b[2*i:]))
	}
	return out
}
