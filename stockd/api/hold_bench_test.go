package api

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"github.com/google/uuid"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

// atOnce is a node that holds anything at once, so that what is measured is the API.
type atOnce struct {
	*stubNode
	catalog *node.Catalog
}

func (n *atOnce) Catalog() *node.Catalog { return n.catalog }

func (n *atOnce) Do(_ context.Context, cmd stock.Command) (stock.Answer, error) {
	hold := &stock.HoldView{ID: cmd.Hold, Event: cmd.Event, Segment: cmd.Segment, Generation: 1, State: stock.Held,
		Deadline: n.now().UnixMilli() + cmd.TTL, MaxExpires: n.now().UnixMilli() + cmd.MaxTTL}
	for i := range cmd.Ask.Quantity {
		hold.Seats = append(hold.Seats, stock.HeldSeat{Seat: stock.NewSeatID(cmd.Segment, 1+i)})
	}
	return stock.Answer{Code: stock.CodeOK, Hold: hold, Seq: 7}, nil
}

// nowhere is a writer of answers that nobody reads.
type nowhere struct {
	header http.Header
	status int
}

func (w *nowhere) Header() http.Header { return w.header }

func (w *nowhere) WriteHeader(status int) { w.status = status }

func (w *nowhere) Write(b []byte) (int, error) { return len(b), nil }

// newHolds returns a function that sends a hold with a fresh key, past HTTP itself.
func newHolds(t testing.TB, body string) (send func()) {
	w := newWorld(t)
	w.node.events[1].Room = ""
	fast := &atOnce{w.node, w.node.Catalog()}
	w.server.Shared.Node, w.server.holds.Node = fast, fast
	w.server.writes = rest.NewRateLimiter(1e9)
	handler := w.server.handler()
	return func() {
		r, _ := http.NewRequest(http.MethodPost, "/v1/events/demo/holds", strings.NewReader(body))
		r.RemoteAddr = "127.0.0.1:5000"
		r.Header = http.Header{"Content-Type": {"application/json"}, "Idempotency-Key": {uuid.NewString()}}
		answer := nowhere{header: http.Header{}}
		handler.ServeHTTP(&answer, r)
		if answer.status != http.StatusCreated {
			t.Fatal(answer.status)
		}
	}
}

const oneOfArea = `{"items":[{"area":"floor","quantity":1}]}`

// BenchmarkHold measures what the API does for a hold, from the parsed header to the written answer.
func BenchmarkHold(b *testing.B) {
	for name, body := range map[string]string{"area": oneOfArea, "best": `{"best_available":{"quantity":2}}`} {
		b.Run(name, func(b *testing.B) {
			send := newHolds(b, body)
			b.ReportAllocs()
			for b.Loop() {
				send()
			}
		})
	}
}

// A hold that reads its body twice, or reflects over its types each time, makes half as many allocations more.
func TestHoldsAllocateLittle(t *testing.T) {
	if buildFlags != nil {
		t.Skip("the race detector makes pools forget")
	}
	if n := testing.AllocsPerRun(200, newHolds(t, oneOfArea)); n > 130 {
		t.Errorf("%v allocations", n)
	}
}
