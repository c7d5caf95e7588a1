package batch

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestTurnsDelayOnlySmallBatchesBriefly(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		turns := NewTurns()
		waited := func(requests int) time.Duration {
			begin := time.Now()
			turns.Take(requests)
			return time.Since(begin)
		}
		for range turnsAtOnce {
			if d := waited(1); d != 0 {
				t.Errorf("a call waited %v for a free turn", d)
			}
		}
		if d := waited(largeBatch); d != 0 {
			t.Errorf("a large batch waited %v", d)
		}
		if d := waited(1); d != turnWaitMax {
			t.Errorf("a small batch waited %v behind calls that hang, want %v", d, turnWaitMax)
		}
	})
}

func TestBatchGrowsWhileItWaitsForItsTurn(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		turns := NewTurns()
		var release func()
		for range turnsAtOnce {
			release = turns.Take(1)
		}
		var sizes []int
		b := New(10, turns, func(_ context.Context, all []int) ([]int, error) {
			sizes = append(sizes, len(all))
			return all, nil
		})
		for i := range 3 {
			go b.Do(t.Context(), i) //nolint:errcheck // the sizes show the result
			synctest.Wait()
		}
		begin := time.Now()
		release()
		b.Wait()
		if !slices.Equal(sizes, []int{3}) || time.Since(begin) != 0 {
			t.Errorf("calls of %v requests ran %v after the release, want one of 3 at once", sizes, time.Since(begin))
		}
	})
}
