package returns

import (
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

var noon = time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)

// newTestWaitlist returns a waitlist with two segments of seats in category 0, one in category 1, and a two-segment
// area in category 1.
func newTestWaitlist() *Waitlist {
	return NewWaitlist([]Place{
		{No: 1, Home: 1, Categories: 1}, {No: 2, Home: 2, Categories: 1}, {No: 3, Home: 3, Categories: 2, Unsold: 1},
		{No: 4, Home: 4, Area: true, Categories: 2}, {No: 5, Home: 4, Area: true, Categories: 2},
	})
}

func tid(rank uint64) uuid.UUID { return uuid.UUID{14: byte(rank >> 8), 15: byte(rank)} }

func (l *Waitlist) send(at time.Duration, rank uint64, kind MessageKind, w Request) Turn {
	return l.Hear(noon.Add(at), Message{Say: kind, Asker: Asker{Tid: tid(rank), Rank: rank, Wish: w}, Hold: tid(rank)})
}

func (l *Waitlist) setFree(no stock.SegmentNo, free int32) { l.Report(Report{Segment: no, Free: free}) }

func checkTurn(t *testing.T, what string, got Turn, allowed bool, position int, segments ...stock.SegmentNo) {
	t.Helper()
	if got.Allowed != allowed || got.Position != position || !slices.Equal(got.Segments, segments) {
		t.Errorf("%s: got %+v, want allowed %v, position %d, segments %v", what, got, allowed, position, segments)
	}
}

func TestVisitorsAreServedInQueueOrder(t *testing.T) {
	t.Parallel()
	one, pair, floor := Request{Categories: 1, Quantity: 1}, Request{Categories: 1, Quantity: 2, Together: true},
		Request{Categories: 2, Segments: []stock.SegmentNo{4}, Quantity: 3}
	l := newTestWaitlist()
	if l.Awaited(noon) != 0 {
		t.Error("Awaited != 0 for an empty waitlist")
	}
	checkTurn(t, "first visitor", l.send(0, 20, Refused, pair), false, 1)
	checkTurn(t, "earlier rank", l.send(0, 10, Refused, one), false, 1)
	checkTurn(t, "another category", l.send(0, 30, Refused, floor), false, 1)
	if got := l.Awaited(noon); got != 3 {
		t.Errorf("unexpected Awaited mask %b", got)
	}
	checkTurn(t, "nothing is free", l.send(1, 20, Asks, pair), false, 2)
	l.setFree(1, 2)
	checkTurn(t, "too few free for both", l.send(2, 20, Asks, pair), false, 2)
	l.setFree(2, 2)
	checkTurn(t, "seats not needed by rank 10", l.send(3, 20, Asks, pair), true, 2, 2)
	checkTurn(t, "remainder of rank 10's segment", l.send(4, 25, Asks, one), true, 3, 1)
	checkTurn(t, "nothing is left", l.send(5, 26, Asks, one), false, 4)
	l.setFree(4, 2)
	l.setFree(5, 1)
	checkTurn(t, "area units reserved for rank 30", l.send(6, 31, Asks, floor), false, 2)
	l.setFree(5, 4)
	checkTurn(t, "enough area units for both", l.send(7, 31, Asks, floor), true, 2, 4)
}

// Stock that did not satisfy one visitor is offered to the next, until more is returned.
func TestRejectedStockGoesToNextVisitor(t *testing.T) {
	t.Parallel()
	four, one := Request{Categories: 1, Quantity: 4, Together: true}, Request{Categories: 1, Quantity: 1}
	l := newTestWaitlist()
	l.setFree(1, 4)
	l.send(0, 10, Asks, four)
	checkTurn(t, "during the first visitor's attempt", l.send(1, 20, Asks, one), false, 2)
	l.send(2, 10, Refused, four) // the seats are not adjacent
	checkTurn(t, "after the first visitor's rejection", l.send(3, 20, Asks, one), true, 2, 1)
	l.setFree(1, 5)
	checkTurn(t, "after another seat is returned", l.send(4, 20, Asks, one), false, 2)
	l.setFree(3, 1)
	checkTurn(t, "a seat without a price", l.send(4, 40, Asks, Request{Categories: 2, Quantity: 1}), true, 1)
	checkTurn(t, "a seat without a price", l.send(5, 41, Asks, Request{Categories: 2, Quantity: 1}), false, 2)
}

func TestAbsentVisitorsAreSkipped(t *testing.T) {
	t.Parallel()
	one := Request{Categories: 1, Quantity: 1}
	l := newTestWaitlist()
	l.send(0, 10, Refused, one)
	l.send(0, 11, Refused, one)
	l.setFree(1, 1)
	checkTurn(t, "within 30 s", l.send(Present, 20, Asks, one), false, 3)
	checkTurn(t, "after 30 s", l.send(Present+time.Second, 20, Asks, one), true, 1)
	l.send(Present+2*time.Second, 5, Refused, one)
	l.send(Present+2*time.Second, 5, Left, one)
	checkTurn(t, "after an earlier visitor left", l.send(Present+2*time.Second, 20, Asks, one), true, 1)
	if l.send(Present+3*time.Second, 20, Got, one); l.Awaited(noon.Add(time.Hour)) != 0 || len(l.waiters) != 0 {
		t.Errorf("unexpected waitlist size %d", len(l.waiters))
	}
}

