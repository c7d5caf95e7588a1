package room

import "math"

// autoRate adjusts the admission rate by AIMD: additive increase while the site is healthy and visitors are waiting,
// multiplicative decrease under overload.
type autoRate struct {
	on       bool
	min, max float64
	target   float64 // p99 latency target in ms; 0 disables it
	rate     float64 // 0 until the first tick
	pressure float64 // maximum since the last step
	p99      float64 // maximum since the last step, in ms
	eased    bool    // the last step was a decrease
	next     int64
}

const (
	autoStep     = 1000 // ms between steps; doubled after a decrease
	autoDecrease = 0.7
	pressureHigh = 0.8
)

func (a *autoRate) configure(set Settings) {
	a.on, a.min, a.max = set.Auto, set.RateMin, set.RateMax
	a.target = float64(set.Latency.Microseconds()) / 1000
	if a.on && a.rate > 0 {
		a.rate = min(max(a.rate, a.min), a.max)
	}
}

// tick adjusts the rate if a step is due. The rate does not rise without demand, because a healthy site below the
// current rate is no evidence that it can handle more.
func (a *autoRate) tick(at int64, demand func() bool) {
	if !a.on || at < a.next {
		return
	}
	a.next = at + autoStep
	switch {
	case a.rate == 0:
		a.rate = a.min
	case a.pressure >= pressureHigh, a.target > 0 && a.p99 > a.target:
		a.rate = max(a.min, a.rate*autoDecrease)
		a.next += autoStep
		a.eased = true
	case demand():
		a.eased = false
		a.rate = min(a.max, a.rate+max(0.5, (a.max-a.min)/60))
	}
	a.pressure, a.p99 = 0, 0
}

// reason returns the reason to log for a frontier move: "pressure" after a decrease, otherwise "".
func (a *autoRate) reason() string {
	if a.on && a.eased {
		return "pressure"
	}
	return ""
}

// observePressure records the site's load, from 0 (idle) to 1 (saturated). At pressureHigh or above, the rate
// decreases.
func (a *autoRate) observePressure(p float64) { a.pressure = max(a.pressure, min(1, max(0, p))) }

// observeLatency records one edge's p99 response time in milliseconds. Above the target, the rate decreases.
func (a *autoRate) observeLatency(ms float64) { a.p99 = max(a.p99, ms) }

// Pressure records the site's load as measured by the driver, from 0 (idle) to 1 (saturated).
func (r *Room) Pressure(p float64) { r.auto.observePressure(p) }

// hasDemand reports whether any visitor is waiting or has a pending claim.
func (r *Room) hasDemand() bool {
	return len(r.pending) > 0 || r.waiting(GroupMain)+r.waiting(GroupSlow) > 0
}

// rate returns the current admission rate in passes per second.
func (r *Room) rate() float64 {
	if r.auto.on && r.auto.rate > 0 {
		return r.auto.rate
	}
	return r.state.Limits.Rate
}

// Supply is the ticket availability of the event behind a room.
type Supply struct {
	Left      int64 // available now
	Returning int64 // in holds that expire soon
	WithCode  int64 // available only with a code; counted for admissions but not published
	SoldOut   bool  // none is available, and none will return through expiry
	Held      int64 // held or being paid for; for display only
}

// demandPerTicket is the number of visitors admitted per available ticket. Many do not buy, and waiting for their
// passes to expire would leave tickets unsold.
const demandPerTicket = 3

// Supply sets the ticket availability; nil means unknown. The owner limits admissions according to the tickets that are
// available or in holds that expire soon. That keeps the queue from draining into a sold-out sale, and avoids a surge
// when holds expire.
func (r *Room) Supply(s *Supply) { r.supply = s }

// stockHeadroom returns how many more visitors can be admitted for the available tickets, or MaxActive if availability
// is unknown. Many shops never release a buyer's pass, so two kinds of admitted visitors are not counted: those
// admitted more than one PassLife ago, and those who have not taken an available ticket within unsoldTimeout.
func (r *Room) stockHeadroom(at int64) float64 {
	if r.supply == nil {
		return float64(r.state.Limits.MaxActive)
	}
	use := demandPerTicket*float64(max(0, r.supply.Left+r.supply.Returning+r.supply.WithCode)) -
		float64(len(r.pending))
	if float64(len(r.state.Inside)) <= use-float64(r.state.Limits.MaxActive) {
		return use // stock is not the limit, so skip the scan
	}
	forFree := demandPerTicket*float64(max(0, r.supply.Left)) - float64(len(r.pending))
	for _, s := range r.state.Inside {
		if s.Admitted > at-r.set.PassLife.Milliseconds() {
			use--
			if s.Admitted > r.pacer.sales.declined {
				forFree--
			}
		}
	}
	return max(use, forFree)
}

const (
	unsoldTimeout  = 30_000 // ms without a sale of available tickets before more visitors are called
	salesPrior     = 5      // passes that are assumed to have taken one ticket each
	salesPasses    = 1000   // passes that the average of tickets per pass covers
	ticketsPerPass = 8      // bounds that average, because an operator may also withdraw tickets
)

// sales tracks how quickly available tickets are taken.
type sales struct {
	known    bool
	left     int64  // at the last observation
	granted  uint64 // passes granted at the last observation
	takenAt  int64  // ms when a ticket was last taken, or none was free
	declined int64  // visitors admitted until then have left the free tickets untaken

	tickets, passes float64 // taken and granted while tickets were free
}

func (s *sales) observe(at int64, supply *Supply, granted uint64) {
	if supply == nil {
		s.known = false
		return
	}
	switch {
	case !s.known || s.left <= 0:
		s.takenAt, s.declined = at, 0
	case supply.Left < s.left:
		s.takenAt = at
	case at >= s.takenAt+unsoldTimeout:
		s.declined = at - unsoldTimeout
	}
	if s.known && s.left > 0 {
		s.tickets = max(0, s.tickets+float64(s.left-supply.Left))
		if s.passes += float64(granted - s.granted); s.passes > salesPasses {
			s.tickets, s.passes = s.tickets*salesPasses/s.passes, salesPasses
		}
	}
	s.known, s.left, s.granted = true, supply.Left, granted
}

// ticketsPerPlace returns the average number of tickets taken per place that the frontier has passed, or 0 if that is
// at most one.
func (r *Room) ticketsPerPlace() float64 {
	s := &r.pacer.sales
	n := min((s.tickets+salesPrior)/(s.passes+salesPrior), ticketsPerPass) * r.pacer.turnout.share()
	if n <= 1 {
		return 0
	}
	return math.Round(n*100) / 100
}
