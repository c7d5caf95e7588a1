package rehearse

import (
	"container/heap"
	"context"
	"time"
)

// lane is a class of steps with its own queue. Lower lanes go first, and no lane may use more than half of the clients.
// So a backlog of polls does not count as the site's latency, and a stalled site does not stop the polls.
type lane int

const (
	laneSite  lane = iota // admitted visitors
	laneClaim             // claims, which the room keeps open for seconds
	laneQueue             // arrivals and polls
	lanes
)

// dueHeap orders visitors by due time.
type dueHeap []*visitor

func (h dueHeap) Len() int           { return len(h) }
func (h dueHeap) Less(i, j int) bool { return h[i].due < h[j].due }
func (h dueHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *dueHeap) Push(v any)        { *h = append(*h, v.(*visitor)) }

func (h *dueHeap) Pop() any {
	last := len(*h) - 1
	v := (*h)[last]
	(*h)[last], *h = nil, (*h)[:last]
	return v
}

// stall is the reason why an overdue step cannot start.
type stall int

const (
	stallNone stall = iota
	stallRate
	stallConnections
	stalls
)

// flight is a step in progress.
type flight struct {
	visitor *visitor
	client  *client
	lane    lane
}

// scheduler starts the visitors' steps when they are due. Only one goroutine uses it.
type scheduler struct {
	*rehearsal
	queues    [lanes]dueHeap
	busy      [lanes]int
	idle      []*client // a stack, so that a small crowd opens few connections
	finished  chan flight
	remaining int // visitors who have not finished
	stalled   [stalls]time.Duration
}

func newScheduler(r *rehearsal) *scheduler {
	s := &scheduler{rehearsal: r, finished: make(chan flight, r.Connections), remaining: r.Visitors}
	for range r.Connections {
		s.idle = append(s.idle, r.newClient())
	}
	s.queues[laneQueue] = make(dueHeap, r.Visitors) // sorted, and therefore a heap
	for i := range r.Visitors {
		s.queues[laneQueue][i] = &visitor{due: time.Duration(float64(r.Arrive) * float64(i) / float64(r.Visitors))}
	}
	s.queues[laneSite] = dueHeap{{state: observing}}
	return s
}

// run returns when all visitors have finished or ctx is done, and no step is in flight.
func (s *scheduler) run(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	timer := time.NewTimer(0)
	defer timer.Stop()
	for s.remaining > 0 && ctx.Err() == nil {
		began := time.Now()
		pause, reason := s.startDueSteps(ctx)
		timer.Reset(pause)
		select {
		case f := <-s.finished:
			s.finishStep(f)
		case <-timer.C:
		case <-ctx.Done():
		}
		s.stalled[reason] += time.Since(began)
	}
	cancel()
	for len(s.idle) < s.Connections {
		s.finishStep(<-s.finished)
	}
	for _, c := range s.idle {
		c.transport.CloseIdleConnections()
	}
	for _, queue := range s.queues {
		for _, v := range queue {
			v.recordStop(s.rehearsal)
		}
	}
}

// startDueSteps starts all steps that are due and within the limits. It returns the time until the next one can start,
// unless a step finishes first.
func (s *scheduler) startDueSteps(ctx context.Context) (pause time.Duration, reason stall) {
	pause = time.Second
	for l := range lanes {
		for len(s.queues[l]) > 0 {
			if early := s.queues[l][0].due - s.recorder.now(); early > 0 {
				pause = min(pause, early)
				break
			}
			if len(s.idle) == 0 || s.busy[l] >= s.Connections/2 {
				reason = stallConnections
				break
			}
			if delay := s.limiter.delay(time.Now()); delay > 0 {
				return delay, stallRate
			}
			s.startStep(ctx, l)
		}
	}
	return pause, reason
}

func (s *scheduler) startStep(ctx context.Context, l lane) {
	last := len(s.idle) - 1
	f := flight{heap.Pop(&s.queues[l]).(*visitor), s.idle[last], l}
	s.idle = s.idle[:last]
	s.busy[l]++
	s.limiter.reserve(time.Now())
	f.client.prepaid = true
	go func() {
		f.visitor.step(ctx, f.client)
		s.finished <- f
	}()
}

func (s *scheduler) finishStep(f flight) {
	s.busy[f.lane]--
	s.idle = append(s.idle, f.client)
	if f.visitor.state == finished {
		s.remaining--
		return
	}
	heap.Push(&s.queues[f.visitor.lane()], f.visitor)
}
