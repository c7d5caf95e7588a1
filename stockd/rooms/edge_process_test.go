package rooms_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync"
	"time"

	"ticketrush/client"
	"ticketrush/room"
)

// runEdges runs the benchmark's edges until standard input is closed.
func runEdges(seed string) {
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		cancel()
	}()
	joins := 0
	_, _ = fmt.Sscan(os.Getenv(joinsEnv), &joins)
	var all sync.WaitGroup
	for i := range edges {
		all.Go(func() {
			run := func() error { return runEdge(ctx, seed, i, float64(joins)/edges) }
			if joins < 0 {
				run = func() error { return runPlainHTTP(ctx, seed) }
			}
			if err := run(); err != nil && ctx.Err() == nil {
				fmt.Fprintf(os.Stderr, "edge %d: %v\n", i, err)
			}
		})
	}
	all.Wait()
}

// runEdge runs one edge with its own client. joins is the number of new visitors per second.
func runEdge(ctx context.Context, seed string, no int, joins float64) error {
	c, err := client.New(client.Config{Seeds: []string{seed}, InternalKey: internalKey})
	if err != nil {
		return err
	}
	defer c.Close()
	r := c.Room("rush")
	now := time.Now()
	e := room.NewEdge(fmt.Sprintf("edge-%d-%v", no, joins), uint64(now.UnixNano()), now)
	joined := 0
	for began := time.Now(); ; {
		sent := time.Now()
		report := e.Report(sent)
		answer, err := r.Sync(ctx, &report)
		if err != nil {
			return err
		}
		e.Took(sent, time.Now(), &report, answer)
		for ; float64(joined) < joins*time.Since(began).Seconds(); joined++ {
			if _, err := e.Join(time.Now(), visitor(no<<32+joined), room.ClassArrival); err != nil {
				return err
			}
		}
		select {
		case <-time.After(e.NextSync(time.Now())):
		case <-ctx.Done():
			return nil
		}
	}
}

// runPlainHTTP sends HTTP requests with dummy bodies, as a baseline.
func runPlainHTTP(ctx context.Context, url string) error {
	transport := &http.Transport{}
	for {
		req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(make([]byte, 200)))
		if err != nil {
			return err
		}
		resp, err := transport.RoundTrip(req)
		if err != nil {
			return err
		}
		_, _ = io.Copy(io.Discard, resp.Body)
		resp.Body.Close()
		select {
		case <-time.After(time.Until(time.Now().Truncate(room.SyncEvery).Add(room.SyncEvery))):
		case <-ctx.Done():
			return nil
		}
	}
}
