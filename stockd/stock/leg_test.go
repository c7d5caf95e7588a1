package stock

import (
	"slices"
	"testing"

	"github.com/google/uuid"
	"pgregory.net/rapid"
)

// legModel is the expected committed state of a leg, the sub-hold of a multi-segment hold in one segment.
type legModel struct {
	try       int32
	state     State
	order     uuid.UUID
	attempt   int32 // payment attempt
	seats     []SeatID
	documents map[SeatID]uuid.UUID // document bound to each seat
}

// TestLegsMatchLedger applies random commands and outcomes to legs. It checks that memory matches the ledger, that
// stock is conserved, and that legs never expire on their own but are checked periodically.
func TestLegsMatchLedger(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		layout, err := NewLayout(drawSpecs(t))
		if err != nil {
			t.Fatal(err)
		}
		s := NewSegment(layout, 1, testSegment)
		now := int64(1_000_000)
		legs := map[uuid.UUID]*legModel{}
		ver := map[SeatID]int32{}
		for range rapid.IntRange(1, 80).Draw(t, "steps") {
			id := testID('w', rapid.IntRange(1, 4).Draw(t, "hold"))
			m := legs[id]
			cmd := Command{
				Event: 1, Segment: testSegment, Hold: id, Order: testID('o', rapid.IntRange(1, 2).Draw(t, "order")),
				Attempt: rapid.Int32Range(1, 2).Draw(t, "attempt"),
				Try:     rapid.Int32Range(1, 3).Draw(t, "try"), Ask: Ask{Quantity: rapid.Int32Range(1, 3).Draw(t, "n"),
					Together: TogetherAny}, TTL: 1000,
			}
			cmd.Kind = rapid.SampledFrom([]Kind{KindLeg, KindLeg, KindUnleg, KindPin, KindPin, KindUnpin, KindSell,
				KindRefund,
				KindExtend, KindRelease, KindExpire, KindOrder}).Draw(t, "kind")
			if cmd.Kind == KindLeg && rapid.Bool().Draw(t, "with documents") {
				cmd.Quotas = documentQuotas(rapid.SliceOfN(rapid.IntRange(1, 3), int(cmd.Ask.Quantity),
					int(cmd.Ask.Quantity)).Draw(t, "documents")...)
			}
			if cmd.Kind == KindRefund {
				cmd.Ask = Ask{}
				if m != nil && rapid.Bool().Draw(t, "partial refund") {
					cmd.Ask.Seats = []SeatAsk{{Seat: rapid.SampledFrom(m.seats).Draw(t, "which")}}
				}
			}
			effect := s.Apply(cmd, now)
			if o := effect.Op; o != nil && o.Kind != KindNote {
				outcome := rapid.SampledFrom([]Outcome{OutcomeApplied, OutcomeApplied, OutcomeNotTrying, OutcomeLegStays,
					OutcomeOrderNo, OutcomeFenced}).Draw(t, "outcome")
				checkLegOp(t, o, m, ver)
				checkLegQuotas(t, o, m, &cmd)
				s.Settle(o, outcome, now)
				if outcome == OutcomeApplied {
					applyLeg(legs, ver, o)
				}
			} else if effect.Op != nil {
				s.Settle(effect.Op, OutcomeApplied, now)
			}
			now += rapid.Int64Range(0, legCheckMs).Draw(t, "time")
			if due := s.Due(now, 100); len(due) > 0 {
				t.Fatalf("legs %v expired on their own", due)
			}
			checkLegs(t, s, legs)
		}
		checkLegsDue(t, s, legs, now)
		reloadLegs(t, s, layout, legs, ver)
	})
}

// checkLegOp verifies the generation, order and seat transitions of a leg's operation against the model.
func checkLegOp(t *rapid.T, o *Op, m *legModel, ver map[SeatID]int32) {
	if !o.Leg || len(o.Moves) == 0 || (o.Kind == KindLeg) != (m == nil) {
		t.Fatalf("op %+v does not match model %+v", o, m)
	}
	for _, move := range o.Moves {
		if move.Ver != ver[move.Seat]+1 {
			t.Fatalf("seat %d: version changes from %d to %d, want an increment of 1", move.Seat, ver[move.Seat], move.Ver)
		}
		if m != nil && (move.From != m.state || !slices.Contains(m.seats, move.Seat) || o.Generation != m.try) {
			t.Fatalf("op %+v does not match model %+v", o, m)
		}
	}
	if m != nil && m.state != Held && (o.Order != m.order && o.Kind != KindUnleg) {
		t.Fatalf("leg of order %v was changed by order %v", m.order, o.Order)
	}
}

// checkLegQuotas verifies that a new leg binds its documents to seats, and that only a refund returns quotas.
func checkLegQuotas(t *rapid.T, o *Op, m *legModel, cmd *Command) {
	bound := map[SeatID]uuid.UUID{}
	visitors := 0
	for _, q := range o.Quotas {
		if q.Dimension != DimensionDocument {
			visitors++
			continue
		}
		if _, twice := bound[q.Seat]; twice || !slices.ContainsFunc(o.Moves,
			func(move SeatTransition) bool { return move.Seat == q.Seat }) {
			t.Fatalf("document bound to seat %d, which is duplicated or not in op %+v", q.Seat, o)
		}
		bound[q.Seat] = q.Key
	}
	switch o.Kind {
	case KindLeg:
		var sent, got []string
		for _, q := range documentsOf(cmd.Quotas) {
			sent = append(sent, q.Key.String())
		}
		for _, key := range bound {
			got = append(got, key.String())
		}
		slices.Sort(sent)
		slices.Sort(got)
		if !slices.Equal(sent, got) || visitors > 0 {
			t.Fatalf("op quotas = %v, want only the documents of %+v", o.Quotas, cmd.Quotas)
		}
	case KindRefund:
		for _, move := range o.Moves {
			if bound[move.Seat] != m.documents[move.Seat] {
				t.Fatalf("refund of seat %d releases document %v, want %v", move.Seat, bound[move.Seat], m.documents[move.Seat])
			}
		}
		if len(m.documents) > 0 && visitors != 1 {
			t.Fatalf("%v", o.Quotas)
		}
	default:
		if len(o.Quotas) > 0 {
			t.Fatalf("kind %d has quotas %v, want none", o.Kind, o.Quotas)
		}
	}
}

