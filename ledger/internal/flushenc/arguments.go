package flushenc

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// Limits of one flush.
const (
	MaxOps   = 1024
	MaxSeats = 1 << 16
)

// kinds is one more than the highest operation kind.
const kinds = stock.KindAllot + 1

// Arguments validates a batch and encodes it as the arguments of the SQL function ledger.flush. The function cannot
// detect malformed input itself, because unnest pads short arrays with NULLs.
func Arguments(f *owner.Batch) ([]any, error) {
	var counts [kinds]int32
	var w workArrays
	var o opArrays
	var q quotaArrays
	var s seatArrays
	var n orderArrays
	var l lineArrays
	var g grantArrays
	var legs array
	index, lastPart := int32(0), -1
	for i := range f.Works {
		work := &f.Works[i]
		if int(work.Part) <= lastPart {
			return nil, fmt.Errorf("flush: partitions are not in ascending order: %d after %d", work.Part, lastPart)
		}
		lastPart = int(work.Part)
		w.add(work, index+1, index+int32(len(work.Ops)), Digest(f, work))
		for j := range work.Ops {
			op := work.Ops[j]
			index++
			if op.Kind < 1 || op.Kind >= kinds {
				return nil, fmt.Errorf("flush: operation %d of partition %d has the unknown kind %d", j, work.Part, op.Kind)
			}
			counts[op.Kind]++
			o.add(op, int32(i)+1, int32(q.op.n))
			q.add(op, index)
			s.add(op, index)
			g.add(op, index)
			if op.Leg {
				legs.int4(index)
			}
			if op.Kind == stock.KindOrder {
				if err := CheckOrder(op.NewOrder); err != nil {
					return nil, fmt.Errorf("flush: operation %d of partition %d: %w", j, work.Part, err)
				}
				n.add(op.NewOrder, index)
				l.add(op.NewOrder, index)
			}
		}
	}
	if index > MaxOps || s.op.n > MaxSeats {
		return nil, fmt.Errorf("flush: %d operations on %d seats exceed the batch limits of %d and %d",
			index, s.op.n, MaxOps, MaxSeats)
	}
	var c array
	for _, n := range counts[1:] {
		c.int4(n)
	}
	args := []any{f.Session, f.ID.String(), time.UnixMilli(f.Now), c.argument()}
	for _, list := range [][]*array{w.list(), o.list(), q.list(), s.list(), n.list(), l.list(), g.list(), {&legs}} {
		for _, a := range list {
			args = append(args, a.argument())
		}
	}
	return args, nil
}

// generationAndAttempt returns an operation's values for the arguments o_generation and o_attempt of ledger.flush. A
// move of inventory between allocations needs neither, and reuses them for its source and target allocation, so that
// the SQL function keeps the signature that older nodes call.
func generationAndAttempt(op *stock.Op) (generation, attempt int32) {
	if op.Kind == stock.KindAllot {
		return int32(op.Source), int32(op.Target)
	}
	return op.Generation, op.Attempt
}

// packType returns a seat's entry in s_type: the allocation in the high byte and the ticket type in the low byte.
func packType(m stock.SeatTransition) int16 { return int16(m.Allocation)<<8 | m.Type }

// CheckOrder returns an error for an order that would make the server reject the whole batch.
func CheckOrder(o *stock.NewOrder) error {
	switch {
	case o == nil:
		return errors.New("the order is missing")
	case len(o.Lines) == 0:
		return errors.New("the order has no lines")
	case strings.ContainsRune(o.Buyer, 0) || !utf8.ValidString(o.Buyer):
		return errors.New("the order's buyer is not valid text")
	case slices.ContainsFunc(o.Lines, func(l stock.OrderLine) bool { return !l.Valid(l.Tax) }):
		return errors.New("a line of the order has invalid tax rates")
	}
	if o.ClientIP == "" {
		return nil
	}
	if _, err := netip.ParseAddr(o.ClientIP); err != nil {
		return fmt.Errorf("the order's client address: %w", err)
	}
	return nil
}

type workArrays struct{ part, epoch, seq, lo, hi, digest array }

func (a *workArrays) add(w *owner.Work, lo, hi int32, digest []byte) {
	a.part.int4(int32(w.Part))
	a.epoch.int8(w.Epoch)
	a.seq.int8(w.Seq)
	a.lo.int4(lo)
	a.hi.int4(hi)
	a.digest.bytes(digest)
}

