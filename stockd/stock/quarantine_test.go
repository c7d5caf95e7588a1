package stock

import (
	"slices"
	"testing"
)

// commit applies a command and settles it as applied.
func commit(t *testing.T, s *Segment, cmd Command) Answer {
	t.Helper()
	cmd.Event, cmd.Segment, cmd.TTL = testEvent, testSegment, 1000
	effect := s.Apply(cmd, 0)
	if effect.Op != nil {
		effect.Answer = s.Settle(effect.Op, OutcomeApplied, 0)
	}
	if err := s.Check(); err != nil {
		t.Fatal(err)
	}
	return effect.Answer
}

func TestQuarantinedSeatsStayOffSale(t *testing.T) {
	t.Parallel()
	s := hall(t, "....")
	seat := func(i int32) SeatID { return NewSeatID(testSegment, i) }
	survivor := testID('h', 1)
	commit(t, s, Command{Kind: KindHold, Hold: survivor, Ask: Ask{Seats: []SeatAsk{{Seat: seat(1)}}}})
	s.Quarantine([]Quarantined{{Seat: seat(2)}, {Seat: seat(2), Order: testID('o', 2)}, {Seat: seat(1), Hold: survivor}})
	commit(t, s, Command{Kind: KindRelease, Hold: survivor})
	if got := s.States(nil); !slices.Equal(got, []State{Available, Held, Held, Available}) || s.Counts().Free != 2 {
		t.Errorf("states %v, counts %+v", got, s.Counts())
	}
	answer := commit(t, s, Command{Kind: KindHold, Hold: testID('h', 2), Ask: Ask{Quantity: 2, Together: TogetherAny}})
	if answer.Code != CodeOK || answer.Hold.Seats[0].Seat != seat(0) || answer.Hold.Seats[1].Seat != seat(3) {
		t.Errorf("best seats: %+v", answer)
	}
	if slices.Contains(s.Due(1<<40, 10), quarantineHold) {
		t.Error("Due returned the quarantine hold, which must never expire")
	}
}

func TestQuarantinedUnitsAreCountedOnce(t *testing.T) {
	t.Parallel()
	s := NewArea(testEvent, testSegment, 4)
	expiring, completing, order := testID('h', 1), testID('h', 2), testID('o', 1)
	commit(t, s, Command{Kind: KindHold, Hold: expiring, Ask: Ask{Quantity: 1}})
	commit(t, s, Command{Kind: KindHold, Hold: completing, Ask: Ask{Quantity: 1}})
	s.Quarantine([]Quarantined{{Seat: NewSeatID(testSegment, 1), Hold: expiring},
		{Seat: NewSeatID(testSegment, 2), Hold: completing, Order: order}, {Seat: NewSeatID(testSegment+1, 1)}})
	for _, step := range []struct {
		cmd  Command
		free int32
	}{
		{Command{Kind: KindRelease, Hold: expiring}, 1},
		{Command{Kind: KindPin, Hold: completing, Order: order, Attempt: 1}, 1},
		{Command{Kind: KindSell, Hold: completing, Order: order, Attempt: 1}, 1},
		{Command{Kind: KindRefund, Hold: completing, Order: order, Attempt: 1}, 2},
		{Command{Kind: KindGrantOut, Hold: testID('g', 1), Other: testSegment + 1, Ask: Ask{Quantity: All}}, 0},
	} {
		if answer := commit(t, s, step.cmd); answer.Code != CodeOK || s.Counts().Free != step.free {
			t.Fatalf("after kind %d: code %d, %+v, want %d free", step.cmd.Kind, answer.Code, s.Counts(), step.free)
		}
	}
	if got := s.Counts(); got.Capacity != 2 || got.Held != 2 {
		t.Errorf("counts after the transfer = %+v, want the 2 quarantined units to remain", got)
	}
}
