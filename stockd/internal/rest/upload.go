package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"golang.org/x/sync/semaphore"

	"ticketrush/internal/jsonscan"
	"ticketrush/stockd/table"
)

// Limits of the uploads of one node: charts, guest lists, code lists and event changes.
const (
	uploadBytesMax  = 4 * chartBodyMax // of all bodies in memory
	uploadsParsed   = 2                // at the same time
	uploadQueueTime = 5 * time.Second  // that a request waits for either limit
)

var (
	tableTypes  = []string{"application/json", "text/csv", workbookType}
	guestLimits = table.Limits{Unpacked: 32 << 20, Text: 4 << 20}
	jsonLimits  = jsonscan.Limits{Depth: depthMax + 2, Containers: 50_000, Fields: 1000, Values: 200_000}
)

// uploads bounds the memory of concurrent uploads. Receiving and parsing have separate limits, so that a slow client
// does not occupy a parser.
type uploads struct {
	bytes, parsers *semaphore.Weighted
	queueTime      time.Duration
}

func newUploads() *uploads {
	return &uploads{semaphore.NewWeighted(uploadBytesMax), semaphore.NewWeighted(uploadsParsed), uploadQueueTime}
}

// parse reads a body as readBody does, and calls decode with it once a parser is free. The caller has checked the API
// key.
func (u *uploads) parse(w http.ResponseWriter, r *http.Request, limit int64, types []string,
	decode func(body []byte, contentType string) error) error {
	size := limit
	if r.ContentLength >= 0 {
		size = min(r.ContentLength, limit)
	}
	if size > smallBody {
		if err := u.acquire(r.Context(), u.bytes, size); err != nil {
			return err
		}
		defer u.bytes.Release(size)
	}
	readWithin(w, chartBodyWithin)
	body, contentType, err := readBody(w, r, limit, types...)
	if err != nil {
		return err
	}
	readWithin(w, 0)
	if contentType == "application/json" && len(body) <= smallBody {
		return decode(body, contentType) // pausing a sale must not wait for a chart import
	}
	if err := u.acquire(r.Context(), u.parsers, 1); err != nil {
		return err
	}
	defer u.parsers.Release(1)
	return decode(body, contentType)
}

func (u *uploads) acquire(ctx context.Context, limit *semaphore.Weighted, n int64) error {
	if limit.TryAcquire(n) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, u.queueTime)
	defer cancel()
	if limit.Acquire(ctx, n) != nil {
		return refuse(kindOverloaded, "The node is reading too many uploads. Retry the request with the same key.").
			after(jitter(overloadRetry))
	}
	return nil
}

// checkShape rejects JSON that would take much more memory or time to decode than its size suggests.
func checkShape(body []byte) error {
	if len(body) <= smallBody {
		return nil
	}
	switch err := jsonLimits.Check(body); {
	case errors.Is(err, jsonscan.ErrDepth):
		return tooDeep()
	case err != nil:
		return invalid(fault{"", fmt.Sprintf("The body exceeds a limit: %v.", err)})
	}
	return nil
}
