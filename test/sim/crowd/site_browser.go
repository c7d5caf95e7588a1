package crowd

import "ticketrush/room"

// The behaviour of browsers. Times are in milliseconds.
const (
	shareReturning = 0.25 // of visits: by a browser with old cookies
	shareAssets    = 0.5  // of pages: followed by a request for an asset at once
	shareStream    = 0.02 // of requests: open a stream, and send nothing else while it lasts
	shareRelease   = 0.5  // of visits: end on the release page; the others idle out
	shareLong      = 0.02 // of visits: last longer than stay
	shareLost      = 0.03 // of responses with a new pass

	meanVisit    = 12_000
	meanPatience = 60_000 // mean wait of the visitors who give up
	// thinkMax is the longest pause of an active visitor: 0.6 of a pass's TTL. A longer pause could outlast the pass: a
	// request renews a pass only after a quarter of its TTL, and the pass that replaces a lost one may have only 7/8 of a
	// TTL.
	thinkMax             = 24_000
	streamMin, streamMax = 45_000, 80_000 // longer than a pass
)

// passCookie is a signed pass.
type passCookie struct {
	room.Session
	tid room.Tid
	// first is true until the first request with a newly issued pass reaches the site. A failed request also clears it,
	// because the room cannot rate-limit a client's retries.
	first bool
}

// placeCookie is a signed place.
type placeCookie struct {
	tid     room.Tid
	rank    uint64
	settled bool
}

// browser is a client of the site. It sends one request at a time.
type browser struct {
	s          *site
	edge       *edge
	cookieless bool
	pass       *passCookie
	place      *placeCookie
	page       page   // the page being loaded
	active     bool   // was served and has not left since
	length     moment // duration of the visit
	leaves     moment // end of the visit; 0 until first served
	givesUp    moment // when it stops waiting
}

// page is the kind of page that a browser requests.
type page uint8

const (
	pageOrdinary page = iota
	pageStream
	pageRelease
)

func (s *site) anyEdge() *edge { return s.w.edges[s.w.rng.IntN(len(s.w.edges))] }

// startVisit starts a visit by a new browser, or by one that returns with its cookies.
func (s *site) startVisit() {
	rng := s.w.rng
	b := &browser{s: s}
	if n := len(s.idle); n > 0 && s.chance(shareReturning) {
		i := rng.IntN(n)
		b, s.idle[i] = s.idle[i], s.idle[n-1]
		s.idle = s.idle[:n-1]
	}
	b.edge, b.page, b.leaves, b.length = s.anyEdge(), pageOrdinary, 0, moment(meanVisit*rng.ExpFloat64())
	if s.chance(shareLong) {
		b.length += ms(siteStay)
	}
	s.result.Visits++
	b.load()
}

// sendCookieless sends one request from a client without cookies. It ignores the response, because following a redirect
// would change nothing.
func (s *site) sendCookieless() {
	b := &browser{s: s, edge: s.anyEdge(), cookieless: true}
	if s.chance(shareStream) {
		b.page = pageStream
	}
	s.result.Cookieless++
	b.send((*request).guard, func(status) {})
}

// send passes a request to a handler of the browser's edge, and stores the cookies of the response.
func (b *browser) send(handler func(*request), then func(status)) {
	s := b.s
	r := &request{s: s, b: b, k: b.edge.keeper, place: b.place}
	r.respond = func(st status) {
		switch {
		case !r.k.running():
			st, b.edge = statusFailed, s.anyEdge()
		case b.cookieless:
		case r.newPass && s.chance(shareLost):
			st = statusFailed
			s.result.Lost++
		default:
			if b.place = r.place; r.newPass {
				b.pass = r.pass
			}
		}
		if st == statusFailed && b.pass != nil {
			b.pass.first = false
		}
		s.w.after(s.w.between(5, 40), func() { then(st) })
	}
	if !r.k.running() {
		r.respond(statusFailed)
		return
	}
	handler(r)
}

// load requests the current page.
func (b *browser) load() { b.send((*request).guard, b.loaded) }

func (b *browser) loaded(st status) {
	w := b.s.w
	switch st {
	case statusServed:
		b.browse()
	case statusStreamEnded:
		b.page = pageOrdinary
		b.load()
	case statusToEnter:
		b.s.result.Redirects++
		b.send((*request).enter, b.loaded)
	case statusToPage:
		b.load()
	case statusQueued:
		b.s.check.queued()
		if b.givesUp = noLimit; b.s.chance(shareGiveUp) {
			b.givesUp = w.now + moment(meanPatience*w.rng.ExpFloat64())
		}
		w.after(w.between(100, 500), b.poll)
	case statusFailed:
		w.after(w.between(500, 3000), b.load)
	}
}

// browse chooses the next step after the site has served a page.
func (b *browser) browse() {
	s, w := b.s, b.s.w
	if b.leaves == 0 {
		b.leaves = w.now + b.length
	}
	over := w.now >= b.leaves
	if b.page == pageRelease || over && !s.chance(shareRelease) {
		b.leave()
		return
	}
	b.active, b.page = true, pageOrdinary
	pause := w.between(0, 200)
	if !s.chance(shareAssets) {
		pause = min(thinkMax, moment(thinkMax/3*w.rng.ExpFloat64()))
	}
	switch {
	case over:
		b.page = pageRelease
	case s.chance(shareStream):
		b.page = pageStream
	}
	w.after(pause, b.load)
}

// leave ends a visit. The browser may return once its pass has expired.
func (b *browser) leave() {
	b.active = false
	b.s.w.after(ms(sitePass), func() { b.s.idle = append(b.s.idle, b) })
}

// poll makes one status request from the waiting page and schedules the next.
func (b *browser) poll() {
	w := b.s.w
	if w.now > b.givesUp {
		return
	}
	b.send((*request).poll, func(st status) {
		if st == statusToPage {
			b.load()
			return
		}
		next := moment(1000)
		if st == statusQueued && b.place != nil {
			next = ms(b.edge.room.Look(b.edge.clock(), b.place.rank).NextPoll)
		}
		w.after(w.between(next*3/4, next*5/4), b.poll)
	})
}