func applyLeg(legs map[uuid.UUID]*legModel, ver map[SeatID]int32, o *Op) {
	m := legs[o.Hold]
	if o.Kind == KindLeg {
		m = &legModel{try: o.Generation, documents: map[SeatID]uuid.UUID{}}
		legs[o.Hold] = m
		for _, q := range o.Quotas {
			m.documents[q.Seat] = q.Key
		}
	}
	state := Available
	for _, move := range o.Moves {
		ver[move.Seat] = move.Ver
		state = move.To
		if o.Kind == KindLeg {
			m.seats = append(m.seats, move.Seat)
		} else if move.To == Available {
			m.seats = slices.DeleteFunc(m.seats, func(seat SeatID) bool { return seat == move.Seat })
			delete(m.documents, move.Seat)
		}
	}
	if state == Available && len(m.seats) > 0 {
		return // partial refund
	}
	m.state = state
	if m.state >= Paying {
		m.order, m.attempt = o.Order, o.Attempt
	}
	if m.state == Available {
		delete(legs, o.Hold)
	}
}

func checkLegs(t *rapid.T, s *Segment, legs map[uuid.UUID]*legModel) {
	if err := s.Check(); err != nil {
		t.Fatal(err)
	}
	if lives := s.Lives(0); len(lives) > 0 {
		t.Fatalf("Lives returned legs: %v", lives)
	}
	var n [4]int32
	for id, m := range legs {
		n[m.state] += int32(len(m.seats))
		if _, shown := s.Hold(id); shown {
			t.Fatal("Hold returned a leg")
		}
	}
	if c := s.Counts(); c.Held != n[Held] || c.Paying != n[Paying] || c.Sold != n[Sold] {
		t.Fatalf("counts = %+v, want %v by state", c, n)
	}
}

// checkLegsDue verifies that Legs returns each unsold leg once per check interval.
func checkLegsDue(t *rapid.T, s *Segment, legs map[uuid.UUID]*legModel, now int64) {
	for range 2 {
		now += legCheckMs
		var want, got []string
		for id, m := range legs {
			if m.state != Sold {
				want = append(want, id.String())
			}
		}
		for len(got) < len(want) {
			part := s.Legs(now, 2)
			if len(part) == 0 {
				break
			}
			for _, leg := range part {
				got = append(got, leg.Hold.String())
				if leg.Try != legs[leg.Hold].try {
					t.Fatalf("%+v", leg)
				}
			}
		}
		slices.Sort(want)
		slices.Sort(got)
		if !slices.Equal(want, got) || len(s.Legs(now, 10)) > 0 {
			t.Fatalf("due legs = %v, want %v", got, want)
		}
	}
}

// reloadLegs loads a segment from the model's rows. It verifies that the counts match, that unsold legs are due within
// one check interval, and that sold legs can be refunded.
func reloadLegs(t *rapid.T, s *Segment, layout *Layout, legs map[uuid.UUID]*legModel, ver map[SeatID]int32) {
	var rows []SeatRow
	var holds []HoldRow
	live := 0
	taken := map[SeatID]bool{}
	for id, m := range legs {
		row := HoldRow{ID: id, Generation: 0, Quantity: 9, Leg: true,
			Quotas: []Quota{{Dimension: DimensionTid, Key: testID('t', 1)}}}
		for seat, key := range m.documents {
			row.Quotas = append(row.Quotas, Quota{Dimension: DimensionDocument, Key: key, Seat: seat})
		}
		// A document that is bound in another segment, or not bound yet.
		row.Quotas = append(row.Quotas, Quota{Dimension: DimensionDocument, Key: testID('d', 1),
			Seat: NewSeatID(testSegment+1, 0)}, Quota{Dimension: DimensionDocument, Key: testID('d', 2)})
		holds = append(holds, row)
		if m.state != Sold {
			live++
		}
		for _, seat := range m.seats {
			row := SeatRow{Seat: seat, State: m.state, Ver: ver[seat], Hold: id, Generation: m.try}
			if m.state >= Paying {
				row.Order, row.Attempt = m.order, m.attempt
			}
			rows = append(rows, row)
			taken[seat] = true
		}
	}
	for seat, v := range ver {
		if !taken[seat] {
			rows = append(rows, SeatRow{Seat: seat, Ver: v})
		}
	}
	fresh := NewSegment(layout, 1, testSegment)
	if err := fresh.Load(rows, holds, AreaRow{NextUnit: 0}); err != nil {
		t.Fatal(err)
	}
	if fresh.Counts() != s.Counts() || len(fresh.Legs(legCheckMs, 100)) != live {
		t.Fatalf("counts after reload = %+v, want %+v and all unsold legs due", fresh.Counts(), s.Counts())
	}
	for id, m := range legs {
		if m.state != Sold {
			continue
		}
		cmd := Command{Kind: KindRefund, Event: 1, Segment: testSegment, Hold: id, Order: m.order, Attempt: m.attempt}
		effect := fresh.Apply(cmd, 0)
		if effect.Op == nil || effect.Op.Kind != KindRefund {
			t.Fatalf("%+v", effect)
		}
		checkLegQuotas(t, effect.Op, m, &cmd)
	}
}
