package botfilter

import "time"

const (
	// FreePlaces is the default number of unchallenged places per network and hour.
	FreePlaces = 32
	// Patience is the delay after which a place counts without a proof of work.
	Patience = 45 * time.Second

	trustFactor = 100 // multiplies a trusted network's quota and ceiling

	// An IPv6 /32 gets 1,000 free places for every 32 that a /48 gets.
	wideFree, narrowFree = 1000, 32
)

// Facts describes a visitor whose place has not passed the bot filter yet. It is the input of Decide.
type Facts struct {
	Account bool // signed in at the site
	Code    bool // has an access code
	Trusted bool // matches a trust rule
	Suspect bool // matches a suspect rule, which disables free places even on a trusted network
	Solved  bool // solved the proof of work for this place
	Captcha bool // the CAPTCHA provider confirmed the visitor

	Used   Usage         // places counted from the visitor's network before this one
	Waited time.Duration // the part of Patience that the place has served
	Delay  time.Duration // until the place is due in the schedule of its address
}

// Limits is the filter's configuration, including operator overrides.
type Limits struct {
	Free     int  // unchallenged places per network and hour
	Ceiling  int  // places per network and hour above which they go to the slow lane; 0 means no ceiling
	Accounts bool // an account is required
}

// Verdict is the bot filter's decision: whether a place counts in the queue and, if not, what the visitor must do.
type Verdict struct {
	By     string        // how the place was settled: account, code, trusted, free, work, captcha or waited
	Open   bool          // the place does not count yet
	SignIn bool          // only signing in helps
	Work   bool          // a proof of work shortens the wait
	Slow   bool          // the network is above the ceiling
	Wait   time.Duration // the place counts after this time
	Delay  time.Duration // the part of Wait that a proof of work does not shorten
}

// Decide returns the verdict for one place.
func Decide(f Facts, l Limits) Verdict {
	if l.Accounts && !f.Account {
		return Verdict{Open: true, SignIn: true}
	}
	v := Verdict{Slow: !f.Account && !f.Code && l.Ceiling > 0 && f.network() >= l.Ceiling}
	free := !f.Suspect && f.network() < l.Free && f.wide() < l.Free
	switch {
	case f.Account:
		v.By = "account"
	case f.Code:
		v.By = "code"
	case f.Delay > 0 && f.Captcha:
		v.By = "captcha"
	case f.Delay > 0 && free:
		v.Open, v.Wait, v.Delay = true, f.Delay, f.Delay
	case f.Delay > 0:
		patience := min(max(Patience-f.Waited, 0), Patience)
		v.Open, v.Work, v.Wait, v.Delay = true, patience > 0, f.Delay+patience, f.Delay
	case free:
		v.By = "free"
		if f.Trusted {
			v.By = "trusted"
		}
	case f.Solved:
		v.By = "work"
	case f.Captcha:
		v.By = "captcha"
	case f.Waited >= Patience:
		v.By = "waited"
	default:
		v.Open, v.Work, v.Wait = true, true, min(Patience-f.Waited, Patience)
	}
	return v
}

// network returns the number of places counted for the visitor's IPv4 /24 or IPv6 /48, for comparison with the quotas.
// A trusted visitor gets trustFactor times the quotas; dividing the count instead of multiplying them avoids overflow.
func (f Facts) network() int {
	if f.Trusted {
		return f.Used.Network / trustFactor
	}
	return f.Used.Network
}

// wide returns the number of places counted for the visitor's IPv6 /32, scaled down so that its larger quota can be
// checked against the limits of a /48. It is scaled down further for a trusted visitor.
func (f Facts) wide() int {
	used := f.Used.Wide * narrowFree / wideFree
	if f.Trusted {
		return used / trustFactor
	}
	return used
}
