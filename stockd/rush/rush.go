package rush

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"ticketrush/client/shop"
	"ticketrush/internal/waitpage"
)

// ErrConfig is wrapped by the error that Run returns for an invalid configuration, before it sends any request.
var ErrConfig = errors.New("the rush cannot start")

// ErrUnreachable is wrapped by the error that Run returns if it cannot read the event from the deployment.
var ErrUnreachable = errors.New("the deployment cannot be reached")

// Run runs a load test and returns its summary. It returns an error only if the test cannot start; later failures are
// in the summary. If ctx is done, the simulated buyers stop, and Run still checks their acknowledged orders.
func Run(ctx context.Context, c Config, show func(Progress)) (*Summary, error) {
	c = c.withDefaults()
	if err := c.validate(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	w := &world{
		config: c, tally: newTally(time.Now()), over: make(chan struct{}), nextVisit: make(chan struct{}),
		active: c.Fans + c.Bots,
	}
	w.site, _ = url.Parse(c.URL) // validate has parsed it
	w.observerTransport = newTransport(min(checkers, c.Connections))
	w.fanNetworks, w.botNetworks = networks(c)
	defer func() {
		for _, n := range slices.Concat(w.fanNetworks, w.botNetworks) {
			n.requests.CloseIdleConnections()
			n.streams.CloseIdleConnections()
		}
		w.observerTransport.CloseIdleConnections()
	}()
	ops := w.observer()
	before, err := w.prepare(ctx, ops)
	if err != nil {
		return nil, err
	}
	w.tally.start = time.Now()
	s := &Summary{Config: c, Event: w.event, Room: w.room, Pages: w.hasShop, Started: w.tally.start, Before: before}
	s.runFans(ctx, w, ops, show)
	s.Took = time.Since(w.tally.start)
	s.checkOrders(context.WithoutCancel(ctx), w, ops, show)
	s.collect(w.tally)
	s.computeVerdict()
	return s, nil
}

// newTransport returns the connection pool that all fans share. It is bounded because their single source address has a
// limited number of ports.
func newTransport(connections int) *http.Transport {
	return &http.Transport{
		DialContext:           (&net.Dialer{Timeout: 5 * time.Second, KeepAlive: 30 * time.Second}).DialContext,
		MaxConnsPerHost:       connections,
		MaxIdleConnsPerHost:   connections,
		MaxIdleConns:          4 * connections,
		IdleConnTimeout:       30 * time.Second,
		DisableCompression:    true,
		ResponseHeaderTimeout: 2 * time.Minute,
	}
}

// prepare reads the event, its room and its seat map, and returns the initial availability.
func (w *world) prepare(ctx context.Context, v *shop.Client) (shop.Availability, error) {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	unreachable := func(what string, err error) error {
		return fmt.Errorf("%w: %s at %s: %w; check that --url is the edge and that the event exists",
			ErrUnreachable, what, w.config.URL, err)
	}
	var err error
	if w.event, err = v.Event(ctx, w.config.Event); err != nil {
		return shop.Availability{}, unreachable("read the event "+w.config.Event, err)
	}
	if len(w.event.Types) > 0 {
		w.ticketType = w.event.Types[0]
	}
	w.room = w.config.Room
	w.room = cmp.Or(w.room, w.event.Room)
	if w.room == "-" {
		w.room = ""
	}
	if w.room != "" {
		if _, err := v.Frontier(ctx, w.room); err != nil {
			return shop.Availability{}, unreachable("read the frontier of room "+w.room, err)
		}
	}
	m, err := v.Map(ctx, w.config.Event)
	if err != nil {
		return shop.Availability{}, unreachable("read the seat map", err)
	}
	w.indexSeats(m)
	w.selectHotSeats(m)
	w.hasShop = w.findShop(ctx)
	a, err := w.readStock(ctx, v)
	if err == nil {
		a, err = w.readCurrentCounts(ctx, v)
	}
	if err != nil {
		return a, unreachable("read the availability", err)
	}
	return a, nil
}

// findShop reports whether the deployment serves the included shop for this event and room, and stores its paths.
func (w *world) findShop(ctx context.Context) bool {
	probe := shop.New(shop.Options{URL: w.config.URL, Transport: w.observerTransport})
	for _, path := range []string{"/", "/events/" + w.event.Slug} {
		var page []byte
		_, _, err := probe.Do(ctx, shop.Call{Method: http.MethodGet, Path: path, Into: &page})
		d := waitpage.ParseDocument(page)
		if err == nil && d.Event != "" && (d.Event == w.event.Slug || d.Event == w.event.ID) && d.Room == w.room {
			w.ownPaths, w.allEvents = path != "/", bytes.Contains(page, []byte(`<meta name="all-events"`))
			return true
		}
	}
	return false
}

// runFans runs the fans and bots until the event sells out, all have finished, or the deadline passes.
func (s *Summary) runFans(ctx context.Context, w *world, ops *shop.Client, show func(Progress)) {
	ctx, cancel := context.WithTimeout(ctx, w.config.Deadline)
	defer cancel()
	var fans, side sync.WaitGroup
	for n := range w.config.Fans {
		p, rng := newPerson(w.config, n)
		f := &fan{person: p, n: n, world: w, rng: rng}
		fans.Go(func() { f.run(ctx) })
	}
	for n := range w.config.Bots {
		p, rng := newBot(w.config, n)
		f := &fan{person: p, n: n, world: w, rng: rng, bot: true}
		fans.Go(func() { f.run(ctx) })
	}
	side.Go(func() { w.watch(ctx, ops, s.recordFrontier) })
	display, stop := context.WithCancel(context.WithoutCancel(ctx))
	side.Go(func() { w.tally.reportProgress(display, show, s) })
	fans.Wait()
	s.TimedOut = errors.Is(ctx.Err(), context.DeadlineExceeded)
	s.Interrupted = ctx.Err() != nil && !s.TimedOut
	w.finish()
	stop()
	side.Wait()
}
