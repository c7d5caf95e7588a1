package rehearse

import (
	"sync"
	"time"

	"ticketrush/internal/waitpage"
)

// Totals are the counts of a rehearsal.
type Totals struct {
	Arrived      int `json:"arrived"`
	Admitted     int `json:"admitted"`     // visitors, each counted once
	Direct       int `json:"direct"`       // of those, admitted without the waiting page
	Requeued     int `json:"requeued"`     // waiting pages shown to visitors who had been admitted
	Waiting      int `json:"waiting"`      // now
	Inside       int `json:"inside"`       // now: admitted, and not finished
	PeakWaiting  int `json:"peak_waiting"` // simulated visitors on the waiting page
	Completed    int `json:"completed"`    // visitors who requested every URL
	Unprotected  int `json:"unprotected"`  // of those, without any admission
	GaveUp       int `json:"gave_up"`
	RoomEnded    int `json:"room_ended"`
	NeedsAccount int `json:"needs_account"`

	Challenged   int `json:"challenged"` // places for which the bot filter required a proof of work or a delay
	ProofsOfWork int `json:"proofs_of_work"`
	Renewals     int `json:"renewals"`

	Requests        int `json:"requests"`
	SiteErrors      int `json:"site_errors"`
	RoomErrors      int `json:"room_errors"`
	UnfinishedPages int `json:"unfinished_pages"` // due for over a second when the rehearsal stopped
	LateSteps       int `json:"late_steps"`       // started more than lateAfter after they were due
}

// lateAfter is the lag above which a step counts as late.
const lateAfter = 250 * time.Millisecond

// outcome is the way in which a visit ends.
type outcome int

const (
	completed outcome = iota
	gaveUp
	roomEnded
	needsAccount
)

// RoomStatus holds the counts that the room published. They include real visitors, and those of earlier rehearsals.
type RoomStatus struct {
	Waiting   int     `json:"waiting"`
	Inside    int     `json:"inside"`
	MaxActive int     `json:"max_active"`
	Rate      float64 `json:"rate"`
}

// second holds the events of one second. Latency and lag belong to the second in which the request was due.
type second struct {
	arrived, admitted, requests, siteErrors, roomErrors int
	waitingChange, insideChange                         int
	status                                              *RoomStatus
	wait, site, room, lag                               histogram
}

// pageStats holds the results of one URL.
type pageStats struct {
	latency histogram
	errors  int
}

// errorKey groups errors. The source is a URL, or roomSource.
type errorKey struct{ source, cause string }

const (
	roomSource = "waiting room"
	causesMax  = 50 // distinct errors; a server could otherwise fill the memory with texts
)

// recorder collects the measurements. It is safe for concurrent use.
type recorder struct {
	start time.Time
	urls  []string

	mu                                    sync.Mutex // guards the fields below
	totals                                Totals
	seconds                               []*second
	pages                                 []pageStats
	errors                                map[errorKey]int
	wait, unfinishedWait, site, room, lag histogram
}

func newRecorder(urls []string) *recorder {
	return &recorder{start: time.Now(), urls: urls, pages: make([]pageStats, len(urls)), errors: map[errorKey]int{}}
}

// now returns the time since the start.
func (r *recorder) now() time.Duration { return time.Since(r.start) }

// update calls change with the lock held, and with the current second.
func (r *recorder) update(change func(*Totals, *second)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change(&r.totals, r.secondAt(r.now()))
}

func (r *recorder) secondAt(at time.Duration) *second {
	for int(at/time.Second) >= len(r.seconds) {
		r.seconds = append(r.seconds, new(second))
	}
	return r.seconds[at/time.Second]
}

func (r *recorder) recordRequest() {
	r.update(func(t *Totals, s *second) { t.Requests++; s.requests++ })
}

func (r *recorder) recordArrival() {
	r.update(func(t *Totals, s *second) { t.Arrived++; s.arrived++ })
}

