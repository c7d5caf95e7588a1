package rest

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
)

// waitMax is the longest long poll. It is below requestTimeout, and below the idle timeouts of common proxies.
const waitMax = 20 * time.Second

// LongPoll returns how long the response about an order should wait: the query parameter wait_s while the order is
// being paid or fulfilled, and otherwise 0.
func LongPoll(r *http.Request, o *ledger.Order) (time.Duration, error) {
	if !IsLongPoll(r) {
		return 0, nil
	}
	values := r.URL.Query()["wait_s"]
	seconds, err := strconv.ParseUint(values[0], 10, 16)
	wait := time.Duration(seconds) * time.Second
	if err != nil || len(values) > 1 || wait > waitMax {
		return 0, problem.InvalidField("wait_s",
			fmt.Sprintf("Must be one whole number from 0 to %.0f.", waitMax.Seconds()))
	}
	if o.State != order.Paying && o.State != order.Paid && o.State != order.Stuck {
		return 0, nil
	}
	return wait, nil
}

// IsLongPoll reports whether the request may wait for a change before it gets its response.
func IsLongPoll(r *http.Request) bool { return r.URL.RawQuery != "" && r.URL.Query().Has("wait_s") }

// WriteWhenSettled completes a long poll. It waits until the order has settled or the time is up, and then sends the
// result of the reload function, which must authorize the request again. If that fails, it sends the earlier document.
//
// The status and headers are sent before the wait. That frees the request's load shedding slot, and keeps edges from
// taking the wait for a timeout or for an overloaded site.
func (s *Shared) WriteWhenSettled(w http.ResponseWriter, r *http.Request, o *ledger.Order, wait time.Duration,
	earlier any, reload func() (any, error)) error {
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Accel-Buffering", "no") // nginx would hold the headers back
	w.WriteHeader(http.StatusOK)
	_ = http.NewResponseController(w).Flush() // fails if the client is gone, and so does the write below
	ctx, cancel := context.WithTimeout(r.Context(), wait)
	defer cancel()
	s.Checkout.Await(ctx, o.ID)
	doc, err := reload()
	if err != nil {
		doc = earlier
	}
	text, err := json.Marshal(doc)
	w.Write(text)
	return err
}
