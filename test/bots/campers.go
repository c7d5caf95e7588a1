package bots

import (
	"context"
	"errors"
	"time"

	"ticketrush/client/shop"
)

// campers is an attack in which bots fill the room before the fans arrive and renew their passes indefinitely. The
// room's limit on a visitor's stay (a turn) is seconds here, instead of half an hour.
//
// The metric is the fans' share of admissions divided by their share of the queue. It is noisy on a shared machine;
// `make sim-room` measures it with a million visitors.
var campers = adversary{
	name: "campers", about: "fans let in, over their share of the line, when 200 who never leave came first",
	bound: atLeast(0.9), timed: true, options: "rate 100\n\t\tmax_active 200\n\t\tpass 8s",
	variantOptions: map[variant]string{filtered: "stay 8s"},
	run:            func(ctx context.Context, s *scenario) (float64, error) { return s.measureCampers(ctx) },
}

const (
	campersInside = 200
	campersRenew  = 2 * time.Second
)

var errNotFilled = errors.New("timed out waiting for the campers to be admitted")

func (s *scenario) measureCampers(ctx context.Context) (float64, error) {
	fans := s.size(2000, 800)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	farm := s.networksOf(campersInside / 10)
	filled := make(chan struct{}, campersInside)
	done := make(chan struct{})
	go func() {
		defer close(done)
		spread(ctx, campersInside, time.Second, func(i int) {
			v := s.visitor(farm[i%len(farm)], i)
			for n := 0; s.enter(ctx, v) == nil; n++ {
				if n == 0 {
					filled <- struct{}{}
				}
				for shop.Sleep(ctx, campersRenew) == nil {
					if _, err := v.Renew(ctx, s.room); err != nil {
						break
					}
				}
			}
		})
	}()
	late := time.After(time.Minute)
	for range campersInside {
		select {
		case <-filled:
		case <-late:
			return 0, errNotFilled
		}
	}
	ops := s.visitor(s.network(), 0)
	before, err := ops.Frontier(ctx, s.room)
	if err != nil {
		return 0, err
	}
	times, err := s.admissionTimes(ctx, cohort{fans: fans}, time.Duration(s.size(40, 25))*time.Second)
	after, later := ops.Frontier(ctx, s.room)
	cancel()
	<-done
	share := float64(fans) / float64(fans+campersInside)
	return float64(len(times)) / max(1, float64(after.Granted-before.Granted)) / share, errors.Join(err, later)
}
