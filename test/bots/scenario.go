package bots

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"ticketrush/client/shop"
)

// IDs of the area in general admission events and of the section in seated events.
const area, section = "floor", "stalls"

// scenarioTimeout aborts a stuck scenario. No metric depends on it.
const scenarioTimeout = 5 * time.Minute

var oneTicket = shop.HoldRequest{Items: []shop.HoldItem{{Area: area, Quantity: 1}}}

// freePlaces is the number of places that a network gets per edge without a proof of work or a delay.
const freePlaces = 32

// scenario is one variant of an attack, running in its own room.
type scenario struct {
	*bench
	variant variant
	room    string // also the event's slug
}

// size returns its second argument if Options.Small is set, and its first otherwise.
func (b *bench) size(full, small int) int {
	if b.options.Small {
		return small
	}
	return full
}

// network is a transport with its own source address. It simulates a home, carrier or data centre network.
type network = *http.Transport

// network returns a new network.
func (b *bench) network() network { return shop.Network(int(b.networks.Add(1)), 64) }

// networksOf returns n new networks.
func (b *bench) networksOf(n int) (list []network) {
	for range n {
		list = append(list, b.network())
	}
	return list
}

// subnetHosts is the number of addresses per subnet, enough to avoid the per-address limit.
const subnetHosts = 16

// subnets returns subnetHosts addresses in each of n new networks, grouped by network.
func (b *bench) subnets(n int) (list []network) {
	for range n {
		list = append(list, b.hosts(subnetHosts)...)
	}
	return list
}

// hosts returns n addresses in one new network. The connection limit is divided so that subnetHosts addresses together
// get as many connections as a single-address network.
func (b *bench) hosts(n int) (list []network) {
	number := int(b.networks.Add(1))
	for host := range n {
		list = append(list, shop.Host(number, host, 64/subnetHosts))
	}
	return list
}

// visitor returns a new client that connects from network n to the given edge.
func (b *bench) visitor(n network, edge int) *shop.Client { return b.visitorWithAccount(n, edge, "") }

// visitorWithAccount is like visitor, but the client sends an account token.
func (b *bench) visitorWithAccount(n network, edge int, account string) *shop.Client {
	return shop.New(shop.Options{URL: b.edges[edge%len(b.edges)], Transport: n, Account: account})
}

// startQueue admits one visitor to the room's only slot and queues another, because the filter is inactive while the
// queue is empty.
func (s *scenario) startQueue(ctx context.Context) error {
	first, second := s.visitor(s.network(), 0), s.visitor(s.network(), 1)
	err := s.enter(ctx, first)
	for range 2 {
		_, again := second.Join(ctx, s.room)
		err = errors.Join(err, again)
	}
	return errors.Join(err, shop.Sleep(ctx, 2*time.Second)) // until all edges have synced
}

// spread calls f(0) to f(n-1) at even intervals over the given duration, each in its own goroutine. It waits for all
// calls to return.
func spread(ctx context.Context, n int, over time.Duration, f func(i int)) {
	var all sync.WaitGroup
	begin := time.Now()
	for i := range n {
		if shop.Sleep(ctx, time.Until(begin.Add(over*time.Duration(i)/time.Duration(n)))) != nil {
			break
		}
		all.Go(func() { f(i) })
	}
	all.Wait()
}
