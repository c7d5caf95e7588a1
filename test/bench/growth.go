package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"ticketrush/client/shop"
	"ticketrush/internal/bound"
	"ticketrush/stockd/demo"
)

// Sizes of a typical deployment. The Growth function compares it with a deployment growthFactor times as large.
const (
	growthFactor      = 10
	usualSeats        = 20_000
	usualAreaCapacity = 100_000
	usualEvents       = 100
	usualInside       = 5_000
)

// Pass thresholds of the scalability benchmark. When the deployment grows tenfold, a cost that should be linear may
// grow by a factor of linearBound, and one that should be constant by constantBound. They exceed the ideal factors of
// 10 and 1 to allow for noise.
const (
	linearBound   = 15
	constantBound = 3
)

// measurement is one row of the growth table.
type measurement struct {
	what     string
	unit     string
	value    float64
	constant bool // the cost of one small request, which should not depend on the size
}

// Growth measures a node and an edge at a typical size and at ten times that size. It checks how much each cost
// grows.
func Growth(ctx context.Context, o Options, out io.Writer) error {
	usual, err := measureSize(ctx, o, 1)
	if err != nil {
		return fmt.Errorf("the usual size: %w", err)
	}
	large, err := measureSize(ctx, o, growthFactor)
	if err != nil {
		return fmt.Errorf("%d times the usual size: %w", growthFactor, err)
	}
	fmt.Fprintf(out, "\n%-52s %12s %12s %7s\n", "", "usual", "ten times", "ratio")
	for i, was := range usual {
		now := large[i]
		fmt.Fprintf(out, "%-52s %9.1f %-2s %9.1f %-2s %7.1f\n", was.what, was.value, was.unit, now.value, now.unit,
			now.value/was.value)
	}
	for i, was := range usual {
		limit := float64(linearBound)
		if was.constant {
			limit = constantBound
		}
		bound.AtMost(o.Bounds, was.what+", ten times over usual", large[i].value/was.value, limit)
	}
	return nil
}

// growthRun measures one deployment at one size.
type growthRun struct {
	*demo.Demo
	factor  int
	options shop.Options
	ops     *shop.Client
	all     []measurement
}

func measureSize(ctx context.Context, o Options, factor int) (all []measurement, err error) {
	s := &growthRun{factor: factor}
	d, err := demo.Start(ctx, demo.Options{
		Executable: o.Stockd, Caddy: o.Caddy, Nodes: 1, Out: o.Out, Event: "hall", Rate: 100_000,
		MaxActive: 2 * factor * usualInside, RoomOptions: "places 1000000 {\n private\n }",
		Setup: func(ctx context.Context, p demo.SetupTarget) error {
			s.options = shop.Options{URL: p.API, Key: p.APIKey}
			s.ops = shop.New(s.options)
			return s.putOnSale(ctx, p.Event, "20,000 seats", seatRows(factor*usualSeats))
		},
	})
	if err != nil {
		return nil, err
	}
	s.Demo = d
	defer func() { err = errors.Join(err, d.Stop()) }()
	for _, step := range []func(context.Context) error{s.sellArea, s.sellEvents, s.measureReads, s.measureHolds,
		s.measureRestart, s.admitVisitors, s.measureMemory} {
		if err := step(ctx); err != nil {
			return nil, err
		}
	}
	return s.all, nil
}

// seatRows returns a CSV seating chart with sections of 500 seats.
func seatRows(seats int) []byte {
	var b bytes.Buffer
	b.WriteString("section,row,seat,category\n")
	for i := range seats {
		fmt.Fprintf(&b, "S%d,%d,%d,A\n", i/500+1, i%500/seatsPerRow+1, i%seatsPerRow+1)
	}
	return b.Bytes()
}

// recordDuration records the time elapsed since the start of a step.
func (s *growthRun) recordDuration(what string, since time.Time) {
	s.all = append(s.all, measurement{what: what, unit: "s", value: time.Since(since).Seconds()})
}

func (s *growthRun) putOnSale(ctx context.Context, slug, what string, hall []byte) error {
	begin := time.Now()
	chart, err := s.ops.ImportChart(ctx, hall, url.Values{"format": {"csv"}, "name": {slug}})
	if err != nil {
		return err
	}
	s.recordDuration("import a chart of "+what, begin)
	begin = time.Now()
	defer func() { s.recordDuration("put "+what+" on sale", begin) }()
	return s.createEvent(ctx, slug, chart)
}

func (s *growthRun) createEvent(ctx context.Context, slug string, chart shop.Chart) error {
	_, err := s.ops.CreateEvent(ctx, map[string]any{
		"slug": slug, "name": slug, "chart": chart.ID, "starts_at": time.Now().UTC().AddDate(0, 1, 0), "currency": "EUR",
		"open": true, "prices": []shop.Price{{Category: "A", Type: "adult", Face: 5000}},
	})
	return err
}

