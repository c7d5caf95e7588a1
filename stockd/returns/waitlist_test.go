package returns

import (
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

var noon = time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)

// hall has two segments of seats in category 0, one in category 1, and an area of category 1 in two segments.
func hall() *Line {
	return NewLine([]Place{
		{No: 1, Home: 1, Categories: 1}, {No: 2, Home: 2, Categories: 1}, {No: 3, Home: 3, Categories: 2, Unsold: 1},
		{No: 4, Home: 4, Area: true, Categories: 2}, {No: 5, Home: 4, Area: true, Categories: 2},
	})
}

func tid(rank uint64) uuid.UUID { return uuid.UUID{14: byte(rank >> 8), 15: byte(rank)} }

func (l *Line) say(at time.Duration, rank uint64, say Say, w Wish) Turn {
	return l.Hear(noon.Add(at), Word{Say: say, Asker: Asker{Tid: tid(rank), Rank: rank, Wish: w}, Hold: tid(rank)})
}

func (l *Line) free(no stock.SegmentNo, free int32) { l.Report(Report{Segment: no, Free: free}) }

func want(t *testing.T, what string, got Turn, allowed bool, position int, segments ...stock.SegmentNo) {
	t.Helper()
	if got.Allowed != allowed || got.Position != position || !slices.Equal(got.Segments, segments) {
		t.Errorf("%s: %+v, want %v at %d in %v", what, got, allowed, position, segments)
	}
}

func TestWhoComesBefore(t *testing.T) {
	t.Parallel()
	one, pair, floor := Wish{Categories: 1, Quantity: 1}, Wish{Categories: 1, Quantity: 2, Together: true},
		Wish{Categories: 2, Segments: []stock.SegmentNo{4}, Quantity: 3}
	l := hall()
	if l.Awaited(noon) != 0 {
		t.Error("nobody waits yet")
	}
	want(t, "the first to come", l.say(0, 20, Refused, pair), false, 1)
	want(t, "who is before", l.say(0, 10, Refused, one), false, 1)
	want(t, "another category", l.say(0, 30, Refused, floor), false, 1)
	if got := l.Awaited(noon); got != 3 {
		t.Errorf("waited for: %b", got)
	}
	want(t, "nothing is free", l.say(1, 20, Asks, pair), false, 2)
	l.free(1, 2)
	want(t, "less than two want", l.say(2, 20, Asks, pair), false, 2)
	l.free(2, 2)
	want(t, "what 10 leaves", l.say(3, 20, Asks, pair), true, 2, 2)
	want(t, "what is left of the first's segment", l.say(4, 25, Asks, one), true, 3, 1)
	want(t, "nothing is left", l.say(5, 26, Asks, one), false, 4)
	l.free(4, 2)
	l.free(5, 1)
	want(t, "a part of an area that the first may want", l.say(6, 31, Asks, floor), false, 2)
	l.free(5, 4)
	want(t, "an area for two", l.say(7, 31, Asks, floor), true, 2, 4)
}

// Stock that one visitor could not use is for the next, until more comes back.
func TestRefusedStockIsForOthers(t *testing.T) {
	t.Parallel()
	four, one := Wish{Categories: 1, Quantity: 4, Together: true}, Wish{Categories: 1, Quantity: 1}
	l := hall()
	l.free(1, 4)
	l.say(0, 10, Asks, four)
	want(t, "while the first tries", l.say(1, 20, Asks, one), false, 2)
	l.say(2, 10, Refused, four) // not side by side
	want(t, "when it has failed", l.say(3, 20, Asks, one), true, 2, 1)
	l.free(1, 5)
	want(t, "when one more has come back", l.say(4, 20, Asks, one), false, 2)
	l.free(3, 1)
	want(t, "a place without a price", l.say(4, 40, Asks, Wish{Categories: 2, Quantity: 1}), true, 1)
	want(t, "a place without a price", l.say(5, 41, Asks, Wish{Categories: 2, Quantity: 1}), false, 2)
}

