package bots

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"golang.org/x/sync/errgroup"

	"ticketrush/caddymodule/botfilter"
	"ticketrush/client/shop"
)

// These lottery stuffing attacks join a lobby 1,000 times from one address, across all edges, and compete with 1,000
// fans. patientStuffer retries each join after the announced delay. solvingStuffer also solves each proof of work. The
// proof is 100 times cheaper here than by default, which simulates an attacker with 200 cores.
//
// The metric is the attacker's expected number of places among the first 1,000, computed from the lobby's size. The
// lobby stays open for an hour, so that all fans can join on a slow machine; the attacker stops after two minutes.
var (
	patientStuffer = newStuffer("patient", "waits", false)
	solvingStuffer = newStuffer("solver", "solves and waits", true)
)

const (
	lobbyFans        = 1000
	stufferJoins     = 1000
	lobbyConcurrency = 64 // requests in flight; more would wait for a connection, and time out on a slow machine
)

func newStuffer(name, how string, solves bool) adversary {
	return adversary{
		name: name, about: "places among the first 1,000 of a draw with 1,000 fans, for one address that " + how,
		bound: atMost(150), background: true, options: "opens {in an hour}",
		run: func(ctx context.Context, s *scenario) (float64, error) {
			if err := s.fillLobby(ctx); err != nil {
				return 0, err
			}
			address := s.network()
			st := stufferRun{room: s.room, solves: solves, requests: make(chan struct{}, lobbyConcurrency),
				end: time.Now().Add(time.Duration(s.size(120, 55)) * time.Second)}
			var all errgroup.Group
			for i := range stufferJoins {
				all.Go(func() error { return st.run(ctx, s.visitor(address, i)) })
			}
			err := errors.Join(all.Wait(), shop.Sleep(ctx, 3*time.Second)) // until the owner has published all places
			var f struct{ Lobby float64 }
			_, _, unread := s.visitor(s.network(), 0).Do(ctx,
				shop.Call{Method: http.MethodGet, Path: "/.wr/v1/" + s.room + "/frontier", Into: &f})
			if unread == nil && f.Lobby <= lobbyFans {
				unread = fmt.Errorf("the lobby has only %v places", f.Lobby)
			}
			return 1000 * (f.Lobby - lobbyFans) / max(lobbyFans, f.Lobby), errors.Join(err, unread)
		},
	}
}

// fillLobby adds lobbyFans legitimate visitors to the lobby.
func (s *scenario) fillLobby(ctx context.Context) error {
	homes := s.networksOf(lobbyFans / 10)
	var fans errgroup.Group
	fans.SetLimit(lobbyConcurrency)
	for i := range lobbyFans {
		fans.Go(func() error {
			at, err := s.visitor(homes[i%len(homes)], i/len(homes)).Join(ctx, s.room)
			if err == nil && (!at.Settled || at.Rank != "0") {
				err = fmt.Errorf("a fan is not in the draw: %+v", at)
			}
			return err
		})
	}
	return fans.Wait()
}

// stufferRun holds the state of one single-address stuffing attack.
type stufferRun struct {
	room     string
	solves   bool
	end      time.Time
	requests chan struct{} // semaphore for requests in flight
}

// run takes a place and retries until it is confirmed or st.end is reached.
func (st stufferRun) run(ctx context.Context, v *shop.Client) error {
	for {
		at, err := st.join(ctx, v)
		if err != nil || at.Settle == nil {
			return err
		}
		// Also retry before a long delay has passed, to detect an edge that does not enforce it.
		wait := min(time.Duration(at.Settle.WaitS)*time.Second, botfilter.Patience)
		if time.Until(st.end) < wait {
			return nil
		}
		if err := shop.Sleep(ctx, wait); err != nil {
			return err
		}
	}
}

func (st stufferRun) join(ctx context.Context, v *shop.Client) (shop.Standing, error) {
	st.requests <- struct{}{}
	defer func() { <-st.requests }()
	at, err := v.Join(ctx, st.room)
	if err != nil || !st.solves || at.Settle == nil || at.Settle.Work == nil || time.Now().After(st.end) {
		return at, err
	}
	solution, err := shop.Solve(at.Settle.Work)
	if err != nil {
		return at, err
	}
	return v.Prove(ctx, st.room, solution)
}
