package chaos

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	"ticketrush/room"
)

// stayLog records when each visitor of a room was admitted, to check that the room never exceeds its slots. Times are
// Unix milliseconds of the owner's clock. It contains only acknowledged admissions, so it gives a lower bound on the
// slots in use.
type stayLog struct {
	slots int
	grace int64 // ms that a slot stays taken after its pass expires

	mu       sync.Mutex // guards the fields below
	all      map[room.Tid]*stay
	past     []stay // earlier stays of readmitted visitors
	renewals int
	frontier [2]uint64 // highest value that any edge received, by group
	edition  uint16
	fence    uint64 // fencing token of the newest owner seen
	owners   int
}

// stay is one admission of a visitor.
type stay struct {
	admitted, until int64
	renewal         uint16
	left            bool // a leave was requested, so the slot may be reused
}

func newStayLog(slots int, grace int64) *stayLog {
	return &stayLog{slots: slots, grace: grace, all: map[room.Tid]*stay{}}
}

// recordAdmission records a granted claim. It returns an error if the visitor gets a new session while the previous one
// is valid.
func (s *stayLog) recordAdmission(tid room.Tid, in room.Session) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	was := s.all[tid]
	if was == nil {
		s.all[tid] = &stay{in.Admitted, in.Expires, in.Renewal, false}
		return nil
	}
	if was.admitted != in.Admitted && in.Admitted < was.until && !was.left {
		return fmt.Errorf("%v was admitted at %d until %d, and again at %d: two passes", tid,
			was.admitted, was.until, in.Admitted)
	}
	if was.admitted != in.Admitted {
		s.past = append(s.past, *was)
		*was = stay{in.Admitted, in.Expires, in.Renewal, false}
		return nil
	}
	was.until = max(was.until, in.Expires)
	return nil
}

// renewed records a renewal. It returns an error if the renewal belongs to another session or moves the session
// backwards.
func (s *stayLog) renewed(tid room.Tid, in room.Session) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	was := s.all[tid]
	s.renewals++
	if in.Admitted != was.admitted || in.Renewal < was.renewal || in.Expires < was.until {
		return fmt.Errorf("%v was admitted at %d until %d with renewal %d, but is renewed as %+v", tid, was.admitted,
			was.until, was.renewal, in)
	}
	was.until, was.renewal = in.Expires, in.Renewal
	return nil
}

// recordLeave records that a visitor is about to leave. The owner may reuse the slot once all edges have been notified.
func (s *stayLog) recordLeave(tid room.Tid, at int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	was := s.all[tid]
	was.left, was.until = true, min(was.until, at)
}

// checkUnknown is called when the owner does not recognise a visitor. It returns an error if the visitor's pass is
// still valid at the given time.
func (s *stayLog) checkUnknown(tid room.Tid, at int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if was := s.all[tid]; was != nil && !was.left && at < was.until {
		return fmt.Errorf("%v was admitted at %d until %d, but the room's owner does not know the visitor at %d", tid,
			was.admitted, was.until, at)
	}
	return nil
}

// current returns the newest edition, frontier and owner's fencing token that any edge has received. Call it before an
// edge syncs with the owner, and pass the edition and frontier to checkSync, which verifies that the response is not
// older.
func (s *stayLog) current() (edition uint16, frontier [2]uint64, fence uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.edition, s.frontier, s.fence
}

func (s *stayLog) checkSync(edition uint16, before [2]uint64, a *room.Answer) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if a.Fence > s.fence {
		s.fence = a.Fence
		s.owners++
	}
	if a.Edition != edition && edition != 0 {
		return fmt.Errorf("edition %d unexpectedly replaced edition %d", a.Edition, edition)
	}
	s.edition = a.Edition
	for g := range before {
		if a.Frontier[g] < before[g] {
			return fmt.Errorf("the frontier %d went back from %d to %d under fence %d", g, before[g], a.Frontier[g], a.Fence)
		}
		s.frontier[g] = max(s.frontier[g], a.Frontier[g])
	}
	return nil
}

// peak returns the highest number of simultaneously admitted visitors, and when it occurred. A visitor counts until the
// leave request, or else until the pass and its grace period have expired.
func (s *stayLog) peak() (highest int, at int64) {
	type change struct {
		at int64
		by int
	}
	s.mu.Lock()
	changes := make([]change, 0, 2*(len(s.all)+len(s.past)))
	count := func(in *stay) {
		end := in.until
		if !in.left {
			end += s.grace
		}
		if end > in.admitted {
			changes = append(changes, change{in.admitted, 1}, change{end, -1})
		}
	}
	for _, in := range s.all {
		count(in)
	}
	for i := range s.past {
		count(&s.past[i])
	}
	s.mu.Unlock()
	// Sort departures first, because a freed slot may be reused in the same millisecond.
	slices.SortFunc(changes, func(a, b change) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.by, b.by)) })
	now := 0
	for _, c := range changes {
		if now += c.by; now > highest {
			highest, at = now, c.at
		}
	}
	return highest, at
}

// check returns an error if the admitted visitors ever exceeded the slots.
func (s *stayLog) check() error {
	if peak, at := s.peak(); peak > s.slots {
		return fmt.Errorf("%d people were admitted simultaneously at %d, but there are %d slots", peak, at, s.slots)
	}
	return nil
}
