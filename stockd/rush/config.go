package rush

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"
)

// Config configures a load test (a rush). Zero fields take the stated defaults.
type Config struct {
	// URL is the edge's base URL, for example http://127.0.0.1:8080. Required.
	URL string
	// Event is the event's slug or ID. Default: arena.
	Event string
	// Room is the name of the event's waiting room, or "-" for none. Default: the room that the event names.
	Room string
	// APIKey is a key with the sell scope that authorizes holds instead of a pass. Optional.
	APIKey string

	// Fans is the number of simulated buyers. Default: 8000.
	Fans int
	// Arrive is the period over which fans arrive, most of them early. Default: 20s.
	Arrive time.Duration
	// PartyMin and PartyMax are the range of tickets that a fan wants. Default: 1 to 6.
	PartyMin, PartyMax int
	// Abandon is the fraction of fans who hold seats and then leave. Negative means none. Default: 0.1.
	Abandon float64
	// Late is the fraction of fans who stay on the page until their hold expires. Negative means none. Default: 0.03.
	Late float64
	// Fight is the fraction of fans who compete for the same few seats. Negative means none. Default: 0.1.
	Fight float64
	// Decline is the fraction of fans whose first payment is declined. Negative means none. Default: 0.05.
	Decline float64
	// Think is a fan's mean think time between steps. Default: 400ms.
	Think time.Duration
	// Visits limits the visits per fan. While tickets remain, a fan returns as a new visitor. Default: 3.
	Visits int
	// Seed seeds the random generator of the fans' profiles. Default: 1.
	Seed uint64
	// Connections limits the fans' connections to the edge, not counting one stream per open seat map. Default: 256.
	Connections int
	// Deadline is the maximum duration of the load test. Default: 10m.
	Deadline time.Duration
	// Bots is the number of queue places that a simulated bot farm takes. Bots require an edge on this machine whose bot
	// filter treats loopback addresses as separate networks. Default: 0.
	Bots int
	// SellOut makes the load test fail if tickets remain although the expected demand was enough to buy them all.
	SellOut bool

	settle time.Duration // maximum wait for the final availability; shorter in tests
}

// withDefaults returns c with defaults in its zero fields.
func (c Config) withDefaults() Config {
	setDefault(&c.Event, "arena")
	setDefault(&c.Fans, 8000)
	setDefault(&c.Arrive, 20*time.Second)
	setDefault(&c.PartyMin, 1)
	setDefault(&c.PartyMax, max(6, c.PartyMin))
	setDefault(&c.Abandon, 0.1)
	setDefault(&c.Late, 0.03)
	setDefault(&c.Fight, 0.1)
	setDefault(&c.Decline, 0.05)
	setDefault(&c.Think, 400*time.Millisecond)
	setDefault(&c.Visits, 3)
	setDefault(&c.Seed, 1)
	setDefault(&c.Connections, 256)
	setDefault(&c.Deadline, 10*time.Minute)
	setDefault(&c.settle, shortHoldTTL*time.Second+5*time.Second)
	c.URL = strings.TrimSuffix(c.URL, "/")
	return c
}

func setDefault[V comparable](into *V, value V) {
	var zero V
	if *into == zero {
		*into = value
	}
}

// expectedDemand returns the mean number of tickets that the fans would buy in one visit each.
func (c Config) expectedDemand() float64 {
	party := float64(c.PartyMin+c.PartyMax) / 2
	return float64(c.Fans) * party * (1 - max(0, c.Abandon) - max(0, c.Late))
}

// validate returns all errors in the configuration, joined. Defaults must already be applied.
func (c Config) validate() error {
	var errs []error
	bad := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	if u, err := url.Parse(c.URL); err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		bad("--url %q: want the edge's URL, for example http://127.0.0.1:8080", c.URL)
	}
	if c.Fans < 1 || c.Fans > 1_000_000 {
		bad("--fans %d: want 1 to 1000000", c.Fans)
	}
	if c.Bots < 0 || c.Bots > 1_000_000 {
		bad("--bots %d: want 0 to 1000000", c.Bots)
	}
	if c.PartyMin < 1 || c.PartyMax < c.PartyMin || c.PartyMax > 64 {
		bad("--parties %d-%d: want two numbers from 1 to 64, the smaller first", c.PartyMin, c.PartyMax)
	}
	for name, share := range map[string]float64{"abandon": c.Abandon, "late": c.Late,
		"fight": c.Fight, "decline": c.Decline} {
		if share > 1 {
			bad("--%s %v: want a fraction of at most 1", name, share)
		}
	}
	if c.Abandon+c.Late > 1 {
		bad("--abandon and --late add up to more than 1")
	}
	if c.Arrive < 0 || c.Think < 0 || c.Deadline < 0 || c.Visits < 1 || c.Connections < 1 {
		bad("durations must not be negative, and --visits and --connections must be at least 1")
	}
	return errors.Join(errs...)
}

// ParseParties parses a range of party sizes such as "1-6", or a single size such as "4".
func ParseParties(text string) (low, high int, err error) {
	if n, _ := fmt.Sscanf(text, "%d-%d", &low, &high); n == 1 {
		high = low
	} else if n != 2 {
		return 0, 0, fmt.Errorf("--parties %q: want two numbers such as 1-6", text)
	}
	return low, high, nil
}
