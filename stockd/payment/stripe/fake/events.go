package fake

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"time"
)

// Stripe API versions in which the fake can send events.
const (
	OldVersion = "2024-06-20"
	Version    = "2026-08-26.dahlia"
	// refundVersion is the first version that sends refund.* events for card refunds.
	refundVersion = "2024-10-28"
)

// pendingEvent is an undelivered event with a snapshot of its object.
type pendingEvent struct {
	kind   string
	object Object
}

func (s *Stripe) emit(kind string, object Object) {
	s.pending = append(s.pending, pendingEvent{kind, maps.Clone(object)})
}

// Webhook is a signed event.
type Webhook struct {
	Kind, Signature string
	Body            []byte
}

// Webhooks returns the events since the previous call, as Stripe would send them to an endpoint with the given API
// version.
func (s *Stripe) Webhooks(version string, now time.Time) (list []Webhook) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, h := range s.pending {
		if version < refundVersion && strings.HasPrefix(h.kind, "refund.") {
			continue
		}
		body, signature := s.event(h.kind, version, h.object, now)
		list = append(list, Webhook{Kind: h.kind, Body: body, Signature: signature})
	}
	s.pending = nil
	return list
}

// Event returns the body and Stripe-Signature header of a webhook about object.
func (s *Stripe) Event(kind string, object Object, now time.Time) (body []byte, signature string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.event(kind, Version, object, now)
}

func (s *Stripe) event(kind, version string, object Object, now time.Time) (body []byte, signature string) {
	s.next++
	body, err := json.Marshal(Object{
		"id": fmt.Sprintf("evt_%d", s.next), "object": "event", "type": kind, "created": now.Unix(), "api_version": version,
		"livemode": false, "pending_webhooks": 1, "data": Object{"object": object},
	})
	if err != nil {
		panic(err) // unreachable: only maps of strings and numbers
	}
	return body, Sign(Secret, body, now)
}

// Sign returns the Stripe-Signature header for body.
func Sign(secret string, body []byte, now time.Time) string {
	mac := hmac.New(sha256.New, []byte(secret))
	fmt.Fprintf(mac, "%d.%s", now.Unix(), body)
	return fmt.Sprintf("t=%d,v1=%x,v0=%s", now.Unix(), mac.Sum(nil), strings.Repeat("0", 64))
}
