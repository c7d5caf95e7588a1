package rush

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/client/shop"
)

// fakeShop is an in-memory deployment for testing the fans. It behaves correctly except for the faults that a test
// injects.
type fakeShop struct {
	seats  int
	faults map[string]bool

	mu           sync.Mutex // guards the fields below
	taken        map[int]string
	holds        map[string]*shopHold
	orders       map[string]*shopOrder
	keys         map[string]string    // results by idempotency key
	passes       map[string]time.Time // expiry time by pass
	claims       int
	leaves       int
	peakInside   int
	holdRequests int
}

type shopHold struct {
	seats []int
	until time.Time
	order string
}

type shopOrder struct {
	hold, state string
	lines       []shop.Line
}

const (
	shopSlots = 60
	shopPass  = 3 * time.Second
)

func newShop(t *testing.T, seats int, faults ...string) (*fakeShop, string) {
	t.Helper()
	s := &fakeShop{seats: seats, faults: map[string]bool{}, taken: map[int]string{}, holds: map[string]*shopHold{},
		orders: map[string]*shopOrder{}, keys: map[string]string{}, passes: map[string]time.Time{}}
	for _, f := range faults {
		s.faults[f] = true
	}
	mux := http.NewServeMux()
	for pattern, h := range map[string]func(*http.Request) (int, any){
		"POST /.wr/v1/demo/join": func(*http.Request) (int, any) {
			return 200, shop.Standing{Rank: "1", State: "eligible"}
		},
		"GET /.wr/v1/demo/frontier": func(*http.Request) (int, any) {
			return 200, shop.Frontier{Rate: 500, Inside: s.inside(), MaxActive: shopSlots}
		},
		"POST /.wr/v1/demo/claim": s.claim,
		"POST /.wr/v1/demo/leave": s.leave,
		"GET /v1/events/demo": func(*http.Request) (int, any) {
			return 200, shop.Event{ID: "evt_1", Slug: "demo", Name: "Test", Room: "demo", Capacity: s.seats}
		},
		"GET /v1/events/demo/map":          s.seatMap,
		"GET /v1/events/demo/availability": s.availability,
		"POST /v1/events/demo/holds":       s.hold,
		"DELETE /v1/holds/{id}":            s.release,
		"POST /v1/holds/{id}/order":        s.order,
		"GET /v1/orders/{id}":              s.getOrder,
		"POST /v1/orders/{id}/cancel":      s.cancel,
		"POST /v1/orders/{id}/payments":    s.payment,
		"GET /v1/holds/{id}":               s.getHold,
		"GET /sandbox/pay/{id}":            func(*http.Request) (int, any) { return 200, nil },
		"POST /sandbox/pay/{id}":           s.press,
		"GET /v1/orders/{id}/tickets":      s.tickets,
	} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			s.mu.Lock()
			status, body := h(r)
			s.mu.Unlock()
			w.Header().Set("Content-Type", "application/json")
			if status >= 400 {
				w.Header().Set("Content-Type", "application/problem+json")
			}
			if status == 503 {
				w.Header().Set("X-Stockd-Retry-After-Ms", "1")
			}
			if pass, ok := body.(*http.Cookie); ok {
				http.SetCookie(w, pass)
				body = map[string]string{"state": "admitted"}
			}
			w.WriteHeader(status)
			if body != nil {
				_ = json.NewEncoder(w).Encode(body)
			}
		})
	}
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return s, server.URL
}

func problemOf(status int, kind string) (int, any) {
	return status, map[string]any{"type": "/problems/" + kind, "title": kind, "status": status}
}

func (s *fakeShop) inside() int {
	maps.DeleteFunc(s.passes, func(_ string, expires time.Time) bool { return time.Now().After(expires) })
	return len(s.passes)
}

func (s *fakeShop) claim(*http.Request) (int, any) {
	if s.inside() >= shopSlots {
		return 202, shop.Standing{Rank: "1", State: "eligible", NextPollMs: 50}
	}
	s.claims++
	pass := uuid.NewString()
	s.passes[pass] = time.Now().Add(shopPass)
	s.peakInside = max(s.peakInside, s.inside())
	return 201, &http.Cookie{Name: "pass", Value: pass, Path: "/"}
}

func (s *fakeShop) leave(r *http.Request) (int, any) {
	if pass, err := r.Cookie("pass"); err == nil {
		delete(s.passes, pass.Value)
	}
	s.leaves++
	return 204, nil
}

func (s *fakeShop) seatMap(*http.Request) (int, any) {
	type seat struct {
		ID string `json:"id"`
		C  int    `json:"c"`
	}
	var list []seat
	for i := range s.seats {
		list = append(list, seat{ID: fmt.Sprintf("N-1-%d", i)})
	}
	return 200, map[string]any{"segments": []map[string]any{{"segment": 1, "section": "N", "seats": list}}}
}

func (s *fakeShop) expire() {
	for id, h := range s.holds {
		if h.order == "" && time.Now().After(h.until) {
			s.free(id)
		}
	}
}

func (s *fakeShop) free(id string) {
	for _, i := range s.holds[id].seats {
		delete(s.taken, i)
	}
	delete(s.holds, id)
}

