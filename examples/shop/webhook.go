package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"strings"
)

// entry has the fields that the shop reads from an entry of the feed.
type entry struct {
	ID, Type string
	Data     struct {
		Reference, Order, Refund string
		Version                  int
		Owed                     bool
		Amount                   int64
		Payment                  struct{ Reference string }
	}
}

// receiveWebhook handles one entry of the feed. ticketrush retries it until the response is 2xx, and may deliver it
// twice.
func (s *shop) receiveWebhook(w http.ResponseWriter, r *http.Request) {
	var e entry
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 64<<10))
	if err != nil || s.webhooks.Verify(body, r.Header) != nil || json.Unmarshal(body, &e) != nil {
		http.Error(w, "invalid signature or body", http.StatusBadRequest)
		return
	}
	if !s.records.handled(e.ID) {
		if err := s.apply(r.Context(), &e); err != nil {
			slog.Warn("cannot handle a webhook; it will be retried", "type", e.Type, "error", err)
			http.Error(w, "try again", http.StatusServiceUnavailable)
			return
		}
		s.records.markHandled(e.ID)
	}
	w.WriteHeader(http.StatusNoContent)
}

// apply updates the shop's records. Each step is idempotent, because it may be interrupted and repeated.
func (s *shop) apply(ctx context.Context, e *entry) error {
	number := e.Data.Reference
	if _, ours := s.records.get(number); !ours {
		return nil
	}
	switch state, isOrder := strings.CutPrefix(e.Type, "order."); {
	case e.Type == "hold.expired":
		s.records.update(number, func(p *purchase) {
			if p.State == reserved {
				p.State = expired
			}
		})
	case e.Type == "order.seats_offered":
		return s.declineOffer(ctx, e)
	case e.Type == "refund.decided" && e.Data.Owed:
		return s.sendRefund(ctx, e)
	case isOrder:
		s.follow(number, e.Data.Order, state, e.Data.Version)
	}
	return nil
}

// declineOffer declines the other seats that ticketrush offers for a late payment, which then decides a refund.
func (s *shop) declineOffer(ctx context.Context, e *entry) error {
	var o order
	path := "/v1/orders/" + e.Data.Order
	if err := s.api.Load().call(ctx, request{method: http.MethodGet, path: path, into: &o}); err != nil {
		return err
	}
	err := s.api.Load().call(ctx, request{method: http.MethodPost, path: path + "/offer", idempotencyKey: e.ID,
		header: map[string]string{"X-Order-Token": o.Token}, body: map[string]bool{"accept": false}})
	if p, ok := errors.AsType[*problem](err); ok && p.Type == "/problems/illegal-transition" {
		return nil // the offer has expired
	}
	return err
}

// sendRefund pays back a refund that ticketrush has decided, and reports that.
func (s *shop) sendRefund(ctx context.Context, e *entry) error {
	// A real shop calls its provider here, with the refund's ID as the idempotency key.
	s.records.update(e.Data.Reference, func(p *purchase) { p.Refunded[e.Data.Refund] = e.Data.Amount })
	err := s.api.Load().call(ctx, request{method: http.MethodPost, path: "/v1/payment-outcomes", idempotencyKey: e.ID,
		body: map[string]any{"provider": provider, "reference": e.Data.Payment.Reference, "outcome": "refunded",
			"refund": e.Data.Refund}})
	if p, ok := errors.AsType[*problem](err); ok && p.Reason == "repeated" {
		return nil
	}
	return err
}
