package stock

const (
	wheelSlots = 8192 // one per second; later deadlines wrap around
	pageSlots  = 128
	wheelPages = wheelSlots / pageSlots
)

// wheel is a timing wheel for hold expiry, with one slot per second. Slots are grouped in pages that are allocated only
// while they have entries. The wheel only schedules cleanup; a hold's deadline determines whether it has expired.
type wheel struct {
	pages  [wheelPages]*wheelPage
	spare  *wheelPage
	cursor int64 // first Unix second not yet processed
	count  int
}

type wheelPage struct {
	head [pageSlots]uint32
	n    int32
}

// Values of hold.list, which names the linked list that tracks a hold: none, the expiry timing wheel, overdue holds,
// pinned holds, or legs (parts of multi-segment holds).
const (
	listNone uint8 = iota
	listWheel
	listOverdue
	listPins
	listLegs
)

// fireAt rounds a deadline in Unix milliseconds up to Unix seconds.
func fireAt(deadline int64) int64 { return (deadline + 999) / 1000 }

func slotOf(second int64) (page, slot int) {
	at := int(uint64(second) % wheelSlots)
	return at / pageSlots, at % pageSlots
}

// listHead returns a pointer to the head of the list selected by h.list.
func (s *Segment) listHead(h *hold) *uint32 {
	switch h.list {
	case listWheel:
		page, slot := slotOf(h.timerSecond)
		return &s.timers.pages[page].head[slot]
	case listOverdue:
		return &s.overdue
	case listLegs:
		return &s.legs
	default:
		return &s.pins
	}
}

// link appends h to the list selected by h.list. Lists are circular and doubly linked by slab slot; a head of 0 means
// empty.
func (s *Segment) link(slot uint32, h *hold) {
	head := s.listHead(h)
	if *head == 0 {
		h.next, h.prev = slot, slot
		*head = slot
		return
	}
	first := s.at(*head)
	last := s.at(first.prev)
	h.next, h.prev = *head, first.prev
	first.prev, last.next = slot, slot
}

// unlink removes h from its list, if any.
func (s *Segment) unlink(slot uint32, h *hold) {
	if h.list == listNone {
		return
	}
	head := s.listHead(h)
	if h.next == slot {
		*head = 0
	} else {
		s.at(h.prev).next, s.at(h.next).prev = h.next, h.prev
		if *head == slot {
			*head = h.next
		}
	}
	if h.list == listWheel {
		s.timers.drop(h.timerSecond)
	}
	h.list, h.next, h.prev = listNone, 0, 0
}

func (w *wheel) drop(second int64) {
	w.count--
	at, _ := slotOf(second)
	if p := w.pages[at]; p.n > 1 {
		p.n--
	} else {
		p.n = 0
		w.pages[at], w.spare = nil, p
	}
}

// setTimer removes h from its current list and schedules its expiry for deadline.
func (s *Segment) setTimer(slot uint32, h *hold, deadline int64) {
	s.unlink(slot, h)
	if s.timers == nil {
		s.timers = new(wheel)
	}
	w := s.timers
	h.timerSecond, h.list = fireAt(deadline), listWheel
	if w.count == 0 || h.timerSecond < w.cursor {
		w.cursor = h.timerSecond
	}
	at, _ := slotOf(h.timerSecond)
	if w.pages[at] == nil {
		if w.spare == nil {
			w.spare = new(wheelPage)
		}
		w.pages[at], w.spare = w.spare, nil
	}
	w.pages[at].n++
	w.count++
	s.link(slot, h)
}

// advanceWheel moves up to budget holds whose timers have fired to the overdue list.
func (s *Segment) advanceWheel(now int64, budget int) {
	w := s.timers
	if w == nil {
		return
	}
	second := now / 1000
	w.cursor = max(w.cursor, second-wheelSlots)
	for w.count > 0 && w.cursor <= second {
		page, slot := slotOf(w.cursor)
		p := w.pages[page]
		if p == nil {
			w.cursor += int64(pageSlots - slot)
			continue
		}
		if !s.collectSlot(p.head[slot], second, &budget) {
			return
		}
		w.cursor++
	}
}

// collectSlot moves the fired timers of one wheel slot to the overdue list, skipping those of later revolutions. It
// returns false if the budget ran out first.
func (s *Segment) collectSlot(at uint32, second int64, budget *int) bool {
	if at == 0 {
		return true
	}
	for last := s.at(at).prev; ; {
		h := s.at(at)
		next := h.next
		if h.timerSecond <= second {
			if *budget == 0 {
				return false
			}
			*budget--
			s.unlink(at, h)
			h.list = listOverdue
			s.link(at, h)
		}
		if at == last {
			return true
		}
		at = next
	}
}

// nextDeadline returns the deadline of the next hold in the overdue list or the wheel, and false if both are empty.
func (s *Segment) nextDeadline() (int64, bool) {
	if s.overdue != 0 {
		return s.at(s.overdue).deadline, true
	}
	if s.timers == nil || s.timers.count == 0 {
		return 0, false
	}
	w := s.timers
	for second := w.cursor; second < w.cursor+wheelSlots; {
		page, slot := slotOf(second)
		p := w.pages[page]
		if p == nil {
			second += int64(pageSlots - slot)
			continue
		}
		if p.head[slot] != 0 {
			return s.at(p.head[slot]).deadline, true
		}
		second++
	}
	return 0, false
}