func (s *fakeShop) availability(*http.Request) (int, any) {
	s.expire()
	held, sold := 0, 0
	states := make([]byte, (s.seats+3)/4)
	for i := range 4 * len(states) {
		if _, taken := s.taken[i]; taken || i >= s.seats {
			states[i/4] |= 1 << (2 * (i % 4))
		}
	}
	for _, id := range s.taken {
		if h := s.holds[id]; h != nil && h.order != "" && s.orders[h.order].state == "issued" {
			sold++
		} else {
			held++
		}
	}
	if s.faults["sell beyond capacity"] && sold > 0 {
		sold += s.seats
	}
	if s.faults["count no sales"] {
		sold = 0
	}
	return 200, map[string]any{"seats": map[string][]byte{"1": states},
		"totals": map[string]int{"Capacity": s.seats, "Free": s.seats - held - sold, "Held": held, "Sold": sold}}
}

func (s *fakeShop) hold(r *http.Request) (int, any) {
	s.expire()
	if s.faults["expire passes"] {
		delete(s.faults, "expire passes")
		return problemOf(403, "admission-required")
	}
	var w shop.HoldRequest
	_ = json.NewDecoder(r.Body).Decode(&w)
	if s.holdRequests++; s.holdRequests%7 == 0 {
		return problemOf(503, "segment-moving")
	}
	var seats []int
	for _, item := range w.Items {
		var i int
		_, _ = fmt.Sscanf(item.Seat, "N-1-%d", &i)
		if _, taken := s.taken[i]; taken {
			return problemOf(409, "seat-taken")
		}
		seats = append(seats, i)
	}
	for i := 0; w.Best != nil && i < s.seats && len(seats) < w.Best.Quantity; i++ {
		// Every tenth seat is accessible, so best-available skips it unless the request needs one.
		if _, taken := s.taken[i]; !taken && (i%10 != 9 || w.Best.Accessible > 0) {
			seats = append(seats, i)
		}
	}
	if w.Best != nil && len(seats) < w.Best.Quantity {
		return problemOf(409, "all-held")
	}
	id := "hold_" + uuid.NewString()
	ttl := time.Minute
	if w.TTL > 0 {
		ttl = 30 * time.Millisecond // shortened to keep the test fast
	}
	s.holds[id] = &shopHold{seats: seats, until: time.Now().Add(ttl)}
	out := shop.Hold{ID: id, Token: "t", State: "held"}
	for _, i := range seats {
		s.taken[i] = id
		out.Items = append(out.Items, shop.Line{Seat: fmt.Sprintf("N-1-%d", i)})
	}
	if s.faults["lose holds"] && s.holdRequests%5 == 0 {
		s.free(id)
	}
	return 201, out
}

func (s *fakeShop) getHold(r *http.Request) (int, any) {
	if s.expire(); s.holds[r.PathValue("id")] == nil {
		return problemOf(410, "hold-expired")
	}
	return 200, shop.Hold{State: "held", ExpiresInS: 60}
}

func (s *fakeShop) release(r *http.Request) (int, any) {
	if s.holds[r.PathValue("id")] != nil {
		s.free(r.PathValue("id"))
	}
	return 204, nil
}

func (s *fakeShop) order(r *http.Request) (int, any) {
	s.expire()
	id := r.PathValue("id")
	h := s.holds[id]
	if h == nil {
		return problemOf(410, "hold-expired")
	}
	o := &shopOrder{hold: id, state: "pending_payment"}
	for _, i := range h.seats {
		o.lines = append(o.lines, shop.Line{Seat: fmt.Sprintf("N-1-%d", i)})
	}
	h.order = "ord_" + uuid.NewString()
	s.orders[h.order] = o
	return 201, shop.Order{ID: h.order, Token: "t", State: o.state, Lines: o.lines, Total: 100}
}

func (s *fakeShop) getOrder(r *http.Request) (int, any) {
	id := r.PathValue("id")
	o := s.orders[id]
	if o == nil {
		return problemOf(404, "not-found")
	}
	return 200, map[string]any{"id": id, "event": "demo", "state": o.state, "lines": o.lines}
}

func (s *fakeShop) cancel(r *http.Request) (int, any) {
	o := s.orders[r.PathValue("id")]
	o.state = "cancelled"
	s.free(o.hold)
	return 200, shop.Order{State: o.state}
}

func (s *fakeShop) payment(r *http.Request) (int, any) {
	id := r.PathValue("id")
	s.orders[id].state = "paying"
	return 201, shop.Payment{ID: "pay_1", PayURL: "/sandbox/pay/" + id}
}

func (s *fakeShop) press(r *http.Request) (int, any) {
	id := r.PathValue("id")
	o := s.orders[id]
	switch r.PostFormValue("action") {
	case "decline":
		o.state = "pending_payment"
	default:
		o.state = "issued"
	}
	return 200, nil
}

func (s *fakeShop) tickets(r *http.Request) (int, any) {
	var list []shop.Ticket
	for _, l := range s.orders[r.PathValue("id")].lines {
		if s.faults["sell twice"] {
			l.Seat = "N-1-0"
		}
		list = append(list, shop.Ticket{ID: "tkt_" + r.PathValue("id") + l.Seat, Seat: l.Seat})
	}
	if id := r.PathValue("id"); s.faults["forget sales"] && len(list)%2 == 0 {
		s.free(s.orders[id].hold)
		delete(s.orders, id)
	}
	return 200, map[string]any{"tickets": list}
}
