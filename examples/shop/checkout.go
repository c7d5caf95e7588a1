package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
)

// provider is the name of the shop's payment provider in the nodes' external_providers.
const provider = "shop"

// order has the fields that the shop reads from a ticketrush order.
type order struct {
	ID, Token, State string
	Version          int
}

// reserve handles the form of the page /buy/. It makes the first of the two API calls of a sale.
func (s *shop) reserve(w http.ResponseWriter, r *http.Request) {
	event, items := sneakers, any([]map[string]string{{"sku": r.PostFormValue("sku")}})
	if seats := r.PostFormValue("items"); seats != "" {
		event, items = concert, json.RawMessage(seats)
		if !json.Valid([]byte(seats)) {
			http.Error(w, "Choose seats on the map.", http.StatusBadRequest)
			return
		}
	}
	var hold struct {
		ID, Token string
		Items     []struct {
			SKU, Seat string
			Price     struct{ Face, Fee, Tax int64 }
		}
	}
	number := rand.Text()
	// A real shop takes the customer's ID from their session.
	customer := strings.ToLower(strings.TrimSpace(r.PostFormValue("email")))
	if err := s.api.Load().call(r.Context(), request{
		method: http.MethodPost, path: "/v1/events/" + event + "/holds", idempotencyKey: "hold-" + number,
		header: map[string]string{"X-Wr-Pass": r.Header.Get("X-Wr-Pass")},
		body:   map[string]any{"items": items, "buyer": map[string]string{"account": customer}, "reference": number},
		into:   &hold,
	}); err != nil {
		if p, ok := errors.AsType[*problem](err); ok && p.Type == "/problems/all-held" {
			showWaitlist(w, r, p)
		} else {
			showError(w, err)
		}
		return
	}
	p := &purchase{Number: number, State: reserved, Hold: hold.ID, HoldToken: hold.Token, Refunded: map[string]int64{}}
	for _, item := range hold.Items {
		p.Items = append(p.Items, cmp.Or(item.SKU, item.Seat))
		p.Total += item.Price.Face + item.Price.Fee + item.Price.Tax
	}
	s.records.add(p)
	w.Header().Set("Wr-Command", "release") // paying needs no slot in the waiting room
	http.Redirect(w, r, "/orders/"+number, http.StatusSeeOther)
}

// pay handles the payment form. Submitting it again completes an interrupted confirmation.
func (s *shop) pay(w http.ResponseWriter, r *http.Request) {
	p, ok := s.records.update(r.PathValue("number"), func(p *purchase) {
		if p.Payment == "" { // a real shop charges the customer at its provider here
			p.State, p.Payment = charged, "PSP-"+rand.Text()
		}
	})
	if !ok {
		http.NotFound(w, r)
		return
	}
	// The customer has paid, so the confirmation continues even if they close the page.
	if err := s.confirm(context.WithoutCancel(r.Context()), &p); err != nil {
		showError(w, err)
		return
	}
	http.Redirect(w, r, "/orders/"+p.Number, http.StatusSeeOther)
}

// confirm makes the second API call of a sale. If the hold has expired, ticketrush looks for the items again.
func (s *shop) confirm(ctx context.Context, p *purchase) error {
	var o order
	err := s.api.Load().call(ctx, request{
		method: http.MethodPost, path: "/v1/holds/" + p.Hold + "/payments", idempotencyKey: "confirm-" + p.Number,
		header: map[string]string{"X-Hold-Token": p.HoldToken},
		body:   map[string]any{"provider": provider, "reference": p.Payment, "paid": true, "amount": p.Total},
		into:   &o,
	})
	if _, rejected := errors.AsType[*problem](err); rejected { // nothing was recorded; the event may be cancelled
		s.records.update(p.Number, func(p *purchase) { p.State, p.Refunded["rejected"] = refunded, p.Total })
	}
	if err != nil {
		return err
	}
	s.follow(p.Number, o.ID, o.State, o.Version)
	return nil
}

// follow updates a purchase from its order's state. Responses and webhooks race, so the higher version wins.
func (s *shop) follow(number, id, state string, version int) {
	s.records.update(number, func(p *purchase) {
		if version <= p.Version {
			return
		}
		p.Order, p.Version = id, version
		switch state {
		case "paid", "issued":
			p.State = sold
		case "refunded":
			p.State = refunded
		}
	})
}
