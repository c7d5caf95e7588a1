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

// company is a mixed group that joins together: fans and the bots of a farm.
type company struct {
	fans, bots int
	// homes has the fans' networks. Default: one for each fan.
	homes []network
	farm  []network
	// fanAccount and botAccount return the account of the i-th. Default: none.
	fanAccount, botAccount func(i int) string
	// ghosts means that the bots only open the page and do not come back for their place.
	ghosts bool
}

// place is a browser with the result of its join.
type place struct {
	*shop.Client
	tid, token string
	rank       uint64
	settled    bool
}

// lineup is a company that has joined.
type lineup struct{ fans, bots []place }

// fanRanks returns the fans' ranks in ascending order.
func (l lineup) fanRanks() (ranks []uint64) {
	for _, fan := range l.fans {
		ranks = append(ranks, fan.rank)
	}
	slices.Sort(ranks)
	return ranks
}

// joinAtOnce is how many join at the same time.
const joinAtOnce = 16

// lineUp pauses the room and makes all join in order, so that a slow machine makes no difference.
func (s *scene) lineUp(ctx context.Context, c company) (lineup, error) {
	l := lineup{fans: make([]place, c.fans), bots: make([]place, c.bots)}
	if err := s.ops(ctx, "pause"); err != nil {
		return l, err
	}
	for edge := range s.edges { // an edge that still sees an empty, open room would give places without the filter
		if err := s.awaitPause(ctx, edge); err != nil {
			return l, err
		}
	}
	all := c.fans + c.bots
	var workers errgroup.Group
	workers.SetLimit(joinAtOnce)
	for i := range all {
		workers.Go(func() (err error) {
			fan := i * c.fans / all
			if (i+1)*c.fans/all > fan {
				l.fans[fan], err = s.join(ctx, s.fan(&c, fan))
				return err
			}
			bot := i - fan
			v := s.member(c.farm[bot*len(c.farm)/c.bots], bot, accountOf(c.botAccount, bot))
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

func (s *scene) join(ctx context.Context, v *shop.Client) (place, error) {
	var at struct {
		shop.Standing
		Place string `json:"place"`
	}
	_, _, err := v.Do(ctx, shop.Call{Method: http.MethodPost, Path: "/.wr/v1/" + s.room + "/join", Body: struct{}{},
		Into: &at})
	return place{Client: v, tid: at.Tid, token: at.Place, rank: rankOf(at.Standing), settled: at.Settled}, err
}

// awaitPause polls an edge until it reports that the room is paused.
func (s *scene) awaitPause(ctx context.Context, edge int) error {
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

// resume opens the room, and runs fan and bot for each place until all fans are done, but at most for most. Without bot
// the bots never come back.
func (s *scene) resume(ctx context.Context, l lineup, most time.Duration, fan, bot func(context.Context, place)) error {
	if err := s.ops(ctx, "resume"); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, most)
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

// timesIn admits fans, who leave at once. It returns the sorted times of their entries since the room resumed.
func (s *scene) timesIn(ctx context.Context, c company, most time.Duration) (times []time.Duration, err error) {
	l, err := s.lineUp(ctx, c)
	if err != nil {
		return nil, err
	}
	var lock sync.Mutex // guards times
	began := sync.OnceValue(time.Now)
	err = s.resume(ctx, l, most, func(ctx context.Context, fan place) {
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

// fan returns the browser of the i-th fan.
func (s *scene) fan(c *company, i int) *shop.Client {
	home := s.network
	if len(c.homes) > 0 {
		home = func() network { return c.homes[i%len(c.homes)] }
	}
	return s.member(home(), i, accountOf(c.fanAccount, i))
}

func accountOf(account func(int) string, i int) string {
	if account == nil {
		return ""
	}
	return account(i)
}

// enter waits in the line until the visitor is inside.
func (s *scene) enter(ctx context.Context, v *shop.Client) error {
	return v.Enter(ctx, s.room, func(d time.Duration) error { return shop.Sleep(ctx, d) })
}

// rankOf returns the rank in a response; 0 if it has none.
func rankOf(at shop.Standing) uint64 {
	rank, _ := strconv.ParseUint(at.Rank, 10, 64)
	return rank
}

// rankOfPass reads the rank from a pass without verifying it; 0 for a malformed one.
func rankOfPass(text string) uint64 {
	const rankOffset = 28
	raw, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(raw) < rankOffset+8 {
		return 0
	}
	return binary.BigEndian.Uint64(raw[rankOffset:])
}
