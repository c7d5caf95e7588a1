package feed

import (
	"context"
	"encoding/json"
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
	// outagePause follows a batch with at least outageFailures failures and no success. It limits the load on a receiver
	// that is down.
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
	done := make(chan db.WebhookRecordParams, 1)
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
			d.report(&results)
			return true, d.cfg.Ledger.WebhookRecord(ctx, results)
		}
	}
}

// sendAll sends the entries of each subject in order, and different subjects concurrently.
func (d *dispatcher) sendAll(ctx context.Context, entries []Entry) db.WebhookRecordParams {
	var subjects []string
	bySubject := map[string][]Entry{}
	for _, e := range entries {
		if bySubject[e.subject] == nil {
			subjects = append(subjects, e.subject)
		}
		bySubject[e.subject] = append(bySubject[e.subject], e)
	}
	var results db.WebhookRecordParams
	var mu sync.Mutex // guards results
	var senders errgroup.Group
	senders.SetLimit(requestsMax)
	for _, subject := range subjects {
		senders.Go(func() error {
			for _, e := range bySubject[subject] {
				err := d.endpoint.send(ctx, d.client, &e, d.cfg.Now())
				mu.Lock()
				if err == nil {
					results.Delivered = append(results.Delivered, e.Sequence)
				} else {
					results.Failed = append(results.Failed, e.Sequence)
					// Quoted, because the error may contain bytes from the receiver.
					results.LastError = fmt.Sprintf("%s %s: %.*q", e.Type, e.ID, errorLengthMax, err.Error())
				}
				mu.Unlock()
			}
			return nil
		})
	}
	_ = senders.Wait() // no sender returns an error
	if len(results.Delivered) == 0 && len(results.Failed) >= outageFailures {
		results.Pause = outagePause.Seconds()
	}
	return results
}

// report counts the results of a batch, and logs failures.
func (d *dispatcher) report(results *db.WebhookRecordParams) {
	d.metrics.requests.WithLabelValues(d.endpoint.Name, "delivered").Add(float64(len(results.Delivered)))
	d.metrics.requests.WithLabelValues(d.endpoint.Name, "failed").Add(float64(len(results.Failed)))
	if len(results.Failed) > 0 && time.Since(d.warnedAt) > warnInterval {
		d.warnedAt = time.Now()
		d.cfg.Log.Warn("webhook requests failed and will be retried; see `stockd feed status`",
			"webhook", d.endpoint.Name, "failed", len(results.Failed), "error", results.LastError)
	}
}
