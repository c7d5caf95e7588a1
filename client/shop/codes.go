package shop

import (
	"context"
	"net/url"
	"strconv"
	"time"
)

// CodeTerms describes what each code in a batch of sale (promo) codes grants, such as presale access or a discount, and
// the limits on its use.
type CodeTerms struct {
	Uses        *int      `json:"uses,omitempty"` // tickets per code; nil means 1, and 0 means unlimited
	PerBuyer    int       `json:"per_buyer,omitempty"`
	ValidFrom   time.Time `json:"valid_from,omitzero"`
	ValidUntil  time.Time `json:"valid_until,omitzero"`
	Allocations []string  `json:"allocations,omitempty"`
	Types       []string  `json:"types,omitempty"`
	Presale     bool      `json:"presale,omitempty"`
	Places      int       `json:"places,omitempty"` // places at the front of the queue
	Discount    *Discount `json:"discount,omitempty"`
}

// Discount takes a percentage or an amount off each ticket.
type Discount struct {
	Percent int      `json:"percent,omitempty"`
	Amount  int64    `json:"amount,omitempty"` // minor units
	Types   []string `json:"types,omitempty"`  // nil: all
}

// NewCodes requests a batch of sale codes: either as many random codes as the Count field specifies, or those listed in
// the Codes field.
type NewCodes struct {
	Name   string    `json:"name"`
	Count  int       `json:"count,omitempty"`
	Codes  []string  `json:"codes,omitempty"`
	Terms  CodeTerms `json:"terms"`
	Reason string    `json:"reason,omitempty"`
}

// CodeBatch is a set of sale codes that were created together.
type CodeBatch struct {
	Name           string
	Terms          CodeTerms
	Count, Revoked int // codes
	Used           int // tickets
	Warnings       []string
	Codes          []struct{ Code string }
}

// CodesPath returns the API path of a batch of sale codes.
func CodesPath(event, batch string) string {
	return EventPath(event) + "/codes/" + url.PathEscape(batch)
}

// CreateCodes creates a batch of sale codes. If the dry parameter is true, it only validates the request (a dry run).
// It requires an API key.
func (c *Client) CreateCodes(ctx context.Context, event string, want NewCodes, dry bool) (CodeBatch, error) {
	return post[CodeBatch](ctx, c, EventPath(event)+"/codes?dry_run="+strconv.FormatBool(dry), nil, want)
}

// CodeBatches returns an event's batches, without their codes. It requires an API key.
func (c *Client) CodeBatches(ctx context.Context, event string) ([]CodeBatch, error) {
	list, err := get[struct{ Batches []CodeBatch }](ctx, c, EventPath(event)+"/codes", nil)
	return list.Batches, err
}
