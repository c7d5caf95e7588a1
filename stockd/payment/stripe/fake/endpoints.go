package fake

import (
	"maps"
	"net/http"
	"net/url"
	"time"
)

// Stripe's bounds on the lifetime of a Checkout Session.
const (
	sessionTTLMin = 30 * time.Minute
	sessionTTLMax = 24 * time.Hour
)

func (s *Stripe) newSession(form url.Values) (int, Object) {
	amount := formInt(form, "line_items[0][price_data][unit_amount]")
	currency := form.Get("line_items[0][price_data][currency]")
	switch {
	case currency == "xxx":
		return badRequest("Invalid currency: xxx")
	case amount < 50:
		return badRequest("The amount is below the minimum")
	case form.Get("payment_intent_data[capture_method]") != "manual" &&
		form.Get("payment_method_options[card][capture_method]") != "manual":
		return badRequest("This Stripe requires manual capture for cards")
	case form.Get("success_url") == "":
		return badRequest("Missing success_url")
	case form.Has("expires_at") && time.Until(time.Unix(formInt(form, "expires_at"), 0)) < sessionTTLMin:
		return badRequest("expires_at must be at least 30 minutes after creation")
	case form.Has("expires_at") && time.Until(time.Unix(formInt(form, "expires_at"), 0)) > sessionTTLMax:
		return badRequest("expires_at must be less than 24 hours after creation")
	}
	id := s.add("cs", Object{
		"object": "checkout.session", "status": "open", "payment_status": "unpaid", "amount_total": amount,
		"currency": currency, "payment_intent": nil,
		"metadata": metadata(form, "metadata"), "intent_metadata": metadata(form, "payment_intent_data[metadata]"),
	})
	if s.forms == nil {
		s.forms = map[string]url.Values{}
	}
	s.forms[id] = form
	s.objects[id]["url"] = "https://checkout.stripe.example/c/pay/" + id
	return http.StatusOK, s.objects[id]
}

func (s *Stripe) notFound() (int, Object) {
	return http.StatusNotFound, errorObject("invalid_request_error", "resource_missing", "no such object")
}

func (s *Stripe) session(method string, parts []string) (int, Object) {
	o := s.objects[parts[0]]
	if o == nil {
		return s.notFound()
	}
	if method == http.MethodPost {
		if o["status"] != "open" {
			return badRequest("Only Checkout Sessions with a status in open can be expired")
		}
		o["status"] = "expired"
		s.emit("checkout.session.expired", o)
	}
	out := maps.Clone(o)
	if id, ok := o["payment_intent"].(string); ok && method == http.MethodGet {
		out["payment_intent"] = s.expanded(id)
	}
	return http.StatusOK, out
}

// expanded returns a copy of a PaymentIntent with latest_charge expanded.
func (s *Stripe) expanded(id string) Object {
	out := maps.Clone(s.objects[id])
	out["latest_charge"] = charge(out)
	return out
}

// charge returns the charge of a PaymentIntent. A canceled authorisation counts as fully refunded.
func charge(intent Object) Object {
	refunded, _ := intent["refunded"].(int64)
	if intent["status"] == "canceled" {
		refunded = intent["amount"].(int64)
	}
	return Object{
		"id": intent["latest_charge"], "object": "charge", "payment_intent": intent["id"], "amount": intent["amount"],
		"amount_refunded": refunded, "refunded": refunded > 0 && refunded == intent["amount"],
		"captured": intent["status"] == "succeeded",
		"currency": intent["currency"], "metadata": intent["metadata"],
	}
}

func (s *Stripe) intent(r *http.Request, parts []string) (int, Object) {
	o := s.objects[parts[0]]
	if o == nil {
		return s.notFound()
	}
	if r.Method == http.MethodGet {
		return http.StatusOK, s.expanded(parts[0])
	}
	switch {
	case parts[1] == "capture" && o["status"] == "requires_capture" &&
		formInt(r.PostForm, "amount_to_capture") == o["amount"]:
		o["status"], o["amount_capturable"], o["amount_received"] = "succeeded", 0, o["amount"]
		s.emit("payment_intent.succeeded", o)
		s.emit("charge.captured", charge(o))
	case parts[1] == "cancel" && o["status"] != "succeeded" && o["status"] != "canceled" && o["status"] != "processing":
		s.cancel(o)
	default:
		code, p := badRequest("This PaymentIntent's status is " + o["status"].(string))
		p["error"].(Object)["code"] = "payment_intent_unexpected_state"
		return code, p
	}
	return http.StatusOK, o
}

