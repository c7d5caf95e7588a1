package admission

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// Scan is one entry or exit.
type Scan struct {
	ID      uuid.UUID     `json:"id"` // the same for all retries
	Event   stock.EventID `json:"event"`
	Seat    stock.SeatID  `json:"seat"`
	Ticket  uuid.UUID     `json:"ticket"`
	Type    int16         `json:"type"`
	Gate    string        `json:"gate"`
	At      time.Time     `json:"at"` // to the microsecond
	APIKey  uuid.UUID     `json:"api_key"`
	Exit    bool          `json:"exit,omitempty"`
	Offline bool          `json:"offline,omitempty"`
	Undone  bool          `json:"undone,omitempty"`
}

// same reports whether s and o are one scan. The scans in a gate's log have no ID of their own, so offline scans are
// also identified by gate and time.
func (s *Scan) same(o *Scan) bool {
	return s.Ticket == o.Ticket &&
		(s.ID == o.ID || s.Offline && o.Offline && s.Gate == o.Gate && s.At.Equal(o.At) && s.Exit == o.Exit)
}

// History holds the scans of one seat, ordered by time and ID. It includes those that were undone.
type History []Scan

func (h History) index(s *Scan) int {
	return slices.IndexFunc(h, func(o Scan) bool { return o.same(s) })
}

// has reports whether merging s would leave h unchanged.
func (h History) has(s *Scan) bool {
	i := h.index(s)
	return i >= 0 && (h[i].Undone || !s.Undone)
}

// merge adds s to h, or applies its undo if h has the scan. Like append, it may modify h.
func (h History) merge(s Scan) History {
	if i := h.index(&s); i >= 0 {
		h[i].Undone = h[i].Undone || s.Undone
		return h
	}
	i, _ := slices.BinarySearchFunc(h, s, func(a, b Scan) int {
		return cmp.Or(a.At.Compare(b.At), bytes.Compare(a.ID[:], b.ID[:]))
	})
	return slices.Insert(h, i, s)
}

// last returns a copy of the latest scan that matches and was not undone, or nil.
func (h History) last(match func(*Scan) bool) *Scan {
	for _, s := range slices.Backward(h) {
		if !s.Undone && match(&s) {
			return &s
		}
	}
	return nil
}

// Last returns the latest scan that was not undone, or nil.
func (h History) Last() *Scan { return h.last(func(*Scan) bool { return true }) }

// LastEntry returns the latest entry that was not undone, or nil.
func (h History) LastEntry() *Scan { return h.last(func(s *Scan) bool { return !s.Exit }) }

// Inside returns the entry through which the seat is inside at t for a ticket of the given type, or nil.
func (h History) Inside(v Validity, typ int16, t time.Time) *Scan {
	if s := h.Last(); s != nil && !s.Exit && !s.At.Before(v.DayStart(typ, t)) {
		return s
	}
	return nil
}

// repeated returns the entry that h[i] repeats, or nil if h[i] is no double entry.
func (h History) repeated(v Validity, i int) *Scan {
	if h[i].Exit || h[i].Undone {
		return nil
	}
	return h[:i].Inside(v, h[i].Type, h[i].At)
}

// firstOfRun returns the entry that began the run of double entries to which s belongs. It returns nil for nil.
func (h History) firstOfRun(v Validity, s *Scan) *Scan {
	for s != nil {
		earlier := h.repeated(v, h.index(s))
		if earlier == nil {
			break
		}
		s = earlier
	}
	return s
}

// repeatOf returns the index of the double entry that repeats h[i], or -1.
func (h History) repeatOf(v Validity, i int) int {
	next := i + 1 + slices.IndexFunc(h[i+1:], func(s Scan) bool { return !s.Undone })
	if next == i || h[i].Undone || h.repeated(v, next) == nil {
		return -1
	}
	return next
}
