package placement

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/returns"
	"ticketrush/stockd/stock"
)

// seatedLayout is an event with the given number of seated segments, all of category 0.
type seatedLayout int

func (l seatedLayout) NumSegments() int { return int(l) }

func (l seatedLayout) Primary(no stock.SegmentNo) (Segment, bool) {
	return Segment{No: no, Categories: 1}, no >= 1 && int(no) <= int(l)
}

func (seatedLayout) InSections(stock.SegmentNo, []string) bool { return true }
func (seatedLayout) Seat(stock.SeatID) (int16, bool)           { return 0, false }

// fixture is a Placer with a scripted Backend. Calling a Backend method that it does not override panics.
type fixture struct {
	Backend
	placer *Placer
	event  Event
	caller Caller
	now    time.Time

	respond func(stock.Command) stock.Code // the owners' response
	counts  map[stock.SegmentNo]stock.Counts
	stale   bool
	turn    *returns.Turn // nil: the waitlist is empty
	record  *Record
	live    bool // the hold of record still exists

	queried []stock.SegmentNo
	wide    stock.WideHold
	legs    []stock.Command
	words   []returns.Message
}

// newFixture returns an event with one segment for each code, whose owner always responds with that code.
func newFixture(codes ...stock.Code) *fixture {
	f := &fixture{event: Event{Number: 1, OpenAllocations: stock.Public.Mask(), Layout: seatedLayout(len(codes))}}
	f.caller.Idempotency = stock.Request{Scope: uuid.UUID{1}, Key: uuid.UUID{2}, Fingerprint: uuid.UUID{3}}
	f.respond = func(cmd stock.Command) stock.Code { return codes[cmd.Segment-1] }
	f.placer = New(f, func() time.Time { return f.now }, rand.IntN)
	return f
}

// place places req and checks the result's code. It resets the recorded calls first.
func (f *fixture) place(t *testing.T, req Request, want stock.Code) Result {
	t.Helper()
	f.queried, f.words = nil, nil
	result, err := f.placer.Place(t.Context(), f.event, req, f.caller)
	if err != nil || result.Answer.Code != want {
		t.Fatalf("got code %d, error %v; want code %d", result.Answer.Code, err, want)
	}
	return result
}

func bestAvailable(quantity int32, together stock.Together) Request {
	return Request{Ask: stock.Ask{Quantity: quantity, Categories: 1, Together: together}}
}

func (f *fixture) Do(_ context.Context, cmd stock.Command) (stock.Answer, error) {
	f.queried = append(f.queried, cmd.Segment)
	a := stock.Answer{Code: f.respond(cmd)}
	if a.Code == stock.CodeOK {
		a.Hold = &stock.HoldView{ID: cmd.Hold, Segment: cmd.Segment}
	}
	return a, nil
}

func (f *fixture) HoldWide(_ context.Context, hold stock.WideHold, legs []stock.Command, _,
	_ time.Duration) (stock.Answer, error) {
	f.wide, f.legs = hold, legs
	return stock.Answer{Code: stock.CodeOK, Hold: &stock.HoldView{ID: hold.ID}}, nil
}

func (f *fixture) BestSegments(stock.EventID, stock.Ask) (all []stock.SegmentNo) {
	for seg := range f.event.primaries() {
		all = append(all, seg.No)
	}
	return all
}

func (f *fixture) Counts(Event, uint64) (map[stock.SegmentNo]stock.Counts, bool) {
	return f.counts, f.stale
}

func (f *fixture) Awaited(stock.EventID) uint64 {
	if f.turn == nil {
		return 0
	}
	return 1
}

func (f *fixture) Turn(_ context.Context, event stock.EventID, word returns.Message) (returns.Turn, bool) {
	f.TellTurn(event, word)
	if f.turn == nil {
		return returns.Turn{Position: 1}, true
	}
	return *f.turn, true
}

func (f *fixture) TellTurn(_ stock.EventID, word returns.Message) { f.words = append(f.words, word) }

func (f *fixture) FindRecord(context.Context, uuid.UUID, uuid.UUID) (Record, bool, error) {
	if f.record == nil {
		return Record{}, false, nil
	}
	return *f.record, true, nil
}

func (f *fixture) Find(_ context.Context, hold uuid.UUID) (stock.HoldView, bool, error) {
	return stock.HoldView{ID: hold}, f.live, nil
}