func (s *growthRun) sellArea(ctx context.Context) error {
	return s.putOnSale(ctx, "field", "100,000 places without seats",
		fmt.Appendf(nil, "section,row,seat,category,capacity\nfloor,,,A,%d\n", s.factor*usualAreaCapacity))
}

func (s *growthRun) sellEvents(ctx context.Context) error {
	chart, err := s.ops.ImportChart(ctx, seatRows(200), url.Values{"format": {"csv"}, "name": {"club"}})
	if err != nil {
		return err
	}
	begin := time.Now()
	for i := range s.factor * usualEvents {
		if err := s.createEvent(ctx, fmt.Sprint("club-", i), chart); err != nil {
			return err
		}
	}
	s.recordDuration("put 100 events of 200 seats on sale", begin)
	return nil
}

// measureReads measures the latency and size of the seat map and the availability.
func (s *growthRun) measureReads(ctx context.Context) error {
	for _, what := range []string{"map", "availability"} {
		begin, length := time.Now(), 0
		const times = 20
		for range times {
			r, err := http.NewRequestWithContext(ctx, http.MethodGet, s.Ready().API[0]+"/v1/events/hall/"+what, nil)
			if err != nil {
				return err
			}
			r.Header.Set("Accept-Encoding", "gzip")
			resp, err := http.DefaultTransport.RoundTrip(r)
			if err != nil {
				return err
			}
			body, err := io.ReadAll(resp.Body)
			resp.Body.Close()
			if err != nil || resp.StatusCode != http.StatusOK {
				return fmt.Errorf("%s: %s, %w", what, resp.Status, err)
			}
			length = len(body)
		}
		s.all = append(s.all,
			measurement{what: "read the hall's " + what, unit: "ms", value: 1000 * time.Since(begin).Seconds() / times},
			measurement{what: "size of the hall's " + what, unit: "kB", value: float64(length) / 1000})
	}
	return nil
}

// measureHolds measures the median latency of sequential holds, for seats and for an area.
func (s *growthRun) measureHolds(ctx context.Context) error {
	for _, h := range []struct {
		what, event string
		wish        shop.HoldRequest
	}{
		{"hold two best seats, alone (p50)", "hall", shop.HoldRequest{Best: &shop.BestAvailable{Quantity: 2}}},
		{"hold a place of the area, alone (p50)", "field", shop.HoldRequest{Items: []shop.HoldItem{{Area: "floor",
			Quantity: 1}}}},
	} {
		var all []time.Duration
		for range 300 {
			buyer := shop.New(s.options) // a reused client would accumulate one cookie per hold
			begin := time.Now()
			if _, err := buyer.Hold(ctx, h.event, h.wish); err != nil {
				return fmt.Errorf("%s: %w", h.what, err)
			}
			all = append(all, time.Since(begin))
		}
		slices.Sort(all)
		s.all = append(s.all, measurement{what: h.what, unit: "ms", value: 1000 * all[len(all)/2].Seconds(), constant: true})
	}
	return nil
}

func (s *growthRun) measureRestart(ctx context.Context) error {
	if err := s.StopNode(0); err != nil {
		return err
	}
	begin := time.Now()
	if err := errors.Join(s.StartNode(0), s.WaitNode(ctx, 0)); err != nil {
		return err
	}
	s.recordDuration("start a node with all of this", begin)
	return nil
}

// admitVisitors measures how long the room takes to admit visitors who never leave.
func (s *growthRun) admitVisitors(ctx context.Context) error {
	begin := time.Now()
	entering, ctx := errgroup.WithContext(ctx)
	entering.SetLimit(2000) // each waits for the edge's next sync with the owner
	network := shop.Network(1, 256)
	defer network.CloseIdleConnections()
	for range s.factor * usualInside {
		entering.Go(func() error {
			return shop.New(shop.Options{URL: s.URL(), Transport: network}).Enter(ctx, "demo", nil)
		})
	}
	if err := entering.Wait(); err != nil {
		return fmt.Errorf("enter the room: %w", err)
	}
	s.recordDuration("let 5,000 people in, who stay", begin)
	return nil
}

// measureMemory records the node's resident memory.
func (s *growthRun) measureMemory(context.Context) error {
	pids := s.Processes()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pids[len(pids)-1]))
	if err != nil {
		return err
	}
	_, after, _ := strings.Cut(string(status), "VmRSS:")
	var kB float64
	if _, err := fmt.Sscan(after, &kB); err != nil {
		return fmt.Errorf("read the node's memory usage: %w", err)
	}
	s.all = append(s.all, measurement{what: "memory of the node", unit: "MB", value: kB / 1000})
	return nil
}
