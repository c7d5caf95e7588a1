package bots

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"ticketrush/client/shop"
)

// The area of every standing event, and the section of every seated one.
const area, section = "floor", "stalls"

// sceneTimeout ends a scene that is stuck. No measure depends on it.
const sceneTimeout = 5 * time.Minute

var oneTicket = shop.Wish{Items: []shop.WishItem{{Area: area, Quantity: 1}}}

// freePlaces is how many places a network has for free.
const freePlaces = 32

// scene is a room under attack.
type scene struct {
	*bench
	variant variant
	room    string // and the event behind it
}

// size returns the size for the whole bench or for the small one.
func (b *bench) size(whole, small int) int {
	if b.options.Small {
		return small
	}
	return whole
}

// network is a home, a carrier or a data centre. The edges count places by network.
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

// subnetHosts is how many addresses a subnet has: enough that the limit of one address does not apply.
const subnetHosts = 16

// subnets returns the addresses of n new networks, one network after the other.
func (b *bench) subnets(n int) (list []network) {
	for range n {
		list = append(list, b.hosts(subnetHosts)...)
	}
	return list
}

// hosts returns n addresses of one new network. A subnet has as many connections as a network of one address.
func (b *bench) hosts(n int) (list []network) {
	number := int(b.networks.Add(1))
	for host := range n {
		list = append(list, shop.Host(number, host, 64/subnetHosts))
	}
	return list
}

// visitor returns a new browser in a network, at one of the edges.
func (b *bench) visitor(n network, edge int) *shop.Client { return b.member(n, edge, "") }

// member returns a visitor with an account of the site.
func (b *bench) member(n network, edge int, account string) *shop.Client {
	return shop.New(shop.Options{URL: b.edges[edge%len(b.edges)], Transport: n, Account: account})
}

// queue puts one visitor inside and one in line, because the filter is idle while nobody waits. The room has one slot.
func (s *scene) queue(ctx context.Context) error {
	first, second := s.visitor(s.network(), 0), s.visitor(s.network(), 1)
	err := s.enter(ctx, first)
	for range 2 {
		_, again := second.Join(ctx, s.room)
		err = errors.Join(err, again)
	}
	return errors.Join(err, shop.Sleep(ctx, 2*time.Second)) // until all edges know it
}

// spread calls f for 0 to n-1 at even intervals, each in its own goroutine, and waits for all.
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
