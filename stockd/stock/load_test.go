package stock

import (
	"errors"
	"testing"

	"github.com/google/uuid"
)

func TestLoadRejectsInconsistentRows(t *testing.T) {
	t.Parallel()
	a, b, order := testID('h', 1), testID('h', 2), testID('o', 1)
	seat := func(i int32, state State, hold uuid.UUID) SeatRow {
		return SeatRow{Seat: NewSeatID(testSegment, i), State: state, Ver: 1, Hold: hold, Generation: 1}
	}
	hold := func(id uuid.UUID, quantity int32) HoldRow {
		return HoldRow{ID: id, Generation: 1, Quantity: quantity, Deadline: 1}
	}
	paying := seat(0, Paying, a)
	paying.Order, paying.Attempt = order, 1
	other := seat(1, Paying, a)
	other.Order, other.Attempt = order, 2
	newer := seat(1, Held, a)
	newer.Generation = 2
	for name, c := range map[string]struct {
		seats []SeatRow
		holds []HoldRow
		ok    bool
	}{
		"nothing":                  {nil, nil, true},
		"held":                     {[]SeatRow{seat(0, Held, a)}, []HoldRow{hold(a, 1)}, true},
		"sold, without its hold":   {[]SeatRow{seat(0, Sold, a)}, nil, true},
		"sold, partly refunded":    {[]SeatRow{seat(0, Sold, a)}, []HoldRow{hold(a, 2)}, true},
		"available again":          {[]SeatRow{seat(0, Available, uuid.Nil)}, nil, true},
		"held, without its hold":   {[]SeatRow{seat(0, Held, a)}, nil, false},
		"paying, without its hold": {[]SeatRow{paying}, nil, false},
		"a hold without seats":     {nil, []HoldRow{hold(a, 1)}, false},
		"too few seats":            {[]SeatRow{seat(0, Held, a)}, []HoldRow{hold(a, 2)}, false},
		"too many seats":           {[]SeatRow{seat(0, Held, a), seat(1, Held, a)}, []HoldRow{hold(a, 1)}, false},
		"duplicate seat": {[]SeatRow{seat(0, Held, a), seat(0, Held, b)},
			[]HoldRow{hold(a, 1), hold(b, 1)}, false},
		"duplicate hold":          {[]SeatRow{seat(0, Held, a)}, []HoldRow{hold(a, 1), hold(a, 1)}, false},
		"held with a nil hold ID": {[]SeatRow{seat(0, Held, uuid.Nil)}, nil, false},
		"two states":              {[]SeatRow{seat(0, Held, a), seat(1, Sold, a)}, []HoldRow{hold(a, 2)}, false},
		"two attempts":            {[]SeatRow{paying, other}, []HoldRow{hold(a, 2)}, false},
		"two generations":         {[]SeatRow{seat(0, Held, a), newer}, []HoldRow{hold(a, 2)}, false},
		"seat out of range":       {[]SeatRow{seat(9, Held, a)}, []HoldRow{hold(a, 1)}, false},
		"a seat of another segment": {[]SeatRow{{Seat: NewSeatID(testSegment+1, 0), State: Held, Ver: 1, Hold: a}},
			[]HoldRow{hold(a, 1)}, false},
		"invalid state": {[]SeatRow{seat(0, Sold+1, a)}, []HoldRow{hold(a, 1)}, false},
	} {
		s := hall(t, "...")
		err := s.Load(c.seats, c.holds, AreaRow{NextUnit: 1})
		if (err == nil) != c.ok || err != nil && !errors.Is(err, ErrRows) {
			t.Errorf("%s: %v", name, err)
		}
	}
	area := NewArea(testEvent, testSegment, 1)
	if err := area.Load([]SeatRow{seat(1, Held, a), seat(2, Held, a)}, []HoldRow{hold(a, 2)},
		AreaRow{NextUnit: 3}); !errors.Is(err,
		ErrBroken) {
		t.Errorf("an area over its capacity: %v", err)
	}
}

// FuzzLoad checks that Load either rejects arbitrary rows or produces a consistent segment.
func FuzzLoad(f *testing.F) {
	f.Add([]byte{0, 1, 1, 1, 1, 1, 1, 1}, []byte{1, 2, 1})
	f.Add([]byte{0, 3, 2, 1, 9, 0, 0, 1}, []byte{})
	f.Add([]byte{0, 1, 1, 1, 1, 1, 1, 1}, []byte{9, 2, 1})
	f.Fuzz(func(t *testing.T, seatBytes, holdBytes []byte) {
		var seats []SeatRow
		var holds []HoldRow
		for ; len(seatBytes) >= 4; seatBytes = seatBytes[4:] {
			seats = append(seats, SeatRow{
				Seat: NewSeatID(testSegment, int32(seatBytes[0]%20)), State: State(seatBytes[1] % 5), Ver: int32(seatBytes[1]),
				Hold: uuid.UUID{seatBytes[2] % 8}, Generation: int32(seatBytes[3] % 2), Attempt: int32(seatBytes[3] % 3),
			})
		}
		for ; len(holdBytes) >= 3; holdBytes = holdBytes[3:] {
			holds = append(holds, HoldRow{ID: uuid.UUID{holdBytes[0] % 8}, Quantity: int32(holdBytes[1] % 6),
				Generation: int32(holdBytes[2] % 2), Deadline: int64(holdBytes[2]) * 1000, Leg: holdBytes[0]&8 != 0})
		}
		for _, s := range []*Segment{hall(t, ".. ....", "......."), NewArea(testEvent, testSegment, 12)} {
			if s.Load(seats, holds, AreaRow{NextUnit: 1}) != nil {
				continue
			}
			s.Legs(100_000, 4)
			for range 3 {
				for _, id := range s.Due(100_000, 4) {
					answer := do(t, s, Command{Kind: KindRelease, Hold: id})
					if answer.Code != CodeOK && answer.Code != CodeIllegal {
						t.Fatalf("release of a loaded hold: %+v", answer)
					}
				}
			}
			do(t, s, Command{Kind: KindHold, Hold: testID('n', 1), Ask: Ask{Quantity: 2}})
		}
	})
}

// Loaded holds must expire in row order. Map order would make simulator runs irreproducible.
func TestLoadPreservesRowOrder(t *testing.T) {
	t.Parallel()
	var seats []SeatRow
	var holds []HoldRow
	for i := range 20 {
		id := testID('h', 20-i)
		holds = append(holds, HoldRow{ID: id, Generation: int32(i + 1), Quantity: 1, Deadline: 5000, MaxExpires: 5000})
		seats = append(seats, SeatRow{Seat: NewSeatID(testSegment, int32(i+1)), State: Held, Ver: 1,
			Hold: id, Generation: int32(i + 1)})
	}
	for range 10 {
		s := NewArea(testEvent, testSegment, 50)
		if err := s.Load(seats, holds, AreaRow{NextUnit: 30}); err != nil {
			t.Fatal(err)
		}
		for i, id := range s.Due(60_000, 64) {
			if id != holds[i].ID {
				t.Fatalf("due hold %d of %d = %v, want %v", i, len(holds), id, holds[i].ID)
			}
		}
	}
}
