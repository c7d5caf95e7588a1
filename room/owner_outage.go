package room

import "math/bits"

// Thresholds of outage detection. Visitors who do not request a pass once the frontier has passed them have either left
// or are cut off, as in an outage of a CDN. The owner distinguishes the two cases by the traffic of the other waiting
// visitors, whose polls also stop during an outage.
const (
	outageSilence = 2000    // ms without a visitor, beyond idleAfter, that start an outage
	outageMax     = 120_000 // ms after which a silent queue is taken to be abandoned
	steadyWindow  = 10      // seconds before the silence that are examined
	steadySeconds = 9       // how many of them must have had a visitor; in sparser traffic, silence is normal
)

// traffic detects outages: a sudden silence of all visitors after steady requests.
type traffic struct {
	last      int64  // ms of the last visitor request
	active    uint64 // bit n is set if there was a visitor n seconds before last
	recovered int64  // ms until which visitors are still backing off from the last outage
}

// note records a visitor request.
func (t *traffic) note(at int64) {
	if at < t.last {
		return
	}
	if t.silent(at) {
		// Clients double their retry delay, so they return within the outage's own length.
		t.recovered = max(t.recovered, at+at-t.last+outageSilence)
	}
	t.active = t.active<<(at/1000-t.last/1000) | 1
	t.last = at
}

func (t *traffic) silent(at int64) bool { return t.silentFor(at, outageSilence) }

func (t *traffic) silentFor(at, ms int64) bool {
	steady := bits.OnesCount64(t.active&(1<<steadyWindow-1)) >= steadySeconds
	return steady && at-t.last >= ms && at-t.last < outageMax
}

// disrupted reports whether an outage, or the recovery from one, is in progress.
func (t *traffic) disrupted(at int64) bool { return t.silent(at) || at < t.recovered }

// suspect reports whether an outage may be in progress. Unlike traffic.disrupted, it is also true during a silence that
// is too short to count as an outage yet.
func (t *traffic) suspect(at int64) bool { return t.silentFor(at, outageSilence/4) || at < t.recovered }

// watchTraffic detects outages, and excludes the places that the frontier passed just before one from the show rate
// (the fraction of visitors who claim).
func (l *pacer) watchTraffic(at int64) {
	if !l.traffic.silent(at) {
		return
	}
	for i := range l.seconds {
		if s := &l.seconds[i]; s.at >= (l.traffic.last-idleAfter)/1000-showDelay {
			s.outage = true
		}
	}
}
