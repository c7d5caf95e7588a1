package bench

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
)

// run is what one system did in one turn.
type run struct {
	rate     float64 // holds a second
	p50, p99 time.Duration
	cpu      float64 // seconds of server and database for 1,000 holds
	inVain   float64 // refusals of segments for each hold
	refused  int64
	last     string // what a refusal said
}

// load is how a turn is driven: by connections that each wait for their answer, or at a fixed rate.
type load struct {
	connections int
	rate        int // holds a second; 0: as many as the connections get
	turn        time.Duration
	client      *http.Client // keeps its connections from turn to turn
}

// TurnMax is how long the seats of a hall last, with the warm-up.
const TurnMax = 2500 * time.Millisecond

// drive sends holds for one turn, and counts those that are answered within it. Latencies at a fixed rate count from
// when a hold was due.
func drive(whole context.Context, s system, c *contest, l load) (r run, err error) {
	warmUp := l.turn * 3 / 10
	ctx, cancel := context.WithTimeout(whole, warmUp+l.turn)
	defer cancel()
	begin := time.Now()
	counted := begin.Add(warmUp)
	var lock sync.Mutex // guards all and r.last
	var all []time.Duration
	var refused, next atomic.Int64
	var workers sync.WaitGroup
	for range l.connections {
		workers.Go(func() {
			var mine []time.Duration
			for ctx.Err() == nil {
				n := next.Add(1)
				due := time.Now()
				if l.rate > 0 {
					due = begin.Add(time.Duration(n) * time.Second / time.Duration(l.rate))
					if !sleepUntil(ctx, due) {
						break
					}
				}
				text, err := hold(whole, l.client, s.url(c, int(n)), c.body(begin.UnixMicro()+n)) // a buyer of this turn's
				switch {
				case ctx.Err() != nil:
				case err != nil || text != "":
					refused.Add(1)
					lock.Lock()
					r.last = fmt.Sprint(text, err)
					lock.Unlock()
				case time.Now().After(counted):
					mine = append(mine, time.Since(due))
				}
			}
			lock.Lock()
			all = append(all, mine...)
			lock.Unlock()
		})
	}
	sleepUntil(ctx, counted)
	before := processorTime(s.pids())
	sleepUntil(ctx, begin.Add(warmUp+l.turn))
	spent := processorTime(s.pids()) - before
	workers.Wait()
	r.refused = refused.Load()
	if len(all) == 0 {
		if r.refused == 0 && whole.Err() == nil { // it has stalled for the whole turn
			return r, nil
		}
		return r, fmt.Errorf("%s held nothing: %s", s.name(), r.last)
	}
	slices.Sort(all)
	r.rate = float64(len(all)) / l.turn.Seconds()
	r.p50, r.p99 = all[len(all)/2], all[len(all)*99/100]
	r.cpu = spent.Seconds() * 1000 / float64(len(all))
	return r, nil
}

// hold sends one and returns what a refusal says.
func hold(ctx context.Context, client *http.Client, url, body string) (refusal string, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader([]byte(body)))
	if err != nil {
		return "", err
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Idempotency-Key", uuid.NewString())
	answer, err := client.Do(r)
	if err != nil {
		return "", err
	}
	defer func() { _ = answer.Body.Close() }()
	text, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode != http.StatusCreated {
		return strconv.Itoa(answer.StatusCode) + " " + string(text), nil
	}
	return "", err
}

func sleepUntil(ctx context.Context, at time.Time) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(time.Until(at)):
		return true
	}
}
