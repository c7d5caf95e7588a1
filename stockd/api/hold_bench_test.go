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

// instantNode grants every hold immediately, so that benchmarks measure only the API.
type instantNode struct {
	*stubNode
	catalog *node.Catalog
}

func (n *instantNode) Catalog() *node.Catalog { return n.catalog }

func (n *instantNode) Do(_ context.Context, cmd stock.Command) (stock.Answer, error) {
	hold := &stock.HoldView{ID: cmd.Hold, Event: cmd.Event, Segment: cmd.Segment, Generation: 1, State: stock.Held,
		Deadline: n.now().UnixMilli() + cmd.TTL, MaxExpires: n.now().UnixMilli() + cmd.MaxTTL}
	for i := range cmd.Ask.Quantity {
		hold.Seats = append(hold.Seats, stock.HeldSeat{Seat: stock.NewSeatID(cmd.Segment, 1+i)})
	}
	return stock.Answer{Code: stock.CodeOK, Hold: hold, Seq: 7}, nil
}

// discardWriter is a ResponseWriter that discards the body.
type discardWriter struct {
	header http.Header
	status int
}

func (w *discardWriter) Header() http.Header { return w.header }

func (w *discardWriter) WriteHeader(status int) { w.status = status }

func (w *discardWriter) Write(b []byte) (int, error) { return len(b), nil }

// holdSender returns a function that passes a hold with a new idempotency key directly to the handler.
func holdSender(t testing.TB, body string) (send func()) {
	w := newWorld(t)
	w.node.events[1].Room = ""
	fast := &instantNode{w.node, w.node.Catalog()}
	w.server.Shared.Node, w.server.holds.Node = fast, fast
	w.server.writes = rest.NewRateLimiter(1e9)
	handler := w.server.handler()
	return func() {
		r, _ := http.NewRequest(http.MethodPost, "/v1/events/demo/holds", strings.NewReader(body))
		r.RemoteAddr = "127.0.0.1:5000"
		r.Header = http.Header{"Content-Type": {"application/json"}, "Idempotency-Key": {uuid.NewString()}}
		answer := discardWriter{header: http.Header{}}
		handler.ServeHTTP(&answer, r)
		if answer.status != http.StatusCreated {
			t.Fatal(answer.status)
		}
	}
}

const oneOfArea = `{"items":[{"area":"floor","quantity":1}]}`

// BenchmarkHold measures the API's cost per hold, excluding HTTP parsing and the stock engine.
func BenchmarkHold(b *testing.B) {
	for name, body := range map[string]string{"area": oneOfArea, "best": `{"best_available":{"quantity":2}}`} {
		b.Run(name, func(b *testing.B) {
			send := holdSender(b, body)
			b.ReportAllocs()
			for b.Loop() {
				send()
			}
		})
	}
}
