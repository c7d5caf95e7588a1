package bots

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"ticketrush/client/shop"
)

// cohort describes fans and bots that join the queue interleaved.
type cohort struct {
	fans, bots int
	// homes lists the networks that the fans connect from. Default: one per fan.
	homes []network
	farm  []network
	// fanAccount and botAccount return the account token of the i-th fan or bot. Optional.
	fanAccount, botAccount func(i int) string
	// ghosts, if set, makes the bots load the waiting page without joining the queue.
	ghosts bool
}

// place is a visitor's client together with its queue position.
type place struct {
	*shop.Client
	tid, token string
	rank       uint64
	settled    bool
}

// joinedCohort holds the places of a cohort.
type joinedCohort struct{ fans, bots []place }

// fanRanks returns the fans' ranks in ascending order.
func (l joinedCohort) fanRanks() (ranks []uint64) {
	for _, fan := range l.fans {
		ranks = append(ranks, fan.rank)
	}
	slices.Sort(ranks)
	return ranks
}

// joinConcurrency is the number of concurrent join requests.
const joinConcurrency = 16

// joinAll pauses the room and has the cohort join in order, so that the result does not depend on the machine's speed.
func (s *scenario) joinAll(ctx context.Context, c cohort) (joinedCohort, error) {
	l := joinedCohort{fans: make([]place, c.fans), bots: make([]place, c.bots)}
	if err := s.operate(ctx, "pause"); err != nil {
		return l, err
	}
	for edge := range s.edges { // an edge that still sees an empty, open room would bypass the filter
		if err := s.awaitPause(ctx, edge); err != nil {
			return l, err
		}
	}
	all := c.fans + c.bots
	var workers errgroup.Group
	workers.SetLimit(joinConcurrency)
	for i := range all {
		workers.Go(func() (err error) {
			fan := i * c.fans / all
			if (i+1)*c.fans/all > fan {
				l.fans[fan], err = s.join(ctx, s.fan(&c, fan))
				return err
			}
			bot := i - fan
			v := s.visitorWithAccount(c.farm[bot*len(c.farm)/c.bots], bot, accountOf(c.botAccount, bot))
			if c.ghosts {
				_, _ = v.Open(ctx, "/"+s.room+"/") // the waiting page
				return nil
			}
			l.bots[bot], err = s.join(ctx, v)
			return err
		})
	}
	err := workers.Wait()
	return l, err
}

func (s *scenario) join(ctx context.Context, v *shop.Client) (place, error) {
	var at struct {
		shop.Standing
		Place string `json:"place"`
	}
	_, _, err := v.Do(ctx, shop.Call{Method: http.MethodPost, Path: "/.wr/v1/" + s.room + "/join", Body: struct{}{},
		Into: &at})
	return place{Client: v, tid: at.Tid, token: at.Place, rank: rankOf(at.Standing), settled: at.Settled}, err
}

// awaitPause polls an edge until it reports that the room is paused.
func (s *scenario) awaitPause(ctx context.Context, edge int) error {
	for v := s.visitor(s.network(), edge); ; {
		f, err := v.Frontier(ctx, s.room)
		if err != nil || f.State == "paused" {
			return err
		}
		if err := shop.Sleep(ctx, time.Second/4); err != nil {
			return err
		}
	}
}

// resume unpauses the room and calls the fan or bot callback concurrently for each place, until all fans finish or the
// timeout expires. If the bot callback is nil, the bots never claim a pass.
func (s *scenario) resume(
	ctx context.Context, l joinedCohort, timeout time.Duration, fan, bot func(context.Context, place),
) error {
	if err := s.operate(ctx, "resume"); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var fansGone, botsGone sync.WaitGroup
	if bot != nil {
		for _, p := range l.bots {
			botsGone.Go(func() { bot(ctx, p) })
		}
	}
	for _, p := range l.fans {
		fansGone.Go(func() { fan(ctx, p) })
	}
	fansGone.Wait()
	cancel()
	botsGone.Wait()
	return nil
}

// admissionTimes queues a cohort whose fans leave as soon as they are admitted. It returns their sorted admission
// times, measured from when the room is unpaused.
func (s *scenario) admissionTimes(
	ctx context.Context, c cohort, timeout time.Duration,
) (times []time.Duration, err error) {
	l, err := s.joinAll(ctx, c)
	if err != nil {
		return nil, err
	}
	var lock sync.Mutex // guards times
	began := sync.OnceValue(time.Now)
	err = s.resume(ctx, l, timeout, func(ctx context.Context, fan place) {
		start := began()
		if s.enter(ctx, fan.Client) != nil {
			return
		}
		lock.Lock()
		times = append(times, time.Since(start))
		lock.Unlock()
		_ = fan.Leave(ctx, s.room)
	}, nil)
	slices.Sort(times)
	return times, err
}

// fan returns a client for the i-th fan.
func (s *scenario) fan(c *cohort, i int) *shop.Client {
	home := s.network
	if len(c.homes) > 0 {
		home = func() network { return c.homes[i%len(c.homes)] }
	}
	return s.visitorWithAccount(home(), i, accountOf(c.fanAccount, i))
}

func accountOf(account func(int) string, i int) string {
	if account == nil {
		return ""
	}
	return account(i)
}

// enter queues until the visitor is admitted.
func (s *scenario) enter(ctx context.Context, v *shop.Client) error {
	return v.Enter(ctx, s.room, func(d time.Duration) error { return shop.Sleep(ctx, d) })
}

// rankOf returns the rank in a response, or 0 if it has none.
func rankOf(at shop.Standing) uint64 {
	rank, _ := strconv.ParseUint(at.Rank, 10, 64)
	return rank
}

// rankOfPass returns the rank in a pass without verifying it, or 0 if the pass is malformed.
func rankOfPass(text string) uint64 {
	const rankOffset = 28
	raw, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(raw) < rankOffset+8 {
		return 0
	}
	return binary.BigEndian.Uint64(raw[rankOffset:])
}
