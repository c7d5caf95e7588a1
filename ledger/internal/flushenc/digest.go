package flushenc

import (
	"crypto/sha256"
	"encoding/binary"

	"ticketrush/ledger/journal"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// workDomain is the domain separation prefix for the digest of a work (one partition's share of a batch).
const workDomain = "ticketrush/work/v1"

// Digest hashes one partition's operations (w) in batch f for the journal's hash chain, in the layout that package
// journal defines. It covers all requested operations, whatever their outcome. Integers are fixed-width and big-endian.
func Digest(f *owner.Batch, w *owner.Work) []byte {
	b := make([]byte, 0, 256*(1+len(w.Ops)))
	b = append(b, workDomain...)
	b = append(b, f.ID[:]...)
	b = binary.BigEndian.AppendUint64(b, uint64(f.Session))
	b = binary.BigEndian.AppendUint64(b, uint64(micros(f.Now)))
	b = binary.BigEndian.AppendUint32(b, uint32(w.Part))
	b = binary.BigEndian.AppendUint64(b, uint64(w.Epoch))
	b = binary.BigEndian.AppendUint64(b, uint64(w.Seq))
	for i := range w.Ops {
		b = appendOp(b, w.Ops[i])
	}
	whole := sha256.Sum256(b)
	out := make([]byte, journal.WholeSumBytes+journal.MoveSumBytes*len(w.Ops))
	copy(out, whole[:])
	for i := range w.Ops {
		if sum, some := opMoveSum(b[:0], w.Ops[i], micros(f.Now)); some {
			copy(out[journal.WholeSumBytes+journal.MoveSumBytes*i:], sum[:])
		}
	}
	return out
}

func appendOp(b []byte, op *stock.Op) []byte {
	b = binary.BigEndian.AppendUint16(b, uint16(op.Kind))
	b = binary.BigEndian.AppendUint32(b, uint32(op.Event))
	b = binary.BigEndian.AppendUint32(b, uint32(op.Segment))
	b = binary.BigEndian.AppendUint32(b, uint32(op.Other))
	b = append(b, boolByte(op.Area), boolByte(op.Free), boolByte(op.Leg))
	for _, id := range [][16]byte{op.Hold, op.Request.Scope, op.Request.Key, op.Request.Fingerprint, op.Order} {
		b = append(b, id[:]...)
	}
	generation, attempt := generationAndAttempt(op)
	b = binary.BigEndian.AppendUint32(b, uint32(generation))
	b = binary.BigEndian.AppendUint32(b, uint32(op.Quantity))
	b = binary.BigEndian.AppendUint32(b, uint32(attempt))
	b = binary.BigEndian.AppendUint16(b, uint16(op.Refused))
	b = binary.BigEndian.AppendUint64(b, uint64(micros(op.Deadline)))
	b = binary.BigEndian.AppendUint64(b, uint64(micros(op.MaxExpires)))
	b = binary.BigEndian.AppendUint32(b, uint32(len(op.Quotas)))
	for _, q := range op.Quotas {
		b = binary.BigEndian.AppendUint16(b, uint16(q.Dimension))
		b = append(b, q.Key[:]...)
		b = binary.BigEndian.AppendUint32(b, uint32(q.Limit))
		b = binary.BigEndian.AppendUint64(b, uint64(q.Seat))
	}
	b = binary.BigEndian.AppendUint32(b, uint32(len(op.Moves)))
	for _, m := range op.Moves {
		b = binary.BigEndian.AppendUint64(b, uint64(m.Seat))
		b = binary.BigEndian.AppendUint32(b, uint32(m.Ver))
		b = append(b, byte(m.From), byte(m.To))
		b = binary.BigEndian.AppendUint16(b, uint16(packType(m)))
	}
	if op.NewOrder == nil {
		return append(b, 0)
	}
	b = append(append(b, 1), op.NewOrder.ID[:]...)
	for _, s := range []string{op.NewOrder.Buyer, op.NewOrder.Currency, op.NewOrder.ClientIP} {
		b = binary.BigEndian.AppendUint32(b, uint32(len(s)))
		b = append(b, s...)
	}
	for _, l := range op.NewOrder.Lines {
		for _, v := range []int64{int64(l.Seat), int64(l.Type), l.Face, l.Fee, l.Tax} {
			b = binary.BigEndian.AppendUint64(b, uint64(v))
		}
		if details := l.Details(); details != stock.NoDetails {
			for _, v := range details {
				b = binary.BigEndian.AppendUint64(b, uint64(v))
			}
		}
	}
	return b
}

func boolByte(v bool) byte {
	if v {
		return 1
	}
	return 0
}

// micros converts milliseconds to microseconds.
func micros(ms int64) int64 { return ms * 1000 }

// opMoveSum returns the hash of an operation's seat movements at time now (Unix microseconds), or false if it has none.
// It uses buffer as scratch space.
func opMoveSum(buffer []byte, op *stock.Op, now int64) ([journal.MoveSumBytes]byte, bool) {
	if len(op.Moves) == 0 {
		return [journal.MoveSumBytes]byte{}, false
	}
	b := journal.BeginMoves(buffer)
	m := journal.Movement{Event: int32(op.Event), Kind: int16(op.Kind), Hold: op.Hold, At: now}
	if journal.NamesOrder(int16(op.Kind)) {
		m.Order, m.Attempt = op.Order, op.Attempt
	}
	for _, move := range op.Moves {
		m.Seat, m.Ver, m.From, m.To = int64(move.Seat), move.Ver, int16(move.From), int16(move.To)
		b = m.Append(b)
	}
	return journal.SumMoves(b), true
}