// cancel releases an authorisation, which Stripe reports as the refund of an uncaptured charge. Stripe does not
// document whether it also sends refund.created; the fake does, because that is the harder case.
func (s *Stripe) cancel(intent Object) {
	amount, _ := intent["amount_capturable"].(int64)
	intent["status"], intent["amount_capturable"] = "canceled", 0
	s.emit("payment_intent.canceled", intent)
	if amount == 0 {
		return
	}
	id := s.add("re", Object{
		"object": "refund", "status": "succeeded", "payment_intent": intent["id"], "charge": intent["latest_charge"],
		"amount": amount, "currency": intent["currency"], "metadata": Object{}, "reason": nil,
	})
	s.emit("charge.refunded", charge(intent))
	s.emit("refund.created", s.objects[id])
}

// Cancel simulates canceling an authorised payment in Stripe's dashboard.
func (s *Stripe) Cancel(intent string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cancel(s.objects[intent])
}

func (s *Stripe) refunds(intent string) (int, Object) {
	list := []Object{}
	for _, o := range s.objects {
		if o["object"] == "refund" && o["payment_intent"] == intent {
			list = append(list, o)
		}
	}
	return http.StatusOK, Object{"object": "list", "data": list}
}

func (s *Stripe) newRefund(form url.Values) (int, Object) {
	i, amount := s.objects[form.Get("payment_intent")], formInt(form, "amount")
	if i == nil {
		return s.notFound()
	}
	refunded, _ := i["refunded"].(int64)
	if i["status"] != "succeeded" || amount <= 0 || refunded+amount > i["amount"].(int64) {
		code, p := badRequest("Refund amount is greater than unrefunded amount on charge")
		p["error"].(Object)["code"] = "charge_already_refunded"
		return code, p
	}
	i["refunded"] = refunded + amount
	id := s.add("re", Object{
		"object": "refund", "status": "succeeded", "payment_intent": form.Get("payment_intent"), "amount": amount,
		"currency": i["currency"], "metadata": metadata(form, "metadata"),
	})
	s.emit("charge.refunded", charge(i))
	s.emit("refund.created", s.objects[id])
	return http.StatusOK, s.objects[id]
}

// FailRefund marks a successful refund as failed, as when the buyer's bank returns it.
func (s *Stripe) FailRefund(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.objects[id]
	r["status"] = "failed"
	i := s.objects[r["payment_intent"].(string)]
	i["refunded"] = i["refunded"].(int64) - r["amount"].(int64)
	s.emit("charge.refund.updated", r)
	s.emit("refund.updated", r)
	s.emit("refund.failed", r)
}

// Dispute opens a dispute on a payment. amounts are its balance transactions, negative for withdrawals. A dispute with
// the status "prevented" is closed immediately.
func (s *Stripe) Dispute(intent, status string, amounts ...int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i, list := s.objects[intent], []Object{}
	for _, amount := range amounts {
		list = append(list, Object{"object": "balance_transaction", "amount": amount, "currency": i["currency"]})
	}
	id := s.add("dp", Object{
		"object": "dispute", "status": status, "payment_intent": intent, "charge": i["latest_charge"], "amount": i["amount"],
		"currency": i["currency"], "balance_transactions": list, "metadata": Object{},
	})
	s.emit("charge.dispute.created", s.objects[id])
	if status == "prevented" {
		s.emit("charge.dispute.closed", s.objects[id])
	}
}

// Refunds returns the IDs of the refunds with the given status.
func (s *Stripe) Refunds(status string) (ids []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, o := range s.objects {
		if o["object"] == "refund" && o["status"] == status {
			ids = append(ids, id)
		}
	}
	return ids
}
