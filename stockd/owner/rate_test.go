package owner

import (
	"testing"
	"time"

	"ticketrush/stockd/stock"
)

func TestRateTracker(t *testing.T) {
	t.Parallel()
	const rate, stay = 10, time.Minute
	for _, c := range []struct {
		name   string
		perSec []int // operations in each second, from time 0
		want   map[time.Duration]bool
	}{
		{"idle", make([]int, 5), map[time.Duration]bool{5 * time.Second: false}},
		{"below the rate", []int{9, 9, 9}, map[time.Duration]bool{3 * time.Second: false}},
		{"burst begins", []int{0, 0, 10}, map[time.Duration]bool{time.Second: false, 3 * time.Second: true,
			20 * time.Second: true}},
		{"burst ends", []int{10, 0}, map[time.Duration]bool{2 * time.Second: true, 32 * time.Second: false}},
		{"sustained load", steadyRate(90, 10), map[time.Duration]bool{59 * time.Second: true, 60 * time.Second: false,
			90 * time.Second: false}},
		{"second burst",
			append(append(steadyRate(70, 10), make([]int, 40)...), steadyRate(3, 10)...), map[time.Duration]bool{
				69 * time.Second: false, 109 * time.Second: false, 113 * time.Second: true,
			}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var h rateTracker
			for at := range 120 {
				now := time.Duration(at) * time.Second
				if want, ok := c.want[now]; ok && h.exempt(now, rate, stay) != want {
					t.Errorf("exempt at %v = %v, want the opposite: %+v", now, !want, h)
				}
				if at < len(c.perSec) {
					for i := range c.perSec[at] {
						h.record(now+time.Duration(i)*time.Millisecond, rate)
					}
				}
			}
		})
	}
}

func steadyRate(n, perSec int) []int {
	list := make([]int, n)
	for i := range list {
		list[i] = perSec
	}
	return list
}

// A node that joins during a burst gets quiet partitions first, and hot ones only after HotStay.
func TestHotPartitionDelaysRebalancing(t *testing.T) {
	t.Parallel()
	w := newWorld(1, 0)
	w.cfg.HotRate, w.cfg.HotStay = 20, 10*time.Second
	first := w.boot("n0")
	w.broadcastView()
	w.deliver(first, Segments{w.ledger.segments})
	w.run(3 * time.Second)
	check(t, w.checkQuiescent())

	runLoad := func(until time.Duration) {
		for w.now < until {
			for no := range stock.SegmentNo(6) {
				w.submit(w.owner(no+1), w.newHold(no+1, 1))
			}
			w.run(w.now + 20*time.Millisecond)
		}
	}
	runLoad(6 * time.Second)
	second := w.boot("n1")
	w.broadcastView()
	w.deliver(second, Segments{w.ledger.segments})
	runLoad(9 * time.Second)
	if s := first.core.Status(); s.Hot != 6 || s.Segments != 6 {
		t.Fatalf("under load the first node has %d segments, %d hot, want 6 and 6", s.Segments, s.Hot)
	}
	if s := second.core.Status(); s.Serving < 1000 {
		t.Errorf("the second node did not take the quiet partitions: %+v", s)
	}
	runLoad(20 * time.Second)
	if s := second.core.Status(); s.Segments == 0 {
		t.Errorf("no partition moved after HotStay: %+v", s)
	}
}
