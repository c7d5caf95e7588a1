package ledger_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/lib/pq"

	"ticketrush/ledger"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// Short names for operation kinds, seat states and outcomes.
const (
	hold, extend, pin, unpin, release, expire, sell, refund, grantOut, grantIn, order,
	note = stock.KindHold, stock.KindExtend, stock.KindPin, stock.KindUnpin, stock.KindRelease, stock.KindExpire,
		stock.KindSell, stock.KindRefund, stock.KindGrantOut, stock.KindGrantIn, stock.KindOrder, stock.KindNote
	applied, replay, keyReused, holdGone, notExpired, orderNo, orderLocked, orderOpen, limitBusy, grantGone,
	notSold = stock.OutcomeApplied, stock.OutcomeReplay, stock.OutcomeKeyReused, stock.OutcomeHoldGone,
		stock.OutcomeNotExpired, stock.OutcomeOrderNo, stock.OutcomeOrderLocked, stock.OutcomeOrderOpen,
		stock.OutcomeLimitBusy, stock.OutcomeGrantGone, stock.OutcomeNotSold
	available, held, paying, sold = stock.Available, stock.Held, stock.Paying, stock.Sold
)

const (
	testPart    = 7
	areaPart    = 8
	testSegment = 1
	areaSegment = 2
	testSeats   = 40
	areaPlaces  = 100
)

// bench is the test fixture: a ledger with one event (a segment of seats and an area), and a node that owns both
// partitions.
type bench struct {
	t       testing.TB
	db      *ledger.DB
	dsn     string
	lane    *ledger.Lane
	session int64
	event   stock.EventID
	epoch   map[stock.PartitionID]int64
	seq     map[stock.PartitionID]int64
	ver     map[stock.SeatID]int32
	holder  map[stock.SeatID]uuid.UUID
	now     time.Time
}

