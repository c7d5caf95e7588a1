package stock

import (
	"slices"
	"testing"

	"github.com/google/uuid"
	"pgregory.net/rapid"
)

func documentQuotas(numbers ...int) (quotas []Quota) {
	quotas = []Quota{{Dimension: DimensionTid, Key: testID('t', 1), Limit: 9}}
	for _, n := range numbers {
		quotas = append(quotas, Quota{Dimension: DimensionDocument, Key: testID('d', n), Limit: 2})
	}
	return quotas
}

// seatsOf returns the indexes of the seats bound to the effect's documents, in ticket order.
func seatsOf(t *testing.T, e Effect) (indexes []int32) {
	t.Helper()
	if e.Op == nil {
		t.Fatalf("refused: %+v", e.Answer)
	}
	for _, q := range e.Op.Quotas {
		if (q.Seat != 0) != (q.Dimension == DimensionDocument) {
			t.Fatalf("%+v", q)
		}
		if q.Seat != 0 {
			indexes = append(indexes, q.Seat.Index())
		}
	}
	return indexes
}

// Each document must be bound to its ticket's seat, whichever way the seats are selected.
func TestDocumentsAreBoundToTicketSeats(t *testing.T) {
	t.Parallel()
	named := func(indexes ...int32) (ask Ask) {
		for _, i := range indexes {
			ask.Seats = append(ask.Seats, SeatAsk{Seat: NewSeatID(testSegment, i)})
		}
		return ask
	}
	nearest := named(9, 1, 4)
	nearest.Nearest = true
	for name, c := range map[string]struct {
		s    *Segment
		ask  Ask
		want []int32
	}{
		"named seats, unsorted":       {hall(t, "......"), named(4, 1, 3), []int32{4, 1, 3}},
		"best":                        {hall(t, "xx..xx"), Ask{Quantity: 2}, []int32{2, 3}},
		"area":                        {NewArea(testEvent, testSegment, 9), Ask{Quantity: 3}, []int32{1, 2, 3}},
		"substitute for a taken seat": {hall(t, "bbbb", "x...", "...."), nearest, []int32{9, 1, 5}},
	} {
		cmd := Command{Kind: KindHold, Event: testEvent, Segment: testSegment, Hold: testID('h', 1), TTL: testTTL,
			Ask: c.ask}
		cmd.Quotas = documentQuotas(1, 2, 3)[:1+len(c.want)]
		before := slices.Clone(cmd.Quotas)
		if got := seatsOf(t, c.s.Apply(cmd, 1000)); !slices.Equal(got, c.want) {
			t.Errorf("%s: seats %v, want %v", name, got, c.want)
		}
		if !slices.Equal(before, cmd.Quotas) {
			t.Errorf("%s: Apply modified the command's quotas", name)
		}
	}
	for name, quotas := range map[string][]Quota{"too few": documentQuotas(1), "too many": documentQuotas(1, 2, 3),
		"seat already bound": {{Dimension: DimensionDocument, Seat: 1}, {Dimension: DimensionDocument}}} {
		cmd := Command{Kind: KindHold, Event: testEvent, Segment: testSegment, Hold: testID('h', 1), TTL: testTTL,
			Ask: Ask{Quantity: 2}, Quotas: quotas}
		if e := hall(t, "....").Apply(cmd, 1000); e.Answer.Code != CodeInvalid {
			t.Errorf("%s: %+v", name, e)
		}
	}
}

