package bots

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"ticketrush/client/shop"
)

// leavers is a replay attack in which bots claim a pass when their turn comes, release it immediately, and resend their
// original place token to claim another.
//
// The metric is the share of passes that go to fans (legitimate visitors), divided by their fair share: their fraction
// of the places that needed no proof of work or delay. A bot's repeat pass counts only while some fan is still waiting
// for a turn. Later passes use capacity that no fan needs, and their number depends on when the last fan polls.
var leavers = adversary{
	name: "leavers", about: "passes for fans beside bots that claim and leave, over their share of the free places",
	bound: atLeast(0.95), options: "rate 40",
	run: func(ctx context.Context, s *scenario) (float64, error) {
		networks := s.size(10, 2)
		c := cohort{fans: s.size(300, 40), farm: s.subnets(networks)}
		c.bots = 10 * c.fans
		l, err := s.joinAll(ctx, c)
		if err != nil {
			return 0, err
		}
		// Drop unconfirmed places, which a slow run would confirm through the delay alone.
		l.bots = slices.DeleteFunc(l.bots, func(bot place) bool { return !bot.settled })
		places := c.fans + min(len(l.bots), networks*freePlaces*len(s.edges))
		ctx, stop := context.WithCancel(ctx)
		run := &leaverRun{scenario: s, last: l.fanRanks()[c.fans-1], enough: 2 * places, stop: stop}
		uncalled := make(chan time.Time)
		go func() { uncalled <- run.watchFrontier(ctx) }()
		err = s.resume(ctx, l, scenarioTimeout, run.fan, run.bot)
		stop()
		until := <-uncalled
		if err == nil && s.variant == filtered && int(run.fans.Load()) < c.fans {
			err = errors.New("not all fans were admitted")
		}
		if err == nil && until.IsZero() {
			err = errors.New("the frontier was never read before the last fan was called")
		}
		fans := float64(run.fans.Load())
		passes := fans + float64(run.bots.Load()) + float64(len(slices.DeleteFunc(run.further, until.Before)))
		return fans / max(1, passes) * float64(places) / float64(c.fans), err
	},
}

// leaverRun counts the passes issued during one run of leavers.
type leaverRun struct {
	*scenario
	last       uint64       // the last fan's rank
	fans, bots atomic.Int64 // first passes
	// enough is the number of repeat passes after which the stop function ends the run. Without the filter, the later fans
	// are never admitted, so the run would not end otherwise.
	enough int
	stop   func()

	lock    sync.Mutex  // guards further
	further []time.Time // times at which bots received repeat passes
}

// fan simulates a legitimate visitor who claims a pass and leaves. It retries after errors, which occur on an
// overloaded machine.
func (l *leaverRun) fan(ctx context.Context, fan place) {
	for ctx.Err() == nil {
		err := l.enter(ctx, fan.Client)
		if err == nil {
			l.fans.Add(1)
			_ = fan.Leave(ctx, l.room)
			return
		}
		if shop.Sleep(ctx, time.Second) == nil {
			fmt.Fprintf(l.options.Out, "  %s: a fan retries after %v\n", l.room, err)
		}
	}
}

// bot repeatedly claims passes with its original place token, until the room requeues it behind the last fan. It
// retries after errors.
func (l *leaverRun) bot(ctx context.Context, bot place) {
	token := map[string]string{"Authorization": "WaitingRoom " + bot.token}
	for previous := ""; ; {
		var at shop.Standing
		status, _, _ := bot.Do(ctx, shop.Call{Method: http.MethodPost, Path: "/.wr/v1/" + l.room + "/claim",
			Header: token, Body: struct{}{}, Into: &at})
		if status != http.StatusCreated {
			if rankOf(at) > l.last || shop.Sleep(ctx, min(at.Next(), 3*time.Second)) != nil {
				return
			}
			continue
		}
		behind := rankOfPass(at.Pass) > l.last
		switch {
		case behind, at.Pass == previous: // after a failed leave the claim returns the same pass
		case previous == "":
			l.bots.Add(1)
		default:
			l.lock.Lock()
			if l.further = append(l.further, time.Now()); l.variant == unfiltered && len(l.further) >= l.enough {
				l.stop()
			}
			l.lock.Unlock()
		}
		previous = at.Pass
		if _ = bot.Leave(ctx, l.room); behind {
			return
		}
	}
}

// watchFrontier polls the room's frontier until ctx is done. It returns the latest time at which the frontier had not
// yet reached the last fan (legitimate visitor) in the queue.
func (l *leaverRun) watchFrontier(ctx context.Context) (uncalled time.Time) {
	for v := l.visitor(l.network(), 0); shop.Sleep(ctx, time.Second/4) == nil; {
		var doc struct {
			Now      time.Time
			Frontier struct {
				Main uint64 `json:"main,string"`
			}
		}
		_, _, err := v.Do(ctx, shop.Call{Method: http.MethodGet, Path: "/.wr/v1/" + l.room + "/frontier", Into: &doc})
		if err == nil && doc.Frontier.Main < l.last {
			uncalled = doc.Now
		}
	}
	return uncalled
}
