package crowd

import (
	"encoding/binary"
	"time"

	"ticketrush/room"
)

// The timeline of the simulated website's traffic, in milliseconds: a quiet phase, a surge, and a second quiet phase
// that begins when the queue has drained.
const (
	trafficStart = 2000 // every edge has synced by then
	surgeStart   = 90_000
	surgeEnd     = surgeStart + 20_000
	quietAfter   = 120_000 // length of the second quiet phase
)

// Arrival rates, as multiples of the room's admission rate.
const (
	surgeLoad      = 3
	cookielessLoad = 2
)

const (
	sitePass = 40 * time.Second // longer than a provisional pass
	siteStay = 2 * time.Minute
)

// SiteResult holds the measurements of the site scenario.
type SiteResult struct {
	Visits, Cookieless           int // visits by browsers; requests by clients without cookies
	Direct, Provisional, Claimed int // admissions; Direct includes Provisional
	Redirects                    int // redirects that test a browser's cookie support
	ActiveRequests, Rejected     int // requests within the maximum stay
	Lost, Replaced, Streams      int // lost responses with a new pass; expired passes that were replaced; streams
	Released, Lapsed             int // released passes; claims with a lapsed rank
	MostProvisional              int // peak number of provisional slots
	MostMoves                    int // peak frontier moves per second from direct admissions

	// The peak rate of first requests at the site over ten seconds, as a fraction of the room's rate.
	PeakRate, PeakProvisionalRate float64

	// Waiting pages that browsers got before the surge, until the queue had drained, and afterwards.
	QueuedBefore, QueuedDuring, QueuedAfter int

	Drain    time.Duration // from the end of the surge until no visitor waited
	Recovery time.Duration // from then until the last waiting page
}

// site is the state of the site scenario.
type site struct {
	w       *World
	check   siteChecks
	result  SiteResult
	idle    []*browser // browsers that may return; their passes have expired
	tids    uint64
	drained moment // 0 until the queue of the surge has drained
}

func newSite(w *World) *site {
	s := &site{w: w}
	s.check = newSiteChecks(s)
	return s
}

func siteSettings(cfg Config) room.Settings {
	return room.Settings{Rate: cfg.Rate, MaxActive: cfg.MaxActive, PassLife: sitePass, StayMax: siteStay}.WithDefaults()
}

// smallSites returns four configurations that take about two seconds each: a rate-limited and a slot-limited site, each
// with and without faults.
func smallSites(seed uint64) (sites []Config) {
	for _, calm := range []bool{true, false} {
		sites = append(sites,
			Config{Seed: seed, Site: true, Calm: calm, Edges: 3, Rate: 20, MaxActive: 2000, Load: 0.6},
			Config{Seed: seed, Site: true, Calm: calm, Edges: 3, Rate: 20, MaxActive: 400, Load: 0.15})
	}
	return sites
}

func (s *site) run() *Result {
	w := s.w
	w.start()
	if !w.cfg.Calm {
		w.scheduleSiteFaults()
	}
	s.arrivals(trafficStart, s.browserLoad, s.startVisit)
	s.arrivals(trafficStart, func() float64 { return cookielessLoad }, s.sendCookieless)
	w.after(1000, s.runChecks)
	w.runUntil(func() bool { return s.drained > 0 && w.now >= s.drained+quietAfter })
	s.check.finish()
	c := &w.check
	return &Result{
		Config: w.cfg, Violations: c.failed, Fails: c.fails, Hash: w.runHash.Sum64(), Simulated: w.now.duration(),
		Faults: c.faults, MostInside: c.peakInside, Looks: c.samples, Site: &s.result,
	}
}

func (s *site) browserLoad() float64 {
	if s.w.now >= surgeStart && s.w.now < surgeEnd {
		return surgeLoad
	}
	return s.w.cfg.Load
}

// arrivals schedules calls of the arrive callback as a Poisson process that starts at the given millisecond.
func (s *site) arrivals(at float64, load func() float64, arrive func()) {
	s.w.at(moment(at), event{any: func() {
		arrive()
		s.arrivals(at+1000*s.w.rng.ExpFloat64()/(load()*s.w.cfg.Rate), load, arrive)
	}})
}

// runChecks runs the periodic checks, and detects when the queue has drained.
func (s *site) runChecks() {
	w := s.w
	s.check.slots()
	w.check.resume()
	if s.drained == 0 && w.now >= surgeEnd && w.owner.up && s.queueIsEmpty() {
		s.drained, s.result.Drain = w.now, (w.now - surgeEnd).duration()
	}
	w.after(1000, s.runChecks)
}

// queueIsEmpty reports whether every place has been called, and the visitors who are still claiming a pass can be
// admitted within one second.
func (s *site) queueIsEmpty() bool {
	d := s.w.owner.room.Document(s.w.now.time())
	return d.Waiting == 0 && (len(d.Backlog) == 0 || float64(d.Backlog[len(d.Backlog)-1].Count) <= d.Rate)
}

func (s *site) newTid() (tid room.Tid) {
	s.tids++
	binary.BigEndian.PutUint64(tid[:], s.tids)
	return tid
}

func (s *site) chance(share float64) bool { return s.w.rng.Float64() < share }
