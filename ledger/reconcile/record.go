package reconcile

import (
	"cmp"
	"encoding/binary"
	"errors"
	"time"

	"ticketrush/ledger/journal"

	"github.com/google/uuid"
	"ticketrush/stockd/stock"
)

// Sizes of the packed binary records in which journal rows, seats and sales are read, because reading them column by
// column would take longer than all checks. The field widths and their order match the ..._send functions in
// queries/reconcile.sql. NULL is encoded as zero.
const (
	movementBytes = 6*8 + 4 + 8 + 8 + 16 + 16
	seatBytes     = 4 + 8 + 2 + 4 + 4 + 16 + 16
	saleBytes     = 4 + 8 + 4 + 4 + 8 + 8 + 8 + 16 + 16
)

// postgresEpoch is the zero of Postgres's timestamps in Unix microseconds.
var postgresEpoch = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC).UnixMicro()

// errRecord means that a packed record does not have the expected width.
var errRecord = errors.New("the database returned packed records of an unexpected size")

// record is the unread remainder of a packed record.
type record []byte

func (r *record) int16() int16 { return int16(binary.BigEndian.Uint16(r.next(2))) }
func (r *record) int32() int32 { return int32(binary.BigEndian.Uint32(r.next(4))) }
func (r *record) int64() int64 { return int64(binary.BigEndian.Uint64(r.next(8))) }
func (r *record) uuid() (id uuid.UUID) {
	copy(id[:], r.next(len(id)))
	return id
}

// pair reads two int32 values that are packed into one int64 column.
func (r *record) pair() (high, low int32) {
	both := r.int64()
	return int32(both >> 32), int32(both)
}

func (r *record) next(n int) []byte {
	b := (*r)[:n]
	*r = (*r)[n:]
	return b
}

// readRecords calls visit with each fixed-width record in packed.
func readRecords(packed []byte, width int, visit func(r record)) error {
	if len(packed)%width != 0 {
		return errRecord
	}
	for ; len(packed) > 0; packed = packed[width:] {
		visit(record(packed[:width]))
	}
	return nil
}

// journalPosition is the position of a batch or a movement in the journal.
type journalPosition struct {
	part int32
	seq  int64
}

func (p journalPosition) before(q journalPosition) bool {
	return p.part < q.part || p.part == q.part && p.seq < q.seq
}

// seatKey identifies a seat across events.
type seatKey struct {
	event stock.EventID
	seat  stock.SeatID
}

func (k seatKey) compare(o seatKey) int {
	return cmp.Or(cmp.Compare(k.event, o.event), cmp.Compare(k.seat, o.seat))
}

// journalRow is a movement with its position and price.
type journalRow struct {
	journalPosition
	no    int32
	epoch int64
	price int64
	journal.Movement
}

func (m *journalRow) key() seatKey { return seatKey{stock.EventID(m.Event), stock.SeatID(m.Seat)} }

func (r *record) seat() seatKey { return seatKey{stock.EventID(r.int32()), stock.SeatID(r.int64())} }

func readMovements(packed []byte, rows []journalRow) ([]journalRow, error) {
	err := readRecords(packed, movementBytes, func(r record) {
		var m journalRow
		m.part, m.no = r.pair()
		m.seq, m.epoch = r.int64(), r.int64()
		m.Event, m.Ver = r.pair()
		m.Seat = r.int64()
		kind := r.int64()
		m.Kind, m.From, m.To = int16(kind>>32), int16(kind>>16), int16(kind)
		m.Attempt, m.price, m.At = r.int32(), r.int64(), r.int64()+postgresEpoch
		m.Hold, m.Order = r.uuid(), r.uuid()
		rows = append(rows, m)
	})
	return rows, err
}

// seatRecord is a row of the seats table.
type seatRecord struct {
	seatKey
	state        int16
	ver, attempt int32
	hold, order  uuid.UUID
}

func readSeats(packed []byte, visit func(s *seatRecord)) error {
	return readRecords(packed, seatBytes, func(r record) {
		visit(&seatRecord{seatKey: r.seat(), state: r.int16(), ver: r.int32(), attempt: r.int32(),
			hold: r.uuid(), order: r.uuid()})
	})
}

// saleRecord is a row of the sales table, or its equivalent computed from the journal.
type saleRecord struct {
	seatKey
	ver         int32
	part        int32
	sold, ended int64 // sequence numbers in its partition; ended is 0 for an active sale
	price       int64
	order, hold uuid.UUID
}

func readSales(packed []byte, visit func(s *saleRecord)) error {
	return readRecords(packed, saleBytes, func(r record) {
		visit(&saleRecord{seatKey: r.seat(), ver: r.int32(), part: r.int32(), sold: r.int64(),
			ended: r.int64(), price: r.int64(), order: r.uuid(), hold: r.uuid()})
	})
}
