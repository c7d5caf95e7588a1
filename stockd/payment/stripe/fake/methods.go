package fake

import (
	"maps"
	"net/url"
	"strings"
)

// Params returns the parameters with which a session was created.
func (s *Stripe) Params(session string) url.Values {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.forms[session])
}

// Submit simulates a buyer who completes a session with a payment method that has no manual capture, such as "ideal".
// It returns the ID of the PaymentIntent, or "" if the session does not offer the method. The PaymentIntent has the
// status "processing" until Settle is called.
func (s *Stripe) Submit(session, method string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	o, form := s.objects[session], s.forms[session]
	if form.Get("payment_intent_data[capture_method]") == "manual" {
		return ""
	}
	for name := range form {
		if strings.HasPrefix(name, "excluded_payment_method_types[") && form.Get(name) == method {
			return ""
		}
	}
	id := s.add("pi", Object{
		"object": "payment_intent", "status": "processing", "amount": o["amount_total"], "amount_capturable": 0,
		"amount_received": 0, "currency": o["currency"], "metadata": o["intent_metadata"], "latest_charge": "py_" + session,
	})
	o["payment_intent"], o["status"] = id, "complete"
	s.emit("payment_intent.processing", s.objects[id])
	s.emit("checkout.session.completed", o)
	return id
}

// Settle finishes the payment that Submit started for a session: the payment either is captured or fails.
func (s *Stripe) Settle(session string, succeeds bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	o := s.objects[session]
	i := s.objects[o["payment_intent"].(string)]
	if !succeeds {
		i["status"] = "requires_payment_method"
		s.emit("payment_intent.payment_failed", i)
		s.emit("checkout.session.async_payment_failed", o)
		return
	}
	i["status"], i["amount_received"], o["payment_status"] = "succeeded", i["amount"], "paid"
	s.emit("payment_intent.succeeded", i)
	s.emit("checkout.session.async_payment_succeeded", o)
}
