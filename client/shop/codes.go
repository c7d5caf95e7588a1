package shop

import (
	"context"
	"net/url"
	"strconv"
	"time"
)

// CodeTerms are what each sale code of a batch is good for.
type CodeTerms struct {
	Uses        *int      `json:"uses,omitempty"` // tickets; nil: 1; 0: any number
	PerBuyer    int       `json:"per_buyer,omitempty"`
	ValidFrom   time.Time `json:"valid_from,omitzero"`
	ValidUntil  time.Time `json:"valid_until,omitzero"`
	Allocations []string  `json:"allocations,omitempty"`
	Types       []string  `json:"types,omitempty"`
	Presale     bool      `json:"presale,omitempty"`
	Places      int       `json:"places,omitempty"` // before the line
	Discount    *Discount `json:"discount,omitempty"`
}

// Discount takes a share or an amount off each ticket.
type Discount struct {
	Percent int      `json:"percent,omitempty"`
	Amount  int64    `json:"amount,omitempty"` // minor units
	Types   []string `json:"types,omitempty"`  // nil: all
}

// NewCodes asks for Count random sale codes, or for Codes.
type NewCodes struct {
	Name   string    `json:"name"`
	Count  int       `json:"count,omitempty"`
	Codes  []string  `json:"codes,omitempty"`
	Terms  CodeTerms `json:"terms"`
	Reason string    `json:"reason,omitempty"`
}

// CodeBatch is sale codes that were made together.
type CodeBatch struct {
	Name           string
	Terms          CodeTerms
	Count, Revoked int // codes
	Used           int // tickets
	Warnings       []string
	Codes          []struct{ Code string }
}

// CodesPath is the path of a batch of sale codes.
func CodesPath(event, batch string) string {
	return EventPath(event) + "/codes/" + url.PathEscape(batch)
}

// CreateCodes makes a batch of sale codes; with dry it only checks it. It needs an API key.
func (c *Client) CreateCodes(ctx context.Context, event string, want NewCodes, dry bool) (CodeBatch, error) {
	return post[CodeBatch](ctx, c, EventPath(event)+"/codes?dry_run="+strconv.FormatBool(dry), nil, want)
}

// CodeBatches reads the batches of an event, without their codes. It needs an API key.
func (c *Client) CodeBatches(ctx context.Context, event string) ([]CodeBatch, error) {
	list, err := get[struct{ Batches []CodeBatch }](ctx, c, EventPath(event)+"/codes", nil)
	return list.Batches, err
}