// Visitors who make one request and leave must not keep a returned ticket off sale for as long as more of them arrive.
func TestVisitorsWhoNeverRetryCannotBlockStock(t *testing.T) {
	t.Parallel()
	one := Request{Categories: 1, Quantity: 1}
	l := newTestWaitlist()
	l.send(0, 10, Refused, one)
	l.setFree(1, 1)
	checkTurn(t, "after the return", l.send(time.Second, 11, Asks, one), false, 2)
	checkTurn(t, "20 s later", l.send(21*time.Second, 12, Asks, one), false, 3)
	checkTurn(t, "40 s later", l.send(41*time.Second, 13, Asks, one), true, 2, 1)

	l.send(42*time.Second, 12, Asks, one)
	checkTurn(t, "behind a visitor who retries", l.send(43*time.Second, 13, Asks, one), false, 2)
}

// A visitor whose hold ends unpaid moves to the end. A visitor who paid keeps their position for another hold.
func TestUnpaidHoldDemotesVisitor(t *testing.T) {
	t.Parallel()
	one := Request{Categories: 1, Quantity: 1}
	for _, paid := range []bool{true, false} {
		l := newTestWaitlist()
		l.send(0, 10, Got, one)
		hold, open := l.Open(tid(10))
		if !open {
			t.Fatal("Open did not return the hold")
		}
		l.send(0, 20, Refused, one)
		l.Ended(tid(10), hold, paid)
		l.Ended(tid(10), hold, !paid) // ignored, because the end is already recorded
		position := map[bool]int{true: 1, false: 2}[paid]
		checkTurn(t, "after the hold ended", l.send(1, 10, Asks, one), paid, position)
	}
}

func TestPartyMaySpanSegments(t *testing.T) {
	t.Parallel()
	one, apart := Request{Categories: 1, Quantity: 1}, Request{Categories: 1, Quantity: 2, Apart: true}
	l := newTestWaitlist()
	l.send(0, 10, Refused, one)
	l.setFree(1, 1)
	l.setFree(2, 1)
	checkTurn(t, "one of two seats reserved", l.send(1, 20, Asks, apart), false, 2)
	l.send(1, 10, Left, one)
	l.send(1, 15, Refused, apart)
	checkTurn(t, "both seats reserved", l.send(1, 20, Asks, one), false, 2)
}

// Wheelchair spaces are requested separately. A visitor who waits for one neither waits for other seats nor blocks
// them.
func TestWheelchairSpacesAreSeparate(t *testing.T) {
	t.Parallel()
	one, space := Request{Categories: 1, Quantity: 1}, Request{Categories: Spaces, Quantity: 1}
	l := NewWaitlist([]Place{{No: 1, Home: 1, Categories: 1, Spaces: true}, {No: 2, Home: 2, Categories: 1}})
	l.Report(Report{Segment: 1, Free: 5})
	l.send(0, 10, Refused, space)
	if got := l.Awaited(noon); got != Spaces {
		t.Errorf("unexpected Awaited mask %b", got)
	}
	checkTurn(t, "any seat", l.send(0, 30, Asks, one), true, 1)
	checkTurn(t, "no free space", l.send(0, 20, Asks, space), false, 2)
	l.Report(Report{Segment: 1, Free: 6, Spaces: 1})
	checkTurn(t, "space reserved for rank 10", l.send(0, 20, Asks, space), false, 2)
	l.Report(Report{Segment: 1, Free: 7, Spaces: 2})
	checkTurn(t, "second free space", l.send(0, 20, Asks, space), true, 2, 1)
}

func TestRetrySeconds(t *testing.T) {
	t.Parallel()
	for position, seconds := range map[int]int64{1: 5, 100: 5, 200: 6, 1600: 20, 90_000: 20} {
		if got := retrySeconds(position); got != seconds {
			t.Errorf("position %d retries after %d s, want %d", position, got, seconds)
		}
	}
}

// A full waitlist still responds to visitors that it cannot store.
func TestWaitlistSizeIsBounded(t *testing.T) {
	t.Parallel()
	one := Request{Categories: 1, Quantity: 1}
	l := newTestWaitlist()
	for i := range AskersMax {
		p := &waiter{Asker: Asker{Rank: uint64(i + 1), Wish: one}, lastSeen: noon, waiting: true}
		l.order = append(l.order, p)
	}
	l.swept = noon
	checkTurn(t, "beyond AskersMax", l.send(0, 1<<40, Refused, one), false, AskersMax+1)
	if len(l.order) != AskersMax {
		t.Errorf("unexpected waitlist size %d", len(l.order))
	}
}
