package stock

import (
	"math"

	"github.com/google/uuid"
)

// model is a naive reference implementation of a segment, without indexes. It separates committed from tentative state,
// and uses the seat specs directly so that it is independent of Layout.
type model struct {
	specs    []SeatSpec // nil for an area
	capacity int
	seats    map[int32]*modelSeat // by index or unit
	holds    map[uuid.UUID]*modelHold
}

type modelSeat struct {
	state State
	ver   int32
	hold  uuid.UUID
}

type modelHold struct {
	generation           int32
	seats                map[int32]int16 // index → ticket type
	state                State
	deadline, maxExpires int64
	order, fingerprint   uuid.UUID
	attempt              int32
	quotas               []Quota
	tentative            bool
	busy                 bool
	loaded               bool
}

func newModel(specs []SeatSpec, capacity int) *model {
	m := &model{specs: specs, capacity: capacity, seats: map[int32]*modelSeat{}, holds: map[uuid.UUID]*modelHold{}}
	for i := range specs {
		m.seats[int32(i)] = &modelSeat{}
	}
	return m
}

func (m *model) counts() Counts {
	c := Counts{Capacity: int32(m.capacity)}
	for _, seat := range m.seats {
		switch seat.state {
		case Held:
			c.Held++
		case Paying:
			c.Paying++
		case Sold:
			c.Sold++
		case Available:
		}
	}
	c.Free = c.Capacity - c.Held - c.Paying - c.Sold
	return c
}

// expectation is the expected effect of a command: an operation of some kind, or an immediate rejection.
type expectation struct {
	kind Kind // 0 for an immediate rejection
	code Code // code of the rejection or the note
}

func op(kind Kind) expectation        { return expectation{kind: kind} }
func note(code Code) expectation      { return expectation{KindNote, code} }
func rejection(code Code) expectation { return expectation{0, code} }
func (v expectation) moves() bool     { return v.kind != 0 && v.kind != KindNote }
func (m *model) free(i int) bool      { return m.seats[int32(i)].state == Available }

// expect returns the expected effect of a command on a hold.
func (m *model) expect(cmd *Command, now int64) expectation {
	h := m.holds[cmd.Hold]
	if h == nil {
		if cmd.Kind == KindExpire {
			return rejection(CodeNoHold)
		}
		return note(CodeNoHold)
	}
	if h.busy {
		return rejection(CodeBusy)
	}
	expired := h.deadline <= now
	mine := cmd.Order == h.order
	switch cmd.Kind {
	case KindExtend:
		switch {
		case h.state != Held:
			return note(CodeIllegal)
		case expired:
			return note(CodeHoldExpired)
		}
	case KindOrder:
		switch {
		case h.order == cmd.NewOrder.ID:
			return note(CodeReplay)
		case h.state != Held || h.order != uuid.Nil:
			return note(CodeIllegal)
		case expired:
			return note(CodeHoldExpired)
		}
	case KindRelease:
		switch {
		case h.state != Held || cmd.Order == uuid.Nil && h.order != uuid.Nil:
			return note(CodeIllegal)
		case !mine:
			return note(CodeHoldNotYours)
		}
	case KindExpire:
		if h.state != Held || !expired {
			return rejection(CodeIllegal)
		}
	case KindPin:
		switch {
		// An order may have taken the hold over; only the ledger can check that.
		case !mine && (h.state != Held || h.order != uuid.Nil):
			return note(CodeHoldNotYours)
		case h.state == Paying && cmd.Attempt == h.attempt:
			return note(CodeReplay)
		case h.state == Sold, cmd.Attempt < h.attempt:
			return note(CodeIllegal)
		}
	case KindUnpin, KindSell:
		switch {
		case !mine:
			return note(CodeHoldNotYours)
		case cmd.Attempt == h.attempt && (cmd.Kind == KindSell && h.state == Sold || cmd.Kind == KindUnpin && !cmd.Free &&
			h.state == Held):
			return note(CodeReplay)
		case h.state != Paying || cmd.Attempt != h.attempt:
			return note(CodeIllegal)
		}
	case KindRefund:
		switch {
		case !mine:
			return note(CodeHoldNotYours)
		case h.state != Sold:
			return note(CodeIllegal)
		}
		for _, a := range cmd.Ask.Seats {
			if _, ok := h.seats[a.Seat.Index()]; !ok {
				return note(CodeHoldNotYours)
			}
		}
	default:
	}
	return op(cmd.Kind)
}

