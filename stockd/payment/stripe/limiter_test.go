package stripe

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"ticketrush/stockd/order"
)

// crowd is calls of the workers that all come at once and take 100 ms each, by the bubble's clock.
func crowd(t *testing.T, p *pace, calls int) (mostAtOnce int) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	now, done := make(chan int, calls*2), make(chan error, calls)
	for range calls {
		go func() {
			err := p.enter(ctx)
			if err == nil {
				now <- 1
				<-time.After(100 * time.Millisecond)
				now <- -1
				p.leave()
			}
			done <- err
		}()
	}
	for range calls {
		if err := <-done; err != nil {
			t.Error(err)
		}
	}
	close(now)
	at := 0
	for n := range now {
		at += n
		mostAtOnce = max(mostAtOnce, at)
	}
	return mostAtOnce
}

// Many calls at once begin with a few, and become more while Stripe takes them.
func TestPaceGrows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &pace{first: 200 * time.Millisecond, most: paceFirst}
		if n := crowd(t, p, paceFirst*3); n < paceFirst || n > paceFirst+2 {
			t.Errorf("%d calls are under way at once", n)
		}
		if crowd(t, p, 10_000); p.most != paceMost {
			t.Errorf("in the end %d may be under way", p.most)
		}
	})
}

// After a 429 fewer are under way, none begins during the pause, and pauses become longer while more 429s come.
func TestPaceSlowsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &pace{first: time.Second, most: 8}
		for i, most := range []int{4, 2, 1, 1} {
			p.slow(0)
			p.slow(0) // of the same moment
			least := time.Second << i
			if pause := time.Until(p.until); p.most != most || pause < least || pause >= 2*least {
				t.Errorf("after pause %d, of %v, %d may be under way, want %d", i+1, pause, p.most, most)
			}
			<-time.After(2 * least)
		}
		p.slow(time.Minute)
		begun := time.Now()
		if crowd(t, p, 3); time.Since(begun) < time.Minute {
			t.Errorf("Stripe is left alone for %v", time.Since(begun))
		}
	})
}

// A call whose turn does not come has to come again; it leaves half of its time to those that begin, and no place
// behind.
func TestPaceLetsGo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &pace{first: time.Second, most: 1}
		if err := p.enter(t.Context()); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		begun := time.Now()
		if err := p.enter(ctx); !errors.Is(err, order.ErrLimited) || time.Since(begun) != 5*time.Second {
			t.Errorf("after %v: %v", time.Since(begun), err)
		}
		if err := p.enter(t.Context()); !errors.Is(err, order.ErrLimited) {
			t.Errorf("a call that nothing bounds: %v", err)
		}
		p.leave()
		if err := p.enter(t.Context()); err != nil || len(p.line) != 0 {
			t.Errorf("%v, and %d wait", err, len(p.line))
		}
	})
}
