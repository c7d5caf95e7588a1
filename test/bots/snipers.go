package bots

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"ticketrush/client/shop"
)

// Snipers are bots that compete for returned tickets. They arrive last and retry 20 times a second at every edge, while
// the earlier fans obey the retry delay in the responses. The scenario then releases as many holds as there are fans,
// one at a time. In the pair scenario, snipers request adjacent seats while single seats remain free.
//
// The metric is the number of released holds that the snipers get. The simulator checks the waitlist's order with
// thousands of visitors.
var (
	snipers = adversary{
		name: "snipers", about: "returned tickets that go to programs which retry all the time, past earlier fans",
		bound: atMost(0), capacity: releasedHolds, options: "rate 100", needsBaseline: true, large: true,
		run: func(ctx context.Context, s *scenario) (float64, error) {
			return s.snipe(ctx, oneTicket, func(int) shop.HoldRequest { return oneTicket })
		},
	}
	pairSnipers = adversary{
		name: "snipers-pairs", about: "returned pairs that go to such programs while single seats are free",
		bound: atMost(0), rows: pairsAndSingles(), options: "rate 100", needsBaseline: true,
		run: func(ctx context.Context, s *scenario) (float64, error) {
			return s.snipe(ctx, shop.HoldRequest{Best: &shop.BestAvailable{Quantity: 2}}, func(row int) shop.HoldRequest {
				prefix := section + "-" + strconv.Itoa(row+1) + "-"
				return shop.HoldRequest{Items: []shop.HoldItem{{Seat: prefix + "1"}, {Seat: prefix + "2"}}}
			})
		},
	}
)

const (
	releasedHolds = 10 // also the number of fans
	sniperCount   = 3
	fanRetry      = 5 * time.Second // if the response has no retry delay
)

// pairsAndSingles returns the row lengths of the seating chart in which bots compete for adjacent seats: one row of two
// seats for each hold that the scenario releases, and two rows of one seat.
func pairsAndSingles() []int { return append(slices.Repeat([]int{2}, releasedHolds), 1, 1) }

// snipe takes tickets off sale with the hold requests that the held callback returns. It then releases those holds one
// by one, while fans and snipers keep sending the request in the want parameter. It returns the number of holds that
// the snipers got.
func (s *scenario) snipe(ctx context.Context, want shop.HoldRequest, held func(i int) shop.HoldRequest) (float64,
	error) {
	ctx, cancel := context.WithTimeout(ctx, scenarioTimeout)
	defer cancel()
	fans, err := s.admitVisitors(ctx, releasedHolds)
	if err != nil {
		return 0, err
	}
	robots, err := s.admitVisitors(ctx, sniperCount)
	if err != nil {
		return 0, err
	}
	// Hold the tickets only now, because the room admits no visitors while none are free.
	seller := shop.New(shop.Options{URL: s.edges[0], Key: s.demo.Ready().APIKey})
	var holds []shop.Hold
	for i := range releasedHolds {
		h, err := seller.Hold(ctx, s.room, held(i))
		if err != nil {
			return 0, fmt.Errorf("hold all tickets: %w", err)
		}
		holds = append(holds, h)
	}
	var all, rejected sync.WaitGroup
	var toFans, toSnipers atomic.Int64
	gone := func() bool { return toFans.Load()+toSnipers.Load() >= releasedHolds }
	for _, v := range fans {
		rejected.Add(1)
		all.Go(func() {
			tried := sync.OnceFunc(rejected.Done)
			defer tried()
			for !gone() {
				_, err := v.Hold(ctx, s.room, want)
				if err == nil {
					toFans.Add(1)
					return
				}
				tried()
				if shop.Sleep(ctx, retryDelay(err)) != nil {
					return
				}
			}
		})
	}
	rejected.Wait()
	if err := shop.Sleep(ctx, 2*time.Second); err != nil { // until all nodes know of the waitlist
		return 0, err
	}
	for _, v := range robots {
		all.Go(func() {
			for !gone() && shop.Sleep(ctx, time.Second/20) == nil {
				if _, err := v.Hold(ctx, s.room, want); err == nil {
					toSnipers.Add(1)
				}
			}
		})
	}
	for _, h := range holds {
		err = errors.Join(err, seller.Release(ctx, h), shop.Sleep(ctx, time.Second/2))
	}
	all.Wait()
	if err == nil && !gone() {
		err = fmt.Errorf("of %d released holds fans got %d and snipers %d", releasedHolds, toFans.Load(), toSnipers.Load())
	}
	return float64(toSnipers.Load()), err
}

// retryDelay returns how long a fan waits before retrying a rejected hold.
func retryDelay(err error) time.Duration {
	if p, ok := errors.AsType[*shop.Problem](err); ok && p.NextAskS > 0 {
		return time.Duration(p.NextAskS) * time.Second
	}
	return fanRetry
}

// admitVisitors returns n new visitors that have been admitted to the room.
func (s *scenario) admitVisitors(ctx context.Context, n int) ([]*shop.Client, error) {
	list, errs := make([]*shop.Client, n), make([]error, n)
	var all sync.WaitGroup
	for i := range n {
		list[i] = s.visitor(s.network(), i)
		all.Go(func() { errs[i] = s.enter(ctx, list[i]) })
	}
	all.Wait()
	return list, errors.Join(errs...)
}
