package crowd

import (
	"fmt"
	"time"
)

// Config configures a run. Zero fields use their defaults.
type Config struct {
	Seed      uint64
	People    int           // default 1,000,000
	Edges     int           // default 8
	Rate      float64       // passes per second; default a thousandth of the people
	MaxActive int           // default 40 s of the rate
	Tickets   int           // default a fifth of the people
	Lobby     time.Duration // default 5 min; half of the people arrive in this period
	Calm      bool          // disables faults
	Against   Adversary     // an adversary disables faults and provides tickets for all
	Each      int           // ghosts per fan; default 100
	Mutant    Mutant        // a deliberate bug that a check must detect

	// Site simulates a room in front of an unmodified website instead of a ticket sale. The traffic is derived from the
	// Rate field, so the People field only sets the default rate. The Tickets and Lobby fields are ignored.
	Site bool
	Load float64 // for Site: browsers that arrive in the quiet phases, as a share of Rate; default 0.3
}

// Mutant names a deliberate bug in a simulated component, used to test the checks.
type Mutant string

// The mutants.
const (
	NoMutant        Mutant = ""
	ForgetsGrants   Mutant = "forgets-grants"    // a crash loses the last seconds of the store
	AnswersTooEarly Mutant = "answers-too-early" // the owner responds before the batch is stored
	StampsOwnTime   Mutant = "stamps-own-time"   // an edge uses its own clock instead of the owner's
)

// Mutants lists all mutants.
var Mutants = []Mutant{ForgetsGrants, AnswersTooEarly, StampsOwnTime}

const (
	peopleMax = 10_000_000
	edgesMax  = 200
	passLife  = 60 * time.Second
	meanStay  = 15 * time.Second
)

func (c Config) withDefaults() (Config, error) {
	if c.People == 0 {
		c.People = 1_000_000
	}
	if c.Edges == 0 {
		c.Edges = 8
	}
	if c.Rate == 0 {
		c.Rate = max(10, float64(c.People)/1000)
	}
	if c.MaxActive == 0 {
		c.MaxActive = int(c.Rate * 40)
	}
	if c.Tickets == 0 {
		c.Tickets = c.People / 5
	}
	if c.Lobby == 0 {
		c.Lobby = 5 * time.Minute
	}
	if c.Site && c.Load == 0 {
		c.Load = 0.3
	}
	c.applyAdversary()
	switch {
	case c.Site && c.Against != NoAdversary:
		return c, fmt.Errorf("the adversary %s needs a sale, not a site", c.Against)
	case c.Site && !(c.Load > 0 && c.Load < 1), !c.Site && c.Load != 0:
		return c, fmt.Errorf("invalid load %v: it must be between 0 and 1, and applies only to a site", c.Load)
	case c.People < 100 || c.People > peopleMax:
		return c, fmt.Errorf("invalid number of people %d: must be 100 to %d", c.People, peopleMax)
	case c.Edges < 1 || c.Edges > edgesMax:
		return c, fmt.Errorf("invalid number of edges %d: must be 1 to %d", c.Edges, edgesMax)
	case c.Rate < 1 || c.MaxActive < 1 || c.Tickets < 0:
		return c, fmt.Errorf("invalid rate %v, max_active %d or tickets %d: the minimums are 1, 1 and 0",
			c.Rate, c.MaxActive, c.Tickets)
	case c.Lobby < time.Minute || c.Lobby > time.Hour:
		return c, fmt.Errorf("invalid lobby duration %v: must be 1m to 1h", c.Lobby)
	}
	return c, nil
}
