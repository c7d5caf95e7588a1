package api

import (
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/events"
	"ticketrush/stockd/internal/rest/holds"
	"ticketrush/stockd/internal/rest/orders"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/stock"
)

// FuzzDecode checks that the decoders accept only valid JSON and fail only with problems, and that the stock engine
// accepts every hold request that passes validation.
func FuzzDecode(f *testing.F) {
	for _, seed := range []string{
		`{"items":[{"seat":"N-1-1","type":"adult"}],"on_conflict":"nearest","ttl_s":60}`,
		`{"items":[{"area":"floor","quantity":2}]}`,
		`{"best_available":{"quantity":4,"categories":["A"],"together":"any","orphans":"never","accessible":1}}`,
		`{"extend":true}`, `{"state":"paused"}`,
		`{"buyer":{"name":"x","email":"a@b"}}`, `{"provider":"sandbox","return_url":"/"}`, `{"a":{"a":[[[]]]}}`, `null`,
		`1e99`, `"\ud800"`, "\xff",
		`{"slug":"a","name":"b","starts_at":"2026-12-24T19:00:00Z","prices":[{"category":"A","type":"adult","face":1}],` +
			`"limits":{"tid":1}}`,
	} {
		f.Add([]byte(seed))
	}
	w := newWorld(f)
	ev := w.node.events[1]
	f.Fuzz(func(t *testing.T, body []byte) {
		for _, to := range []any{&holds.HoldBody{}, &holds.HoldChangeBody{}, &orders.OrderBody{}, &orders.PaymentBody{},
			&events.EventBody{}, &events.EventChangeBody{}} {
			err := rest.DecodeJSON(body, to)
			var p *problem.Problem
			if err != nil && !errors.As(err, &p) {
				t.Fatalf("%T: %v is not a Problem", to, err)
			}
			if err == nil && !json.Valid(body) {
				t.Fatalf("%T: accepted invalid JSON", to)
			}
		}
		var b holds.HoldBody
		if rest.DecodeJSON(body, &b) != nil {
			return
		}
		want, err := b.Resolve(ev)
		if err != nil {
			return
		}
		segments := want.Segments
		if segments == nil {
			segments = []stock.SegmentNo{1}
		}
		a, err := w.node.Do(t.Context(), stock.Command{
			Kind: stock.KindHold, Event: 1, Segment: segments[0], Hold: uuid.New(), Ask: want.Ask,
			TTL: int64(want.TTL / time.Millisecond), MaxTTL: 1000,
		})
		if err != nil || a.Code == stock.CodeInvalid || a.Code == stock.CodeUnknownSeat {
			t.Fatalf("%s: %+v %v", body, a, err)
		}
	})
}
