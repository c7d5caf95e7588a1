package rush

import (
	"math/rand/v2"
	"time"
)

// behavior determines what a fan does after holding seats.
type behavior int

const (
	buys behavior = iota
	releases
	cancels
	abandons  // closes the tab and lets the hold expire
	overstays // stays on the page until the hold has expired
)

// person is the profile of a simulated buyer. It is derived from the seed and the buyer's number.
type person struct {
	arrival       time.Duration
	party         int
	behavior      behavior
	wantsHotSeats bool
	declined      bool
	wheelchair    bool // needs a wheelchair space
}

// wheelchairShare is the fraction of fans who need a wheelchair space.
const wheelchairShare = 0.01

// newPerson returns the profile and random source of the n-th fan. Half of the fans arrive in the first quarter of
// Config.Arrive.
func newPerson(c Config, n int) (person, *rand.Rand) {
	rng := rand.New(rand.NewPCG(c.Seed, uint64(n)))
	u := rng.Float64()
	p := person{arrival: time.Duration(float64(c.Arrive) * u * u)}
	p.randomizeVisit(c, rng)
	return p, rng
}

// randomizeVisit draws the party size and behavior for the next visit.
func (p *person) randomizeVisit(c Config, rng *rand.Rand) {
	p.party = c.PartyMin + rng.IntN(c.PartyMax-c.PartyMin+1)
	p.wantsHotSeats = rng.Float64() < c.Fight
	p.declined = rng.Float64() < c.Decline
	p.wheelchair = rng.Float64() < wheelchairShare
	p.behavior = buys
	switch u := rng.Float64(); {
	case u < max(0, c.Late):
		p.behavior = overstays
	case u < max(0, c.Late)+max(0, c.Abandon):
		p.behavior = []behavior{releases, cancels, abandons}[rng.IntN(3)]
	}
}

// thinkTime returns an exponentially distributed think time, capped at six times the mean.
func thinkTime(c Config, rng *rand.Rand) time.Duration {
	return min(time.Duration(rng.ExpFloat64()*float64(c.Think)), 6*c.Think)
}
