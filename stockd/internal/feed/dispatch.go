package feed

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/google/uuid"
	"golang.org/x/sync/errgroup"

	"ticketrush/ledger/db"
)

const (
	deliveryBatch = 128 // new entries in a batch; it may have as many retries
	requestsMax   = 32  // concurrent requests to one webhook
	// leaseTTL is how long the batch of a failed node blocks its webhook. A node renews the lease while it sends.
	leaseTTL      = 5 * time.Second
	renewInterval = leaseTTL / 4
	// outagePause follows a batch with at least outageFailures failures and no success, or with a status that indicates
	// overload. It limits the load on a receiver that is down.
	outagePause    = 2 * time.Second
	outageFailures = 16
	errorLengthMax = 300
	warnInterval   = time.Minute // between log lines about one webhook
)

// dispatcher delivers batches to one webhook. The dispatchers of all nodes compete for each batch.
type dispatcher struct {
	*Service
	endpoint Endpoint
	client   *http.Client
	warnedAt time.Time
}

func newDispatcher(s *Service, e Endpoint) *dispatcher {
	return &dispatcher{Service: s, endpoint: e, client: newClient()}
}

// step delivers a batch. If there is none, it waits for a new entry, or until a retry or an expired lease may be due.
func (d *dispatcher) step(ctx context.Context) (time.Duration, error) {
	_, _, advanced := d.state()
	if found, err := d.deliverBatch(ctx); found || err != nil {
		return 0, err
	}
	select {
	case <-advanced:
	case <-time.After(idleInterval):
	case <-ctx.Done():
	}
	return 0, nil
}

// deliverBatch leases a batch, sends it and records the results. It reports whether there was a batch.
func (d *dispatcher) deliverBatch(ctx context.Context) (bool, error) {
	lease := uuid.New()
	text, err := d.cfg.Ledger.WebhookClaim(ctx, db.WebhookClaimParams{Name: d.endpoint.Name, Lease: lease,
		Seconds: leaseTTL.Seconds(), Count: deliveryBatch, Scan: scanMax, Types: d.endpoint.Types})
	if err != nil {
		return false, err
	}
	var batch *struct {
		Page    storedPage    `json:"page"`
		Retries []storedEntry `json:"retries"`
	}
	if err := json.Unmarshal(text, &batch); err != nil || batch == nil {
		return false, err
	}
	sending, abort := context.WithCancel(ctx)
	defer abort()
	done := make(chan *batchResults, 1)
	go func() { done <- d.sendAll(sending, batch.Page.convert(append(batch.Retries, batch.Page.Entries...))) }()
	for renew := time.Tick(renewInterval); ; {
		select {
		case <-renew:
			// After an error the batch continues, because a second sender can cause only duplicates.
			if n, err := d.cfg.Ledger.WebhookRenew(ctx, leaseTTL.Seconds(), d.endpoint.Name, lease); err == nil && n == 0 {
				abort()
			}
		case results := <-done:
			if sending.Err() != nil { // the next holder of the lease sends the batch again
				return false, ctx.Err()
			}
			results.Name, results.Lease = d.endpoint.Name, lease
			results.Sent, results.Stamp = batch.Page.Next, batch.Page.NextStamp
			d.report(results)
			return true, d.cfg.Ledger.WebhookRecord(ctx, results.WebhookRecordParams)
		}
	}
}

// sendAll sends the entries of each subject in order, and different subjects concurrently.
func (d *dispatcher) sendAll(ctx context.Context, entries []Entry) *batchResults {
	var subjects []string
	bySubject := map[string][]Entry{}
	for _, e := range entries {
		if bySubject[e.subject] == nil {
			subjects = append(subjects, e.subject)
		}
		bySubject[e.subject] = append(bySubject[e.subject], e)
	}
	var results batchResults
	var senders errgroup.Group
	senders.SetLimit(requestsMax)
	for _, subject := range subjects {
		senders.Go(func() error {
			for _, e := range bySubject[subject] {
				if !results.deferIfStopped(&e) {
					results.add(&e, d.endpoint.send(ctx, d.client, &e, d.cfg.Now()))
				}
			}
			return nil
		})
	}
	_ = senders.Wait() // no sender returns an error
	if len(results.Delivered) == 0 && len(results.Failed) >= outageFailures {
		results.pause = max(results.pause, outagePause)
	}
	if results.Pause = results.pause.Seconds(); results.pause == suspended {
		results.Pause = -1
	}
	return &results
}

// batchResults collects the results of concurrent senders.
type batchResults struct {
	mu sync.Mutex // guards the other fields while the senders run
	db.WebhookRecordParams
	failures int           // failed requests, including those whose entries are deferred
	pause    time.Duration // the longest that a response requires
	stopped  bool
}

// deferIfStopped defers an entry, and returns true, if a response has stopped the batch.
func (b *batchResults) deferIfStopped(e *Entry) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.stopped {
		b.Deferred = append(b.Deferred, e.Sequence)
	}
	return b.stopped
}

// add records the result of a request.
func (b *batchResults) add(e *Entry, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if err == nil {
		b.Delivered = append(b.Delivered, e.Sequence)
		return
	}
	b.failures++
	var pause time.Duration
	response, ok := errors.AsType[*statusError](err)
	if ok {
		pause = response.pause()
	}
	if pause >= b.pause { // the last error explains the pause
		b.pause = pause
		// Quoted, because the error may contain bytes from the receiver.
		b.LastError = fmt.Sprintf("%s %s: %.*q", e.Type, e.ID, errorLengthMax, err.Error())
	}
	if ok && response.stopsBatch() {
		b.stopped, b.Deferred = true, append(b.Deferred, e.Sequence)
	} else {
		b.Failed = append(b.Failed, e.Sequence)
	}
}

// report counts the results of a batch, and logs failures.
func (d *dispatcher) report(results *batchResults) {
	d.metrics.requests.WithLabelValues(d.endpoint.Name, "delivered").Add(float64(len(results.Delivered)))
	d.metrics.requests.WithLabelValues(d.endpoint.Name, "failed").Add(float64(results.failures))
	if results.failures > 0 && time.Since(d.warnedAt) > warnInterval || results.pause == suspended {
		d.warnedAt = time.Now()
		d.cfg.Log.Warn("webhook requests failed; see `stockd feed status`",
			"webhook", d.endpoint.Name, "failed", results.failures, "error", results.LastError)
	}
}
