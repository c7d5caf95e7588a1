package rest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"golang.org/x/sync/semaphore"

	"ticketrush/internal/jsonscan"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/table"
)

// Per-node limits that bound the memory used by concurrent uploads of seating charts, guest lists, code lists and event
// changes.
const (
	UploadBytesMax  = 4 * ChartBodyMax // total size of the bodies in memory
	UploadsParsed   = 2                // concurrent parsers
	UploadQueueTime = 5 * time.Second  // longest wait for either limit
)

var (
	TableTypes  = []string{"application/json", "text/csv", WorkbookType}
	GuestLimits = table.Limits{Unpacked: 32 << 20, Text: 4 << 20}
	jsonLimits  = jsonscan.Limits{Depth: depthMax + 2, Containers: 50_000, Fields: 1000, Values: 200_000}
)

// Uploads bounds the memory of concurrent uploads. Receiving and parsing have separate limits, so that a slow client
// does not occupy a parser.
type Uploads struct {
	Bytes, Parsers *semaphore.Weighted
	QueueTime      time.Duration
}

func newUploads() *Uploads {
	return &Uploads{semaphore.NewWeighted(UploadBytesMax), semaphore.NewWeighted(UploadsParsed), UploadQueueTime}
}

// Parse reads a body as ReadBody does, and passes it to the decode function once fewer than UploadsParsed uploads are
// being parsed. The caller must have checked the API key.
func (u *Uploads) Parse(w http.ResponseWriter, r *http.Request, limit int64, types []string,
	decode func(body []byte, contentType string) error) error {
	size := limit
	if r.ContentLength >= 0 {
		size = min(r.ContentLength, limit)
	}
	if size > SmallBodySize {
		if err := u.acquire(r.Context(), u.Bytes, size); err != nil {
			return err
		}
		defer u.Bytes.Release(size)
	}
	SetReadTimeout(w, uploadTimeout)
	body, contentType, err := ReadBody(w, r, limit, types...)
	if err != nil {
		return err
	}
	SetReadTimeout(w, 0)
	if contentType == "application/json" && len(body) <= SmallBodySize {
		return decode(body, contentType) // pausing a sale must not wait for a chart import
	}
	if err := u.acquire(r.Context(), u.Parsers, 1); err != nil {
		return err
	}
	defer u.Parsers.Release(1)
	return decode(body, contentType)
}

func (u *Uploads) acquire(ctx context.Context, limit *semaphore.Weighted, n int64) error {
	if limit.TryAcquire(n) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, u.QueueTime)
	defer cancel()
	if limit.Acquire(ctx, n) != nil {
		return problem.New(problem.Overloaded, "The node is reading too many uploads. Retry the request with the same key.").
			WithRetryAfter(problem.Jitter(problem.OverloadRetry))
	}
	return nil
}

// checkShape rejects JSON that would take much more memory or time to decode than its size suggests.
func checkShape(body []byte) error {
	if len(body) <= SmallBodySize {
		return nil
	}
	switch err := jsonLimits.Check(body); {
	case errors.Is(err, jsonscan.ErrDepth):
		return depthProblem()
	case err != nil:
		return problem.InvalidField("", fmt.Sprintf("The body exceeds a limit: %v.", err))
	}
	return nil
}

// WorkbookType is the media type of xlsx.
const WorkbookType = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"
