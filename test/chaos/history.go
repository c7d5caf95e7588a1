package chaos

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/google/uuid"
)

// verb is the kind of an operation on a seat.
type verb uint8

const (
	verbHold   verb = iota + 1 // the seat was held
	verbKeep                   // a call that requires the hold succeeded: extend, order or pay
	verbDrop                   // the hold was released or its order cancelled
	verbSell                   // the order was paid
	verbReturn                 // the seat was refunded or charged back
	verbGone                   // the hold was reported as missing or expired
	verbFind                   // the final state was read from the ledger
)

var verbNames = map[verb]string{verbHold: "hold", verbKeep: "keep", verbDrop: "drop", verbSell: "sell",
	verbReturn: "return", verbGone: "gone", verbFind: "find"}

// state is the state of a seat in the model.
type state uint8

const (
	stateFree state = iota
	stateHeld
	stateSold
)

var stateNames = map[state]string{stateFree: "free", stateHeld: "held", stateSold: "sold"}

// seat is the state of one seat in the sequential model that the linearizability check compares operations with. A sold
// seat keeps the ID of the hold that it was sold through.
type seat struct {
	state state
	hold  uuid.UUID // set for stateHeld and stateSold
}

// op is an operation on a seat.
type op struct {
	verb verb
	hold uuid.UUID
	open bool // the outcome is unknown, because no response arrived
	find seat // the state that verbFind read
}

// step is the transition function of the seat model. It reports whether o is legal in the current state, and returns
// the next state. A write with an unknown outcome is always legal. Such a write may also never have happened, which is
// modelled by linearizing it last.
func step(now seat, o op) (bool, seat) {
	mine := now.state != stateFree && now.hold == o.hold
	held := mine && now.state == stateHeld
	switch o.verb {
	case verbHold:
		return change(now, now.state == stateFree, o.open, seat{stateHeld, o.hold})
	case verbDrop:
		return change(now, held, o.open, seat{})
	case verbSell:
		return change(now, held, o.open, seat{stateSold, o.hold})
	case verbReturn:
		return change(now, mine && now.state == stateSold, o.open, seat{})
	case verbKeep:
		return mine, now
	case verbGone:
		return !mine, now
	case verbFind:
		return now == o.find, now
	}
	return false, now
}

func change(from seat, may, open bool, to seat) (bool, seat) {
	if may {
		return true, to
	}
	return open, from
}

// model is the porcupine model of one seat. Each seat's history is checked separately.
var model = porcupine.Model{
	Init:  func() any { return seat{} },
	Step:  func(state, input, _ any) (bool, any) { return step(state.(seat), input.(op)) },
	Equal: func(a, b any) bool { return a == b },
	DescribeOperation: func(input, _ any) string {
		return input.(op).String()
	},
}

// String formats the operation for a failure report.
func (o op) String() string {
	text := verbNames[o.verb] + " " + o.hold.String()
	if o.verb == verbFind {
		text = "find " + stateNames[o.find.state] + " " + o.find.hold.String()
	}
	if o.open {
		text += " (no response)"
	}
	return text
}

// history records the crowd's operations by seat, for the linearizability check.
type history struct {
	start time.Time

	mu           sync.Mutex // guards the fields below
	seats        map[string][]porcupine.Operation
	acknowledged map[uuid.UUID]bool // holds that a client received
	count        int
}

func newHistory() *history {
	return &history{start: time.Now(), seats: map[string][]porcupine.Operation{}, acknowledged: map[uuid.UUID]bool{}}
}

// add records an operation for each of its seats. An operation with an unknown outcome has no end time.
func (h *history) add(seats []string, o op, from, to time.Time) {
	call, back := from.Sub(h.start).Nanoseconds(), to.Sub(h.start).Nanoseconds()
	if o.open {
		back = math.MaxInt64
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if o.verb == verbHold {
		h.acknowledged[o.hold] = true
	}
	for _, s := range seats {
		h.seats[s] = append(h.seats[s], porcupine.Operation{Input: o, Call: call, Return: back})
	}
	h.count++
}

// knows reports whether the hold was acknowledged to a client.
func (h *history) knows(hold uuid.UUID) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.acknowledged[hold]
}

// operations returns the number of recorded operations.
func (h *history) operations() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.count
}

func (h *history) seatsTouched() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.seats)
}

// checkMax limits the time to check one seat's history. A timeout is reported as a failure.
const checkMax = 20 * time.Second

// wrongMax limits the number of examples that a failure prints.
const wrongMax = 5

// check returns an error that lists the seats whose history is not linearizable.
func (h *history) check() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	var wrong []string
	for name, ops := range h.seats {
		if result := porcupine.CheckOperationsTimeout(model, ops, checkMax); result != porcupine.Ok {
			wrong = append(wrong, fmt.Sprintf("seat %s: %s\n%s", name, result, formatOps(ops)))
		}
	}
	if len(wrong) == 0 {
		return nil
	}
	slices.Sort(wrong)
	text := ""
	for _, w := range wrong[:min(len(wrong), wrongMax)] {
		text += "\n" + w
	}
	return fmt.Errorf("%d seats have a history that is not linearizable:%s", len(wrong), text)
}

// printedOpsMax limits a printed history to its last operations.
const printedOpsMax = 60

func formatOps(ops []porcupine.Operation) (text string) {
	ops = slices.Clone(ops)
	slices.SortFunc(ops, func(a, b porcupine.Operation) int { return cmp.Compare(a.Call, b.Call) })
	for _, o := range ops[max(0, len(ops)-printedOpsMax):] {
		end := "…"
		if o.Return != math.MaxInt64 {
			end = time.Duration(o.Return).Round(time.Microsecond).String()
		}
		text += fmt.Sprintf("  %12v → %-12s %v\n", time.Duration(o.Call).Round(time.Microsecond), end, o.Input)
	}
	return text
}

// resales returns the number of sales of seats that had been sold before.
func (h *history) resales() (n int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, ops := range h.seats {
		sales := 0
		for _, o := range ops {
			if in := o.Input.(op); in.verb == verbSell && !in.open {
				sales++
			}
		}
		n += max(0, sales-1)
	}
	return n
}

// labels returns the labels of all seats in the history.
func (h *history) labels() []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Collect(maps.Keys(h.seats))
}