func (a *workArrays) list() []*array {
	return []*array{&a.part, &a.epoch, &a.seq, &a.lo, &a.hi, &a.digest}
}

type opArrays struct {
	w, kind, event, segment, area, quantity, hold, generation, scope, key, fingerprint, order, attempt, free, deadline,
	max, refused, quotaLo, quotaHi array
}

func (a *opArrays) add(op *stock.Op, work, quotas int32) {
	a.w.int4(work)
	a.kind.int2(int16(op.Kind))
	a.event.int4(int32(op.Event))
	a.segment.int4(int32(op.Segment))
	a.area.bool(op.Area)
	a.quantity.int4(op.Quantity)
	a.hold.uuid(op.Hold)
	generation, attempt := generationAndAttempt(op)
	a.generation.int4(generation)
	a.scope.uuid(op.Request.Scope)
	a.key.uuid(op.Request.Key)
	a.fingerprint.uuid(op.Request.Fingerprint)
	order := op.Order
	if op.NewOrder != nil {
		order = op.NewOrder.ID
	}
	a.order.uuid(order)
	a.attempt.int4(attempt)
	a.free.bool(op.Free)
	a.deadline.time(op.Deadline)
	a.max.time(op.MaxExpires)
	a.refused.int2(int16(op.Refused))
	a.quotaLo.int4(quotas + 1)
	a.quotaHi.int4(quotas + int32(len(op.Quotas)))
}

func (a *opArrays) list() []*array {
	return []*array{&a.w, &a.kind, &a.event, &a.segment, &a.area, &a.quantity, &a.hold, &a.generation, &a.scope,
		&a.key, &a.fingerprint, &a.order,
		&a.attempt, &a.free, &a.deadline, &a.max, &a.refused, &a.quotaLo, &a.quotaHi}
}

type quotaArrays struct{ op, dimension, key, limit, seat array }

func (a *quotaArrays) add(op *stock.Op, index int32) {
	for _, q := range op.Quotas {
		a.op.int4(index)
		a.dimension.int4(int32(q.Dimension))
		a.key.uuid(q.Key)
		a.limit.int4(q.Limit)
		a.seat.int8(int64(q.Seat))
	}
}

func (a *quotaArrays) list() []*array {
	return []*array{&a.op, &a.dimension, &a.key, &a.limit, &a.seat}
}

type seatArrays struct{ op, seat, ver, from, to, kind array }

func (a *seatArrays) add(op *stock.Op, index int32) {
	for _, m := range op.Moves {
		a.op.int4(index)
		a.seat.int8(int64(m.Seat))
		a.ver.int4(m.Ver)
		a.from.int2(int16(m.From))
		a.to.int2(int16(m.To))
		a.kind.int2(packType(m))
	}
}

func (a *seatArrays) list() []*array {
	return []*array{&a.op, &a.seat, &a.ver, &a.from, &a.to, &a.kind}
}

type orderArrays struct{ op, buyer, currency, ip array }

func (a *orderArrays) add(o *stock.NewOrder, index int32) {
	a.op.int4(index)
	a.buyer.text(o.Buyer)
	a.currency.text(o.Currency)
	a.ip.text(o.ClientIP)
}

func (a *orderArrays) list() []*array { return []*array{&a.op, &a.buyer, &a.currency, &a.ip} }

type lineArrays struct {
	op, seat, kind, face, fee array
	lines                     []stock.OrderLine
}

func (a *lineArrays) add(o *stock.NewOrder, index int32) {
	for _, l := range o.Lines {
		a.op.int4(index)
		a.seat.int8(int64(l.Seat))
		a.kind.int2(l.Type)
		a.face.int8(l.Face)
		a.fee.int8(l.Fee)
	}
	a.lines = append(a.lines, o.Lines...)
}

func (a *lineArrays) list() []*array {
	var tax array
	for _, v := range Taxes(a.lines) {
		tax.int8(v)
	}
	return []*array{&a.op, &a.seat, &a.kind, &a.face, &a.fee, &tax}
}

type grantArrays struct{ op, other array }

func (a *grantArrays) add(op *stock.Op, index int32) {
	if op.Kind == stock.KindGrantOut || op.Kind == stock.KindGrantIn {
		a.op.int4(index)
		a.other.int4(int32(op.Other))
	}
}

func (a *grantArrays) list() []*array { return []*array{&a.op, &a.other} }
