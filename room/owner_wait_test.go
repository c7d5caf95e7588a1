package room

import (
	"testing"
	"time"
)

// waitRatios returns the ratios of estimated to actual wait for the polls between from and to, and the last time at
// which a wait was unknown. It ignores polls less than 20 s before admission.
func (s *queueSim) waitRatios(from, to time.Duration) (ratios []float64, lastUnknown time.Duration) {
	for _, v := range s.visitors {
		if !v.noShow && v.entered.IsZero() {
			s.t.Fatalf("visitor %v has not entered", v.tid)
		}
		for _, look := range v.polls {
			at, actual := look.at.Sub(start), v.entered.Sub(look.at)
			switch {
			case actual < 20*time.Second || at < from || at >= to:
			case look.Wait == 0 && look.Standing != StandingEligible:
				lastUnknown = max(lastUnknown, at)
			default:
				ratios = append(ratios, look.Wait.Seconds()/actual.Seconds())
			}
		}
	}
	return ratios, lastUnknown
}

func TestEstimatedWaitMatchesRealWait(t *testing.T) {
	t.Parallel()
	const end, unknownFor = 5 * time.Minute, 30 * time.Second
	plain := func(s *queueSim) { s.arrive(257, 0.3, 0) }
	for _, c := range []struct {
		name    string
		set     Settings
		arrive  func(*queueSim)
		periods [][2]time.Duration // the median is checked for each
	}{
		{"rate", Settings{Rate: 1}, plain, [][2]time.Duration{{0, end}, {unknownFor, end}}},
		{"slots", Settings{Rate: 10, MaxActive: 25}, func(s *queueSim) {
			s.stay = func() time.Duration { return s.between(10*time.Second, 30*time.Second) }
			plain(s)
		}, [][2]time.Duration{{0, end}, {0, 10 * time.Second}, {0, time.Minute}, {time.Minute, end}}},
		{"late settlers behind the frontier", Settings{Rate: 1}, func(s *queueSim) {
			s.arrive(100, 0, 45*time.Second)
			s.arrive(150, 0.3, 0)
		}, [][2]time.Duration{{0, end}, {50 * time.Second, end}}},
		{"late settlers ahead of the frontier", Settings{Rate: 1}, func(s *queueSim) {
			s.arrive(80, 0.3, 0)
			s.arrive(100, 0, 45*time.Second)
			s.run(2 * time.Second)
			s.arrive(80, 0.3, 0)
		}, [][2]time.Duration{{50 * time.Second, end}}}, // before they settle, the room does not know of them
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			eachSeed(t, func(t *testing.T, seed uint64) {
				s := newQueueSim(t, seed, c.set)
				c.arrive(s)
				s.run(end)
				for _, p := range c.periods {
					ratios, lastUnknown := s.waitRatios(p[0], p[1])
					if len(ratios) == 0 && p[1] <= unknownFor {
						continue
					}
					m := median(ratios)
					t.Logf("%v to %v: median %.2f of %d polls, last unknown at %v", p[0], p[1], m, len(ratios), lastUnknown)
					if m < 0.75 || m > 1.33 || lastUnknown > unknownFor {
						t.Errorf("want a median of 0.75 to 1.33, and no unknown wait after %v", unknownFor)
					}
				}
			})
		})
	}
}
