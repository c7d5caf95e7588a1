package shed

// queue is a FIFO of the waiting requests of one priority class. Abandoned requests are removed lazily, by the methods
// first and compact.
type queue struct {
	list    []*Ticket
	waiting int // entries of list that are still waiting
}

func (q *queue) len() int { return q.waiting }

func (q *queue) push(t *Ticket) {
	q.list = append(q.list, t)
	q.waiting++
}

// first returns the oldest waiting request, or nil if there is none.
func (q *queue) first() *Ticket {
	for len(q.list) > 0 && !q.list[0].waiting {
		q.list[0] = nil
		q.list = q.list[1:]
	}
	if len(q.list) == 0 {
		q.list = nil
		return nil
	}
	return q.list[0]
}

// pop removes and returns the oldest waiting request. It leaves decrementing q.waiting to Gate.decide.
func (q *queue) pop() *Ticket {
	t := q.first()
	q.list[0] = nil
	q.list = q.list[1:]
	return t
}

// compact removes abandoned requests once they make up about half of the list.
func (q *queue) compact() {
	if len(q.list) < 2*q.waiting+16 {
		return
	}
	kept := make([]*Ticket, 0, q.waiting)
	for _, t := range q.list {
		if t.waiting {
			kept = append(kept, t)
		}
	}
	q.list = kept
}
