package stripe

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"ticketrush/stockd/order"
)

// How many calls of the workers are under way at once: at first, and at most.
const (
	paceFirst = 8
	paceMost  = 64
	// paceDoubled is how often the pause after a 429 is doubled while more of them come.
	paceDoubled = 5
	// paceWait is how long a call waits for its turn when nothing else bounds it, and paceLeft how long Stripe is left
	// alone at most, whatever it wants: authorisations end some day.
	paceWait = 5 * time.Second
	paceLeft = 10 * time.Minute
)

// pace keeps the calls of the workers, for which no buyer waits, within what Stripe takes: captures, voids, refunds and
// questions. Those that wait go first come, first served. While some wait, each round that Stripe has taken lets one
// more be under way at once. A 429, also one that a buyer met, halves the number, and none begins during the pause
// after it.
type pace struct {
	first time.Duration // the shortest pause

	mu     sync.Mutex // guards what follows
	most   int        // calls at once
	busy   int        // calls under way
	taken  int        // calls that ended since most was changed
	row    int        // pauses without a call between them that went well
	until  time.Time  // no call begins before
	waking bool       // somebody looks again at until
	line   []chan struct{}
}

// enter waits for a turn, for half of the time that ctx leaves; the other half is for the call. The caller has to
// leave.
func (p *pace) enter(ctx context.Context) error {
	most := paceWait
	if end, ok := ctx.Deadline(); ok {
		most = time.Until(end) / 2
	}
	wait, cancel := context.WithTimeout(ctx, most)
	defer cancel()
	turn := make(chan struct{})
	p.mu.Lock()
	p.line = append(p.line, turn)
	p.admit()
	p.mu.Unlock()
	select {
	case <-turn:
		return nil
	case <-wait.Done():
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.Index(p.line, turn)
	if i < 0 {
		return nil // its turn came at the last moment
	}
	p.line = slices.Delete(p.line, i, i+1)
	return fmt.Errorf("%w: other calls are before this one", order.ErrLimited)
}

// admit lets begin what may; p.mu is held.
func (p *pace) admit() {
	if left := time.Until(p.until); left > 0 {
		if !p.waking {
			p.waking = true
			time.AfterFunc(left, p.wake)
		}
		return
	}
	for len(p.line) > 0 && p.busy < p.most {
		close(p.line[0])
		p.line = p.line[1:]
		p.busy++
	}
}

func (p *pace) wake() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waking = false
	p.admit()
}

// leave ends a call.
func (p *pace) leave() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.busy--
	if time.Now().After(p.until) {
		p.row = 0
		p.taken++
		if p.taken >= p.most && len(p.line) > 0 {
			p.most, p.taken = min(p.most+1, paceMost), 0
		}
	}
	p.admit()
}

// slow is a 429; wants is how long Stripe wants to be left alone, if it says so. Those of one pause count once.
func (p *pace) slow(wants time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	if now.After(p.until) {
		p.most, p.taken = max(1, p.most/2), 0
		pause := p.first << min(p.row, paceDoubled)
		p.row++
		p.until = now.Add(pause + rand.N(pause))
	}
	if end := now.Add(min(wants, paceLeft)); end.After(p.until) {
		p.until = end
	}
}