// eligible reports whether seat i is eligible for a search that requests no accessible seats.
func (m *model) eligible(i int, cats uint64, companions bool) bool {
	s := m.specs[i]
	return (cats == 0 || cats>>s.Category&1 != 0) && s.Flags&SeatAccessible == 0 &&
		(companions || s.Flags&SeatCompanion == 0)
}

// selectable reports whether seat i is free and eligible.
func (m *model) selectable(i int, cats uint64, companions bool) bool {
	return i >= 0 && i < len(m.specs) && m.free(i) && m.eligible(i, cats, companions)
}

// isOrphan reports whether seat i would be a free seat with no free neighbour in block once taken is removed.
func (m *model) isOrphan(i int, block int32, companions bool, taken map[int]bool) bool {
	is := func(j int) bool {
		return j >= 0 && j < len(m.specs) && m.specs[j].Block == block && !taken[j] && m.selectable(j, 0, companions)
	}
	return is(i) && !is(i-1) && !is(i+1)
}

// bestRun returns the lowest cost of any run of k seats, and false if there is none.
func (m *model) bestRun(k int, legal bool, cats uint64, companions bool) (float32, bool) {
	best, found := float32(math.Inf(1)), false
	for from := 0; from+k <= len(m.specs); from++ {
		fits, taken := true, map[int]bool{}
		for i := from; i < from+k; i++ {
			fits = fits && m.specs[i].Block == m.specs[from].Block && m.selectable(i, cats, companions)
			taken[i] = true
		}
		if !fits || legal && m.leavesOrphan(taken, companions) {
			continue
		}
		if cost := m.specs[from+(k-1)/2].Distance; !found || cost < best {
			best, found = cost, true
		}
	}
	return best, found
}

// leavesOrphan reports whether taking the seats would create a new orphan.
func (m *model) leavesOrphan(taken map[int]bool, companions bool) bool {
	for i := range taken {
		for _, j := range []int{i - 1, i + 1} {
			if j < 0 || j >= len(m.specs) {
				continue
			}
			block := m.specs[i].Block
			if m.specs[j].Block == block && m.isOrphan(j, block, companions, taken) && !m.isOrphan(j, block, companions,
				nil) {
				return true
			}
		}
	}
	return false
}

// selectableCount returns the number of free, eligible seats.
func (m *model) selectableCount(cats uint64, companions bool) int {
	n := 0
	for i := range m.specs {
		if m.selectable(i, cats, companions) {
			n++
		}
	}
	return n
}

// rows returns the committed state as ledger rows for Load.
func (m *model) rows(no SegmentNo) ([]SeatRow, []HoldRow, int32) {
	var seats []SeatRow
	var holds []HoldRow
	next := int32(1)
	for i, seat := range m.seats {
		row := SeatRow{Seat: NewSeatID(no, i), State: seat.state, Ver: seat.ver}
		if m.specs == nil && seat.ver > 0 {
			next = max(next, i+1)
		}
		if h := m.holds[seat.hold]; h != nil && h.tentative {
			if seat.ver == 0 {
				continue // never committed
			}
			row.State = Available
		} else if seat.state != Available {
			row.Hold, row.Generation, row.Type = seat.hold, h.generation, h.seats[i]
			if seat.state != Held {
				row.Order, row.Attempt = h.order, h.attempt
			}
		}
		seats = append(seats, row)
	}
	for id, h := range m.holds {
		if h.tentative {
			continue
		}
		holds = append(holds, HoldRow{
			ID: id, Generation: h.generation, Quantity: int32(len(h.seats)), Deadline: h.deadline, MaxExpires: h.maxExpires,
			Order: h.order, Attempt: h.attempt, Quotas: h.quotas,
		})
	}
	return seats, holds, next
}