// After any sequence of holds, releases, reloads and partial refunds, the quota counts must match the sold seats.
func TestDocumentQuotasMatchSoldSeats(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		s := NewArea(testEvent, testSegment, 40)
		counters, owed := map[uuid.UUID]int32{}, map[SeatID][]uuid.UUID{}
		var rows []HoldRow
		flush := func(cmd Command, sign int32) {
			cmd.Event, cmd.Segment, cmd.TTL, cmd.MaxTTL = testEvent, testSegment, testTTL, testMaxTTL
			e := s.Apply(cmd, 1000)
			if e.Op == nil {
				rt.Fatalf("kind %d: %+v", cmd.Kind, e.Answer)
			}
			for _, q := range e.Op.Quotas {
				counters[q.Key] += sign * q.Count(e.Op.Quantity)
			}
			for _, m := range e.Op.Moves {
				if m.To == Available {
					delete(owed, m.Seat)
				} else if cmd.Kind == KindHold {
					owed[m.Seat] = []uuid.UUID{testID('t', 1)}
				}
			}
			if cmd.Kind == KindHold {
				for _, q := range e.Op.Quotas {
					if q.Seat != 0 {
						owed[q.Seat] = append(owed[q.Seat], q.Key)
					}
				}
				rows = append(rows, HoldRow{ID: cmd.Hold, Generation: e.Op.Generation, Quantity: e.Op.Quantity,
					Deadline: e.Op.Deadline, MaxExpires: e.Op.MaxExpires, Quotas: e.Op.Quotas})
			}
			s.Settle(e.Op, OutcomeApplied, 1000)
		}
		for n := range rapid.IntRange(1, 5).Draw(rt, "holds") {
			id, order := testID('h', n), testID('o', n)
			party := rapid.IntRange(1, 4).Draw(rt, "party")
			var numbers []int
			for range party {
				numbers = append(numbers, rapid.IntRange(1, 3).Draw(rt, "document"))
			}
			flush(Command{Kind: KindHold, Hold: id, Ask: Ask{Quantity: int32(party)}, Quotas: documentQuotas(numbers...)}, 1)
			if rapid.Bool().Draw(rt, "released") {
				flush(Command{Kind: KindRelease, Hold: id}, -1)
				continue
			}
			view, _ := s.Hold(id)
			lines := make([]OrderLine, 0, party)
			for _, seat := range view.Seats {
				lines = append(lines, OrderLine{Seat: seat.Seat})
			}
			flush(Command{Kind: KindOrder, Hold: id, NewOrder: &NewOrder{ID: order, Lines: lines}}, 0)
			flush(Command{Kind: KindPin, Hold: id, Order: order, Attempt: 1}, 0)
			flush(Command{Kind: KindSell, Hold: id, Order: order, Attempt: 1}, 0)
			for _, line := range lines {
				if rapid.Bool().Draw(rt, "refund") {
					flush(Command{Kind: KindRefund, Hold: id, Order: order, Ask: Ask{Seats: []SeatAsk{{Seat: line.Seat}}}}, -1)
				}
				if rapid.IntRange(0, 3).Draw(rt, "reload") == 0 {
					s = reloadSegment(rt, s, rows)
				}
			}
		}
		want := map[uuid.UUID]int32{}
		for _, keys := range owed {
			for _, key := range keys {
				want[key]++
			}
		}
		for key, n := range counters {
			if n != want[key] {
				rt.Fatalf("quota counter %v = %d, want %d", key, n, want[key])
			}
		}
	})
}

// reloadSegment returns a new segment loaded from the ledger rows, as after a change of owner.
func reloadSegment(rt *rapid.T, s *Segment, rows []HoldRow) *Segment {
	next := NewArea(testEvent, testSegment, 40)
	var seats []SeatRow
	var holds []HoldRow
	for _, row := range rows {
		view, ok := s.Hold(row.ID)
		if !ok {
			continue
		}
		row.Order, row.Attempt = view.Order, view.Attempt
		holds = append(holds, row)
		for _, seat := range view.Seats {
			seats = append(seats,
				SeatRow{Seat: seat.Seat, State: view.State, Ver: 3, Hold: row.ID, Generation: row.Generation,
					Order: view.Order, Attempt: view.Attempt})
		}
	}
	if err := next.Load(seats, holds, AreaRow{NextUnit: 100}); err != nil {
		rt.Fatal(err)
	}
	return next
}

func TestLimitOutcomes(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		d := Dimension(rapid.IntRange(1, 29).Draw(t, "dimension"))
		used := rapid.Int32Range(0, 2*usedMax(d)).Draw(t, "used")
		o := OutcomeLimit(d, used)
		a := o.LimitAnswer([]Quota{{Dimension: d, Limit: 7}, {Dimension: d%3 + 1, Limit: 8}})
		want := used
		if used >= usedMax(d) {
			want = -1
		}
		if o < 100 || a.Code != CodeLimitReached || a.Dimension != d || a.Limit != 7 || a.Used != want {
			t.Fatalf("dimension %d, %d used: outcome %d, %+v", d, used, o, a)
		}
	})
	for _, o := range []Outcome{-1, OutcomeApplied, OutcomeLimitBusy, OutcomeNotSold, OutcomeFenced} {
		if d, _ := o.Limit(); d != 0 {
			t.Errorf("outcome %d decodes as a limit, want no dimension", o)
		}
	}
}