func TestWhoHasGone(t *testing.T) {
	t.Parallel()
	one := Wish{Categories: 1, Quantity: 1}
	l := hall()
	l.say(0, 10, Refused, one)
	l.say(0, 11, Refused, one)
	l.free(1, 1)
	want(t, "within 30 s", l.say(Present, 20, Asks, one), false, 3)
	want(t, "after 30 s", l.say(Present+time.Second, 20, Asks, one), true, 1)
	l.say(Present+2*time.Second, 5, Refused, one)
	l.say(Present+2*time.Second, 5, Left, one)
	want(t, "who left", l.say(Present+2*time.Second, 20, Asks, one), true, 1)
	if l.say(Present+3*time.Second, 20, Got, one); l.Awaited(noon.Add(time.Hour)) != 0 || len(l.people) != 0 {
		t.Errorf("%d are remembered", len(l.people))
	}
}

// A visitor who lets a hold end goes to the end. One who paid keeps the place for another hold.
func TestUnpaidHoldsCostThePlace(t *testing.T) {
	t.Parallel()
	one := Wish{Categories: 1, Quantity: 1}
	for _, paid := range []bool{true, false} {
		l := hall()
		l.say(0, 10, Got, one)
		hold, open := l.Open(tid(10))
		if !open {
			t.Fatal("the hold is not remembered")
		}
		l.say(0, 20, Refused, one)
		l.Ended(tid(10), hold, paid)
		l.Ended(tid(10), hold, !paid) // known already
		position := map[bool]int{true: 1, false: 2}[paid]
		want(t, "who had a hold", l.say(1, 10, Asks, one), paid, position)
	}
}

func TestPartiesThatMaySitApart(t *testing.T) {
	t.Parallel()
	one, apart := Wish{Categories: 1, Quantity: 1}, Wish{Categories: 1, Quantity: 2, Apart: true}
	l := hall()
	l.say(0, 10, Refused, one)
	l.free(1, 1)
	l.free(2, 1)
	want(t, "one of two is wanted", l.say(1, 20, Asks, apart), false, 2)
	l.say(1, 10, Left, one)
	l.say(1, 15, Refused, apart)
	want(t, "both are wanted", l.say(1, 20, Asks, one), false, 2)
}

// People ask for wheelchair spaces separately: a visitor who waits for one does not wait for other seats, and does not
// keep others from them.
func TestSpaces(t *testing.T) {
	t.Parallel()
	one, space := Wish{Categories: 1, Quantity: 1}, Wish{Categories: Spaces, Quantity: 1}
	l := NewLine([]Place{{No: 1, Home: 1, Categories: 1, Spaces: true}, {No: 2, Home: 2, Categories: 1}})
	l.Report(Report{Segment: 1, Free: 5})
	l.say(0, 10, Refused, space)
	if got := l.Awaited(noon); got != Spaces {
		t.Errorf("waited for: %b", got)
	}
	want(t, "any seat", l.say(0, 30, Asks, one), true, 1)
	want(t, "a space that is not there", l.say(0, 20, Asks, space), false, 2)
	l.Report(Report{Segment: 1, Free: 6, Spaces: 1})
	want(t, "the first one's space", l.say(0, 20, Asks, space), false, 2)
	l.Report(Report{Segment: 1, Free: 7, Spaces: 2})
	want(t, "another one", l.say(0, 20, Asks, space), true, 2, 1)
}

func TestNextAsk(t *testing.T) {
	t.Parallel()
	for position, seconds := range map[int]int64{1: 5, 100: 5, 200: 6, 1600: 20, 90_000: 20} {
		if got := nextAsk(position); got != seconds {
			t.Errorf("%d asks again after %d s, want %d", position, got, seconds)
		}
	}
}

// A full line still answers visitors whom it cannot remember.
func TestTheLineIsBounded(t *testing.T) {
	t.Parallel()
	one := Wish{Categories: 1, Quantity: 1}
	l := hall()
	for i := range AskersMax {
		p := &person{Asker: Asker{Rank: uint64(i + 1), Wish: one}, asked: noon, waits: true}
		l.order = append(l.order, p)
	}
	l.swept = noon
	want(t, "one too many", l.say(0, 1<<40, Refused, one), false, AskersMax+1)
	if len(l.order) != AskersMax {
		t.Errorf("%d are remembered", len(l.order))
	}
}

func BenchmarkAsk(b *testing.B) {
	l := hall()
	for i := range uint64(2000) {
		l.say(0, i, Refused, Wish{Categories: 1, Quantity: 2, Together: true})
	}
	l.free(1, 2)
	b.ReportAllocs()
	for b.Loop() {
		l.say(0, 1999, Asks, Wish{Categories: 1, Quantity: 2, Together: true})
	}
}
