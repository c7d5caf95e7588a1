package fake

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
)

// Key is the API key that the fake accepts, and Secret is its webhook signing secret.
const (
	Key    = "sk_test_fake0000000000000000"
	Secret = "whsec_fake0000000000000000"
)

// Object is a Stripe API object in its JSON form.
type Object = map[string]any

// Fault is an injected failure of one request.
type Fault struct {
	Status int // HTTP status code; 0 aborts the connection
	Type   string
	Code   string
	Header map[string]string
	After  bool              // execute the request first, so that only the response is lost
	Pass   bool              // handle this request normally
	Then   map[string]Object // changes to apply after the response, by object ID
}

// Stripe is the fake API, an http.Handler. The zero value is ready to use.
type Stripe struct {
	mu        sync.Mutex
	next      int
	objects   map[string]Object         // by ID
	responses map[string]storedResponse // by Idempotency-Key
	forms     map[string]url.Values     // creation parameters by session ID
	faults    []Fault
	calls     []string
	version   string // Stripe-Version of the last request
	pending   []pendingEvent
	remaining *int // requests left before the rate limit; nil if unlimited
}

type storedResponse struct {
	params string
	status int
	body   []byte
}

// FailNext queues faults for the next requests, one per request.
func (s *Stripe) FailNext(faults ...Fault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.faults = append(s.faults, faults...)
}

// Calls returns the requests received so far, in the form "POST /v1/refunds IDEMPOTENCY-KEY".
func (s *Stripe) Calls() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return append([]string{}, s.calls...)
}

// Get returns a copy of an object, or nil if it does not exist.
func (s *Stripe) Get(id string) Object {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.objects[id])
}

// Count returns the number of objects of a kind, such as checkout.session, payment_intent or refund.
func (s *Stripe) Count(kind string) (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, o := range s.objects {
		if o["object"] == kind {
			n++
		}
	}
	return n
}

// Set overwrites fields of an object without emitting an event.
func (s *Stripe) Set(id string, change Object) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.Copy(s.objects[id], change)
}

// Pay simulates a buyer who completes a session. It returns the ID of the authorised PaymentIntent.
func (s *Stripe) Pay(session string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	o := s.objects[session]
	id := s.add("pi", Object{
		"object": "payment_intent", "status": "requires_capture", "amount": o["amount_total"],
		"amount_capturable": o["amount_total"], "amount_received": 0,
		"currency": o["currency"], "metadata": o["intent_metadata"], "latest_charge": "ch_" + session,
	})
	o["payment_intent"], o["status"] = id, "complete"
	s.emit("payment_intent.amount_capturable_updated", s.objects[id])
	s.emit("checkout.session.completed", o)
	return id
}

func (s *Stripe) add(prefix string, o Object) string {
	s.next++
	id := fmt.Sprintf("%s_%d", prefix, s.next)
	o["id"] = id
	if s.objects == nil {
		s.objects, s.responses = map[string]Object{}, map[string]storedResponse{}
	}
	s.objects[id] = o
	return id
}

// ServeHTTP handles an API request.
func (s *Stripe) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_ = r.ParseForm() // malformed parameters count as missing and are rejected below
	key := r.Header.Get("Idempotency-Key")
	s.calls = append(s.calls, strings.TrimSpace(r.Method+" "+r.URL.Path+" "+key))
	s.version = r.Header.Get("Stripe-Version")
	if s.limited() {
		rateLimitFault.send(w)
		return
	}
	var fault *Fault
	if len(s.faults) > 0 {
		fault, s.faults = &s.faults[0], s.faults[1:]
	}
	if r.Header.Get("Authorization") != "Bearer "+Key {
		writeJSON(w, http.StatusUnauthorized, errorObject("invalid_request_error", "", "invalid API key"))
		return
	}
	if fault != nil {
		then := fault.Then
		defer func() {
			for id, change := range then {
				maps.Copy(s.objects[id], change)
			}
		}()
		if fault.Pass {
			fault = nil
		}
	}
	if fault != nil && !fault.After {
		fault.send(w)
		return
	}
	if old, ok := s.responses[key]; ok && r.Method == http.MethodPost {
		if old.params != r.URL.Path+"?"+r.PostForm.Encode() {
			writeJSON(w, http.StatusBadRequest, errorObject("idempotency_error", "", "the key was used with other parameters"))
			return
		}
		w.Header().Set("Idempotent-Replayed", "true")
		w.WriteHeader(old.status)
		_, _ = w.Write(old.body)
		return
	}
	status, o := s.route(r)
	if fault != nil && fault.Status >= http.StatusInternalServerError {
		status, o = fault.Status, errorObject("api_error", "", "something went wrong on our end")
	}
	body, _ := json.Marshal(o)
	if r.Method == http.MethodPost && (status == http.StatusOK || status >= http.StatusInternalServerError) {
		if s.responses == nil {
			s.responses = map[string]storedResponse{}
		}
		s.responses[key] = storedResponse{params: r.URL.Path + "?" + r.PostForm.Encode(), status: status, body: body}
	}
	if fault != nil {
		fault.send(w)
		return
	}
	w.WriteHeader(status)
	_, _ = w.Write(body)
}

func (f *Fault) send(w http.ResponseWriter) {
	if f.Status == 0 {
		panic(http.ErrAbortHandler)
	}
	for name, value := range f.Header {
		w.Header().Set(name, value)
	}
	writeJSON(w, f.Status, errorObject(f.Type, f.Code, "injected fault"))
}

func writeJSON(w http.ResponseWriter, status int, o Object) {
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(o) // fails only if the client disconnected
}

func errorObject(kind, code, text string) Object {
	return Object{"error": Object{"type": kind, "code": code, "message": text}}
}

func badRequest(text string) (int, Object) {
	return http.StatusBadRequest, errorObject("invalid_request_error", "", text)
}

// route executes a request and returns the response's status and body.
func (s *Stripe) route(r *http.Request) (int, Object) {
	parts := strings.Split(strings.TrimPrefix(r.URL.Path, "/v1/"), "/")
	switch parts[0] {
	case "checkout":
		if len(parts) == 2 {
			return s.newSession(r.PostForm)
		}
		return s.session(r.Method, parts[2:])
	case "payment_intents":
		return s.intent(r, parts[1:])
	case "refunds":
		if r.Method == http.MethodGet {
			return s.refunds(r.Form.Get("payment_intent"))
		}
		return s.newRefund(r.PostForm)
	}
	return http.StatusNotFound, errorObject("invalid_request_error", "", "no such path")
}

func metadata(form url.Values, prefix string) Object {
	m := Object{}
	for name := range form {
		if rest, ok := strings.CutPrefix(name, prefix+"["); ok {
			m[strings.TrimSuffix(rest, "]")] = form.Get(name)
		}
	}
	return m
}

func formInt(form url.Values, name string) int64 {
	n, err := strconv.ParseInt(form.Get(name), 10, 64)
	if err != nil {
		return -1
	}
	return n
}
