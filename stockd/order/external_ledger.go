package order

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/db"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// externalLedger implements steps.ExternalLedger for one request.
type externalLedger struct {
	*Service
	opening *ExternalOrder // nil unless the request opens an order
}

// openRow is an element of the requests of ledger.external_open.
type openRow struct {
	Hold      uuid.UUID         `json:"hold"`
	Order     uuid.UUID         `json:"order_id"`
	Payment   uuid.UUID         `json:"payment"`
	Provider  string            `json:"provider"`
	Ref       string            `json:"ref"`
	Key       uuid.UUID         `json:"key"`
	Paid      bool              `json:"paid"`
	APIKey    uuid.UUID         `json:"api_key"`
	Buyer     string            `json:"buyer"`
	Total     int64             `json:"total"`
	Currency  string            `json:"currency"`
	IP        string            `json:"ip,omitempty"`
	Reference string            `json:"reference,omitempty"`
	Metadata  json.RawMessage   `json:"metadata,omitempty"`
	Until     time.Time         `json:"until"`
	Lines     []stock.OrderLine `json:"lines"`
}

// ExternalOpen also stores the buyer's contact and billing details, so that they exist before the order can be issued.
func (l externalLedger) ExternalOpen(ctx context.Context, o *steps.Order, req *ExternalRequest) (steps.Opened, error) {
	opened, err := l.opens.Do(ctx, openRow{Hold: o.Hold, Order: o.ID, Payment: req.ID, Provider: req.Provider,
		Ref: req.Ref, Key: req.Key, Paid: req.Paid, APIKey: l.opening.APIKey, Buyer: o.Buyer, Total: o.Total,
		Currency: o.Currency, IP: l.opening.ClientIP, Reference: o.Reference, Metadata: o.Metadata,
		Until: o.PayingUntil, Lines: append([]stock.OrderLine{}, l.opening.Lines...)})
	if err == nil && opened.Code <= steps.OpenHasOrder && opened.Order == o.ID {
		err = l.storeBuyer(ctx, o.ID, &l.opening.OpenRequest)
		o.Consent = l.opening.Consent
	}
	return opened, err
}

// openExternal commits a batch of orders with their external payments.
func (s *Service) openExternal(ctx context.Context, rows []openRow) (results []steps.Opened, err error) {
	holds := make([]uuid.UUID, len(rows))
	for i := range rows {
		holds[i] = rows[i].Hold
	}
	text, err := json.Marshal(rows)
	if err == nil {
		text, err = s.ledger.ExternalOpen(ctx, holds, text, s.config.Now())
	}
	if err == nil {
		err = json.Unmarshal(text, &results)
	}
	if err == nil && len(results) != len(rows) {
		err = fmt.Errorf("the ledger has %d of %d holds", len(results), len(rows))
	}
	return results, err
}

func (l externalLedger) ExternalBegin(ctx context.Context, p *steps.Payment, late bool, until, now time.Time) error {
	code, err := l.ledger.ExternalBegin(ctx, db.ExternalBeginParams{OrderID: p.OrderID, Attempt: p.Attempt, Late: late,
		Payment: p.ID, Provider: p.Provider, Ref: p.ProviderRef, Key: p.Key, Until: until, Now: now})
	switch {
	case errors.Is(err, ledger.ErrExists):
		return steps.ErrReferenceTaken
	case err != nil:
		return err
	}
	return steps.BeginError(code)
}

// reportResult is the result of a committed report.
type reportResult struct {
	Reported
	paid *ledger.PaidOrder // its order, if that is now paid
}

func (l externalLedger) ExternalReport(ctx context.Context, r *Report) (Reported, error) {
	result, err := l.reports.Do(ctx, r)
	if err == nil && result.Code == steps.ReportAccepted {
		l.afterEvent(ctx, &ledger.PaymentFact{Provider: r.Provider, Ref: r.Ref, Refund: r.Refund},
			appliedEvent{ledger.FactVerdict{Code: result.Fact, Order: result.Order}, result.paid})
		if r.Outcome == steps.OutcomeRefunded {
			l.wakeOutbox() // to release the seats
		}
	}
	return result.Reported, err
}

// commitReports commits a batch of reported outcomes.
func (s *Service) commitReports(ctx context.Context, reports []*Report) ([]reportResult, error) {
	p := db.ExternalReportParams{Now: s.config.Now()}
	for _, r := range reports {
		digest, amount := sha256.Sum256(r.Request[:]), int64(-1)
		if r.Amount != nil {
			amount = *r.Amount
		}
		p.Providers, p.Refs = append(p.Providers, r.Provider), append(p.Refs, r.Ref)
		p.Outcomes, p.Refunds = append(p.Outcomes, r.Outcome), append(p.Refunds, r.Refund)
		p.Amounts, p.Pinned = append(p.Amounts, amount), append(p.Pinned, r.Pinned)
		p.Digests, p.Organisers = append(p.Digests, digest[:]), append(p.Organisers, r.Organiser)
	}
	text, err := s.ledger.ExternalReport(ctx, p)
	if err != nil {
		return nil, err
	}
	var out struct {
		Results []reportResult
		Paid    []*ledger.PaidOrder
	}
	if err := json.Unmarshal(text, &out); err != nil {
		return nil, err
	}
	paid := make(map[uuid.UUID]*ledger.PaidOrder, len(out.Paid))
	for _, o := range out.Paid {
		if len(o.Payments) > 0 { // otherwise Follow reports the violated invariant
			paid[o.ID] = o
		}
	}
	for i := range out.Results {
		if r := &out.Results[i]; r.Code == steps.ReportAccepted {
			r.paid = paid[r.Order]
			s.metrics.decided.WithLabelValues(factNames[r.Fact]).Inc()
		}
	}
	return out.Results, nil
}