func (r *recorder) recordLag(due time.Duration) {
	lag := r.now() - due
	r.update(func(t *Totals, _ *second) {
		r.lag.add(lag)
		r.secondAt(due).lag.add(lag)
		if lag > lateAfter {
			t.LateSteps++
		}
	})
}

func (t *Totals) moveWaiting(s *second, by int) {
	t.Waiting += by
	s.waitingChange += by
	t.PeakWaiting = max(t.PeakWaiting, t.Waiting)
}

func (t *Totals) moveInside(s *second, by int) {
	t.Inside += by
	s.insideChange += by
}

// recordQueueing records that a visitor got the waiting page.
func (r *recorder) recordQueueing(wasInside, wasAdmitted bool) {
	r.update(func(t *Totals, s *second) {
		t.moveWaiting(s, 1)
		if wasInside {
			t.moveInside(s, -1)
		}
		if wasAdmitted {
			t.Requeued++
		}
	})
}

// recordAdmission records an admission. Only a visitor's first one counts towards the waits.
func (r *recorder) recordAdmission(wait time.Duration, direct, first bool) {
	r.update(func(t *Totals, s *second) {
		s.admitted++
		t.moveInside(s, 1)
		if !direct {
			t.moveWaiting(s, -1)
		}
		if !first {
			return
		}
		t.Admitted++
		if direct {
			t.Direct++
		}
		r.wait.add(wait)
		s.wait.add(wait)
	})
}

func (r *recorder) recordDeparture(o outcome, wasWaiting, wasInside, wasAdmitted bool) {
	r.update(func(t *Totals, s *second) {
		*[...]*int{completed: &t.Completed, gaveUp: &t.GaveUp, roomEnded: &t.RoomEnded, needsAccount: &t.NeedsAccount}[o]++
		if o == completed && !wasAdmitted {
			t.Unprotected++
		}
		if wasWaiting {
			t.moveWaiting(s, -1)
		}
		if wasInside {
			t.moveInside(s, -1)
		}
	})
}

// recordPage records a request for the site. Failed requests count towards the latency too.
func (r *recorder) recordPage(page int, due time.Duration, err error) {
	latency := r.now() - due
	r.update(func(t *Totals, s *second) {
		r.site.add(latency)
		r.secondAt(due).site.add(latency)
		r.pages[page].latency.add(latency)
		if err != nil {
			t.SiteErrors++
			s.siteErrors++
			r.pages[page].errors++
			r.countError(r.urls[page], err)
		}
	})
}

func (r *recorder) recordUnfinishedPage(page int, due time.Duration) {
	r.recordPage(page, due, nil)
	if r.now()-due > time.Second {
		r.update(func(t *Totals, _ *second) { t.UnfinishedPages++ })
	}
}

func (r *recorder) recordUnfinishedWait(since time.Duration) {
	r.update(func(*Totals, *second) { r.unfinishedWait.add(r.now() - since) })
}

func (r *recorder) recordRoomResponse(due time.Duration, err error) {
	latency := r.now() - due
	r.update(func(*Totals, *second) {
		r.room.add(latency)
		r.secondAt(due).room.add(latency)
	})
	if err != nil {
		r.recordRoomError(err)
	}
}

func (r *recorder) recordRoomError(err error) {
	r.update(func(t *Totals, s *second) {
		t.RoomErrors++
		s.roomErrors++
		r.countError(roomSource, err)
	})
}

func (r *recorder) countError(source string, err error) {
	key := errorKey{source, describe(err)}
	if r.errors[key] == 0 && len(r.errors) >= causesMax {
		key.cause = "other errors"
	}
	r.errors[key]++
}

func (r *recorder) recordRoomStatus(doc *waitpage.Frontier) {
	r.update(func(_ *Totals, s *second) { s.status = &RoomStatus{doc.Waiting, doc.Inside, doc.MaxActive, doc.Rate} })
}
