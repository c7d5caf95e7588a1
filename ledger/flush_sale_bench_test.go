package ledger_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/lib/pq"

	"ticketrush/internal/bound"
	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/stockd/stock"
)

// BenchmarkSaleFlush measures the time and the WAL of the flushes that a sale produces, with fsync on: holds of one
// unit, holds of two seats, and purchases of two seats. A flush of purchases has a hold, an order, a pin and a sale
// for each.
func BenchmarkSaleFlush(b *testing.B) {
	for b.Loop() {
		measureSale(b)
	}
	b.ReportMetric(0, "ns/op")
}

// measureSale runs a fixed number of flushes on a new ledger, because their WAL depends on the size of the indexes.
func measureSale(b *testing.B) {
	l := &saleLoad{bench: newBench(b, ledgertest.StartServer(b).DSN("postgres")), scope: uuid.New(), seats: testSeats}
	l.exec(`UPDATE ledger.segments SET opened = 10000000, capacity = 10000000`)
	for _, load := range []struct {
		name   string
		size   int
		next   func(size int) []stock.Op
		walMax float64 // bytes for each item
	}{
		{"units", 1, l.unitHolds, 2000}, {"units", 24, l.unitHolds, 1200},
		{"seats", 1, l.seatHolds, 2800}, {"seats", 24, l.seatHolds, 1900},
		{"purchases", 1, l.purchases, 9200}, {"purchases", 8, l.purchases, 8400},
	} {
		name := fmt.Sprintf("%s=%d", load.name, load.size)
		p50, wal := l.measure(b, load.size, load.next)
		b.ReportMetric(p50, name+"-p50-ms")
		bound.AtMost(b, "a flush of "+name+", bytes of WAL for each", wal, load.walMax)
	}
}

// saleLoad generates the operations of a sale that never runs out of stock.
type saleLoad struct {
	*bench
	scope        uuid.UUID
	units, taken int           // units and seats that have been held
	seats        int           // seats that have a row
	buyers       [3][]stock.Op // the holds of the purchases that await their order, pin and sale
}

// measure returns the median milliseconds of 400 flushes, and the bytes of WAL for each of their items.
func (l *saleLoad) measure(b *testing.B, size int, next func(int) []stock.Op) (p50, walEach float64) {
	const position = `SELECT (pg_current_wal_insert_lsn() - '0/0')::bigint`
	var times []time.Duration
	wal := 0
	for range 400 {
		f := l.batch(next(size)...)
		wal -= l.queryInt(position)
		start := time.Now()
		outcomes := l.send(f)
		times = append(times, time.Since(start))
		wal += l.queryInt(position)
		if slices.Max(outcomes) != applied {
			b.Fatalf("outcomes %v", outcomes)
		}
	}
	slices.Sort(times)
	return millis(times, 50), float64(wal / len(times) / size)
}

func (l *saleLoad) keyedHold(seats ...stock.SeatID) stock.Op {
	_, op := l.hold(seats...)
	op = keyed(op)
	op.Request.Scope = l.scope
	return op
}

func (l *saleLoad) unitHolds(size int) (ops []stock.Op) {
	for range size {
		l.units++
		ops = append(ops, l.keyedHold(unitID(l.units)))
	}
	return ops
}

func (l *saleLoad) seatHolds(size int) (ops []stock.Op) {
	if l.taken+2*size > l.seats {
		l.exec(`INSERT INTO ledger.seats(event, seat, segment, label, category)
			SELECT $1, $2::bigint + i, $3, 'B-' || $2::bigint + i, 0 FROM generate_series(0, 499) i`, l.event, seatID(l.seats),
			testSegment)
		l.seats += 500
	}
	for range size {
		ops = append(ops, l.keyedHold(seatID(l.taken), seatID(l.taken+1)))
		l.taken += 2
	}
	return ops
}

// purchases starts size purchases and advances all earlier ones by one step. An order has the ID of its hold.
func (l *saleLoad) purchases(size int) []stock.Op {
	holds := l.seatHolds(size)
	ops := slices.Clone(holds)
	for step, buyers := range l.buyers {
		var orders []uuid.UUID
		for _, h := range buyers {
			orders = append(orders, h.Hold)
			seats := []stock.SeatID{h.Moves[0].Seat, h.Moves[1].Seat}
			ops = append(ops, []stock.Op{keyed(l.openOrderOp(h.Hold, h.Hold, seats...)),
				l.orderOp(pin, h.Hold, h.Hold, held, paying, seats...),
				l.orderOp(sell, h.Hold, h.Hold, paying, sold, seats...)}[step])
		}
		if step > 0 {
			l.exec(`SELECT ledger.order_move(id, $2::smallint, $2::smallint + 1::smallint, $3, 1, '', now(), now())
				FROM unnest($1::uuid[]) id`, pq.Array(orders), step, []string{1: "pay_start", 2: "pay_ok"}[step])
		}
	}
	l.buyers = [3][]stock.Op{holds, l.buyers[0], l.buyers[1]}
	return ops
}
