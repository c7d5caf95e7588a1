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

// load describes the traffic of a trial: a closed loop over some connections, or a fixed request rate.
type load struct {
	connections int
	rate        int // holds per second; 0 means closed loop
	duration    time.Duration
	client      *http.Client // reuses its connections across trials
}

// TurnMax is the maximum duration of a trial. A longer trial, together with its warm-up, could run out of seats.
const TurnMax = 2500 * time.Millisecond

// generateLoad sends holds for one trial and measures those that complete after the warm-up. At a fixed rate, latency
// starts at a request's scheduled time, to avoid coordinated omission.
func generateLoad(parent context.Context, s system, c *workload, l load) (r trial, err error) {
	warmUp := l.duration * 3 / 10
	ctx, cancel := context.WithTimeout(parent, warmUp+l.duration)
	defer cancel()
	begin := time.Now()
	counted := begin.Add(warmUp)
	var lock sync.Mutex // guards all and r.lastError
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
				// a buyer number unique to this trial
				text, err := sendHold(parent, l.client, s.url(c, int(n)), c.body(begin.UnixMicro()+n))
				switch {
				case ctx.Err() != nil:
				case err != nil || text != "":
					refused.Add(1)
					lock.Lock()
					r.lastError = fmt.Sprint(text, err)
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
	sleepUntil(ctx, begin.Add(warmUp+l.duration))
	spent := processorTime(s.pids()) - before
	workers.Wait()
	r.rejected = refused.Load()
	if len(all) == 0 {
		if r.rejected == 0 && parent.Err() == nil { // the system stalled for the whole trial
			return r, nil
		}
		return r, fmt.Errorf("%s completed no hold: %s", s.name(), r.lastError)
	}
	slices.Sort(all)
	r.rate = float64(len(all)) / l.duration.Seconds()
	r.p50, r.p99 = all[len(all)/2], all[len(all)*99/100]
	r.cpu = spent.Seconds() * 1000 / float64(len(all))
	return r, nil
}

// sendHold sends one hold request. If it is rejected, sendHold returns the response's status and body.
func sendHold(ctx context.Context, client *http.Client, url, body string) (rejection string, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader([]byte(body)))
	if err != nil {
		return "", err
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Idempotency-Key", uuid.NewString())
	resp, err := client.Do(r)
	if err != nil {
		return "", err
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusCreated {
		return strconv.Itoa(resp.StatusCode) + " " + string(text), nil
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