func newBench(t testing.TB, dsn string) *bench {
	t.Helper()
	ctx := t.Context()
	db, err := ledger.Open(ctx, dsn, ledger.Options{AllowNoFsync: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { db.Close() })
	b := &bench{t: t, db: db, dsn: dsn, epoch: map[stock.PartitionID]int64{}, seq: map[stock.PartitionID]int64{},
		ver: map[stock.SeatID]int32{}, holder: map[stock.SeatID]uuid.UUID{}, now: time.Now()}
	b.event = b.putOnSale("concert")
	b.claim("n1")
	return b
}

func (b *bench) putOnSale(slug string) stock.EventID {
	b.t.Helper()
	ctx := b.t.Context()
	chart, err := b.db.ChartInsert(ctx, ledger.Chart{UID: uuid.New(), Name: "hall", Body: []byte("{}")})
	if err != nil {
		b.t.Fatal(err)
	}
	var seats []ledger.SeatInfo
	for i := range testSeats {
		seats = append(seats, ledger.SeatInfo{Seat: seatID(i),
			Label: "A-1-" + string(rune('0'+i/10)) + string(rune('0'+i%10))})
	}
	id, err := b.db.EventInsert(ctx, ledger.Event{
		UID: uuid.New(), Slug: slug, Name: "A concert", Chart: chart, State: "on_sale",
		StartsAt: b.now.Add(24 * time.Hour), Currency: "EUR",
		HoldTTL: time.Minute, MaxHoldTTL: 2 * time.Minute, SectionName: map[string]string{"A": "Stalls", "F": "Floor"},
		Tiers: []ledger.Tier{{CategoryName: "A", TypeName: "adult", Face: 5000, Fee: 300}},
		Segments: []ledger.SegmentInfo{
			{Segment: testSegment, Part: testPart, Section: "A", Name: "Stalls", Capacity: testSeats},
			{Segment: areaSegment, Part: areaPart, Section: "F", Name: "floor", Area: true, Capacity: areaPlaces},
		},
	}, seats)
	if err != nil {
		b.t.Fatal(err)
	}
	return id
}

func seatID(i int) stock.SeatID { return stock.NewSeatID(testSegment, int32(i)) }
func unitID(i int) stock.SeatID { return stock.NewSeatID(areaSegment, int32(i)) }

// claim makes node the owner of both partitions and opens its lane.
func (b *bench) claim(node string) {
	b.t.Helper()
	ctx := b.t.Context()
	session, err := b.db.SessionOpen(ctx, node, "127.0.0.1:1", "127.0.0.1:2", time.Hour)
	if err != nil {
		b.t.Fatal(err)
	}
	claimed, err := b.db.Claim(ctx, session, node, []stock.PartitionID{testPart, areaPart})
	if err != nil {
		b.t.Fatal(err)
	}
	if len(claimed) != 2 {
		b.t.Fatalf("%s claimed %d of 2 partitions", node, len(claimed))
	}
	b.session = session
	for _, c := range claimed {
		b.epoch[c.Part], b.seq[c.Part] = c.Epoch, c.Seq
	}
	b.openLane()
}

func (b *bench) openLane() {
	b.t.Helper()
	lane, err := b.db.OpenLane(b.t.Context())
	if err != nil {
		b.t.Fatal(err)
	}
	b.lane = lane
	b.t.Cleanup(func() { lane.Close() })
}

// batch builds the next batch for the seats' partition, or for the area's if the operations are on units.
func (b *bench) batch(ops ...stock.Op) *owner.Batch {
	part := stock.PartitionID(testPart)
	if len(ops) > 0 && ops[0].Area {
		part = areaPart
	}
	return &owner.Batch{ID: uuid.New(), Session: b.session, Now: b.now.UnixMilli(),
		Works: []owner.Work{{Part: part, Epoch: b.epoch[part], Seq: b.seq[part] + 1, Ops: pointers(ops)}}}
}

func pointers(ops []stock.Op) []*stock.Op {
	out := make([]*stock.Op, len(ops))
	for i := range ops {
		out[i] = &ops[i]
	}
	return out
}

// flush sends the operations as a batch, tracks their effects, and returns the outcomes.
func (b *bench) flush(ops ...stock.Op) []stock.Outcome {
	b.t.Helper()
	return b.send(b.batch(ops...))
}

func (b *bench) send(f *owner.Batch) []stock.Outcome {
	b.t.Helper()
	results, err := b.lane.Flush(f)
	if err != nil {
		b.t.Fatal(err)
	}
	if results[0].Fenced {
		b.t.Fatal("fenced")
	}
	b.seq[f.Works[0].Part] = f.Works[0].Seq
	b.trackVersions(f, results[0])
	return results[0].Outcomes
}

// trackVersions records the new versions of the seats that a batch has moved.
func (b *bench) trackVersions(f *owner.Batch, r owner.WorkResult) {
	for i, op := range f.Works[0].Ops {
		if r.Outcomes[i] == applied && !r.Resent {
			for _, m := range op.Moves {
				b.ver[m.Seat] = m.Ver
			}
		}
	}
}

// op builds an operation on seats of a hold.
func (b *bench) op(kind stock.Kind, id uuid.UUID, from, to stock.State, seats ...stock.SeatID) stock.Op {
	o := stock.Op{
		Kind: kind, Event: b.event, Segment: testSegment, Hold: id, Generation: 1, Quantity: int32(len(seats)),
		Deadline: b.now.Add(time.Hour).UnixMilli(), MaxExpires: b.now.Add(2 * time.Hour).UnixMilli(),
	}
	for _, s := range seats {
		if s.Segment() == areaSegment {
			o.Segment, o.Area = areaSegment, true
		}
		o.Moves = append(o.Moves, stock.SeatTransition{Seat: s, Ver: b.ver[s] + 1, From: from, To: to})
	}
	return o
}

func (b *bench) hold(seats ...stock.SeatID) (uuid.UUID, stock.Op) {
	id := uuid.New()
	return id, b.op(hold, id, available, held, seats...)
}

// keyed gives an operation a new idempotency key.
func keyed(o stock.Op) stock.Op {
	o.Request = stock.Request{Scope: uuid.New(), Key: uuid.New(), Fingerprint: uuid.New()}
	return o
}

func limited(o stock.Op, key uuid.UUID, limit int32) stock.Op {
	o.Quotas = []stock.Quota{{Dimension: 1, Key: key, Limit: limit}}
	return o
}

// openOrderOp builds the operation that opens an order on a hold.
func (b *bench) openOrderOp(id, orderID uuid.UUID, seats ...stock.SeatID) stock.Op {
	o := b.op(order, id, 0, 0)
	o.Quantity = int32(len(seats))
	o.NewOrder = &stock.NewOrder{ID: orderID, Buyer: "buyer-1", Currency: "EUR", ClientIP: "192.0.2.7"}
	for _, s := range seats {
		o.NewOrder.Lines = append(o.NewOrder.Lines, stock.OrderLine{Seat: s, Face: 5000, Fee: 300, Tax: 0})
	}
	return o
}

func (b *bench) exec(sql string, args ...any) {
	b.t.Helper()
	if _, err := b.db.SQL().ExecContext(b.t.Context(), sql, args...); err != nil {
		b.t.Fatal(err)
	}
}

// orderTo changes an order's state and history directly, as the order service would. A refund state ends all its lines.
func (b *bench) orderTo(id uuid.UUID, event string, state, attempt int) {
	b.t.Helper()
	b.exec(`WITH o AS (SELECT * FROM ledger.orders WHERE id = $1), e AS (
		INSERT INTO ledger.order_events(order_id, ver, prev_ver, from_state, to_state, event, attempt, at) SELECT id, ver+1,
			ver, state, $2, $3, $4, now() FROM o)
		UPDATE ledger.orders x SET state = $2, ver = x.ver+1, attempt = $4 FROM o WHERE x.id = o.id`, id, state, event,
		attempt)
	if state == 7 {
		b.endLines(id)
	}
}

// endLines ends an order's lines for the given seats, or all lines if there are none.
func (b *bench) endLines(id uuid.UUID, seats ...stock.SeatID) {
	b.t.Helper()
	b.exec(`UPDATE ledger.order_lines SET refund = gen_random_uuid() WHERE order_id = $1 AND (seat = ANY ($2)
		OR cardinality($2::bigint[]) = 0)`, id, pq.Array(append([]stock.SeatID{}, seats...)))
}

func (b *bench) queryInt(sql string, args ...any) (n int) {
	b.t.Helper()
	if err := b.db.SQL().QueryRowContext(b.t.Context(), sql, args...).Scan(&n); err != nil {
		b.t.Fatal(err)
	}
	return n
}

func (b *bench) want(got []stock.Outcome, want ...stock.Outcome) {
	b.t.Helper()
	if len(got) != len(want) {
		b.t.Fatalf("outcomes %v, want %v", got, want)
	}
	for i := range got {
		if got[i] != want[i] {
			b.t.Fatalf("outcomes %v, want %v", got, want)
		}
	}
}

// sellSeats sells seats to a buyer with a limit of 4, and returns the hold and the order.
func (b *bench) sellSeats(buyer uuid.UUID, seats ...stock.SeatID) (holdID, orderID uuid.UUID) {
	b.t.Helper()
	orderID = uuid.New()
	holdID, h := b.hold(seats...)
	b.want(b.flush(limited(h, buyer, 4)), applied)
	b.want(b.flush(b.openOrderOp(holdID, orderID, seats...)), applied)
	b.orderTo(orderID, "pay_start", 2, 1)
	b.want(b.flush(b.orderOp(pin, holdID, orderID, held, paying, seats...)), applied)
	b.orderTo(orderID, "pay_ok", 3, 1)
	b.want(b.flush(b.orderOp(sell, holdID, orderID, paying, sold, seats...)), applied)
	return holdID, orderID
}

// orderOp builds an operation for the first attempt of an order.
func (b *bench) orderOp(kind stock.Kind, id, orderID uuid.UUID, from, to stock.State, seats ...stock.SeatID) stock.Op {
	o := b.op(kind, id, from, to, seats...)
	o.Order, o.Attempt = orderID, 1
	return o
}

// uuidOf derives a deterministic UUID from a name.
func uuidOf(name string) uuid.UUID { return uuid.NewSHA1(uuid.NameSpaceOID, []byte(name)) }

func itoa(n int) string { return strconv.Itoa(n) }
