package shed

import "time"

const (
	cutFactor       = 0.9  // multiplies the share when Target is exceeded
	hardCutFactor   = 0.75 // used instead above hardCutRatio × Target
	hardCutRatio    = 4
	restoreFactor   = 1.05 // multiplies the share when all queues are short; restoreStep is then added
	restoreStep     = 0.01
	minTrafficRatio = 20  // a class is cut only if it has at least 1 in this many admitted requests
	maxCatchUp      = 200 // limit of missed intervals to process at once; enough to restore any share
)

// share admits a given fraction of one priority class's requests during load shedding, without randomness.
type share struct {
	fraction float64 // 0 to 1
	credit   float64 // accumulated fraction of a request, below 1
	entered  int     // admitted in this interval
}

// take reports whether the next request is admitted.
func (s *share) take() bool {
	if s.fraction < 1 {
		if s.credit += s.fraction; s.credit < 1 {
			return false
		}
		s.credit--
	}
	s.entered++
	return true
}

// advance moves the load shedder's clock to now, and updates the admitted fractions once for each elapsed interval, up
// to maxCatchUp times. The clock never moves backwards.
func (g *Gate) advance(now time.Duration) {
	g.now = max(g.now, now)
	passed := int((g.now - g.intervalStart) / g.config.Interval)
	for range min(passed, maxCatchUp) {
		g.adjustShares()
	}
	if passed > 0 {
		g.intervalStart = g.now
	}
}

// adjustShares updates the admitted fraction of each priority class at the end of an interval.
func (g *Gate) adjustShares() {
	standing := [pools]time.Duration{}
	for i := range g.pools {
		p := &g.pools[i]
		g.updateMinAge(p)
		if p.minAge > g.config.Target && p.minAge >= p.prevMinAge { // a shrinking queue needs no further cut
			standing[i] = p.minAge
		}
		p.belowTarget = p.minAge <= g.config.Target
		p.prevMinAge, p.seen = p.minAge, false
	}
	switch {
	case standing[work] > 0:
		g.cutLowest(standing[work])
	case standing[reads] > 0:
		g.cutShare(Browse, standing[reads])
	case g.pools[work].belowTarget && g.pools[reads].belowTarget:
		g.restore()
	}
	for c := range g.share {
		g.share[c].entered = 0
	}
}

// cutLowest reduces the admitted fraction of the lowest priority class that has significant traffic. Shedding a class
// with few requests would not relieve the overload.
func (g *Gate) cutLowest(age time.Duration) {
	total := 0
	for c := range g.share {
		total += g.share[c].entered
	}
	for c := Browse; c < Operate; c++ {
		s := &g.share[c]
		if s.fraction > minShares[c] && s.entered*minTrafficRatio >= total && s.entered > 0 {
			g.cutShare(c, age)
			return
		}
	}
}

func (g *Gate) cutShare(c Class, age time.Duration) {
	by := cutFactor
	if age > hardCutRatio*g.config.Target {
		by = hardCutFactor
	}
	g.share[c].fraction = max(minShares[c], g.share[c].fraction*by)
}

// restore raises the admitted fraction of the highest priority class that is currently being shed.
func (g *Gate) restore() {
	for c := Operate - 1; c >= Browse; c-- {
		if s := &g.share[c]; s.fraction < 1 {
			s.fraction = min(1, s.fraction*restoreFactor+restoreStep)
			return
		}
	}
}

// Numbers is a snapshot of the load shedder's state, for metrics.
type Numbers struct {
	Share   [classes]float64        // admitted fraction, 0 to 1
	Waiting [classes]int            // queued requests
	Shed    [classes][reasons]int64 // cumulative rejections, by Reason
	Busy    [2]int                  // slots in use: Browse, then all other classes
	Oldest  time.Duration           // age of the oldest waiting request
}

// Numbers returns the current state.
func (g *Gate) Numbers(now time.Duration) (n Numbers) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.advance(now)
	for c := range g.share {
		n.Share[c], n.Waiting[c] = g.share[c].fraction, g.queues[c].len()
	}
	for i := range g.pools {
		n.Busy[i] = g.pools[i].busy
		n.Oldest = max(n.Oldest, g.oldest(&g.pools[i]))
	}
	n.Shed = g.shed
	return n
}
