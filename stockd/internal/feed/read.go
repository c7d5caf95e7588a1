package feed

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
)

// ErrDisabled means that the ledger records no feed.
var ErrDisabled = errors.New("the feed is disabled")

// Types lists the types of entries.
var Types = []string{
	"hold.expired",
	"order.pending_payment", "order.paying", "order.paid", "order.issued", "order.expired", "order.cancelled",
	"order.refunding", "order.refunded", "order.disputed", "order.stuck", "order.seats_offered",
	"refund.decided", "refund.sent", "refund.failed",
	"area.sold_out", "area.restocked", "event.sold_out", "event.restocked",
}

// MatchTypes returns the types that a pattern selects: a type, or a group such as "order.*".
func MatchTypes(pattern string) []string {
	return slices.DeleteFunc(slices.Clone(Types), func(t string) bool {
		group, _, _ := strings.Cut(t, ".")
		return pattern != t && pattern != group+".*"
	})
}

// scanMax limits the entries that one read examines, so that a filter with few matches cannot make it slow.
const scanMax = 10_000

// Entry is one change, as the API and the webhooks show it.
type Entry struct {
	ID        string          `json:"id"`
	Type      string          `json:"type"`
	Timestamp time.Time       `json:"timestamp"`
	Sequence  int64           `json:"sequence"`
	Cursor    string          `json:"cursor"`
	Data      json.RawMessage `json:"data"`

	subject string // the order, or else the hold or the event
}

// Query selects a page. Zero filters match everything.
type Query struct {
	After     Cursor
	Limit     int32
	Event     stock.EventID
	Organiser string
	Types     []string
}

// Page is a run of entries. With a filter, it may be empty although More is set.
type Page struct {
	Entries []Entry
	Next    Cursor
	More    bool
}

// storedEntry is an element of the result of ledger.feed_entries.
type storedEntry struct {
	Seq     int64           `json:"seq"`
	Stamp   int64           `json:"stamp"`
	ID      uuid.UUID       `json:"id"`
	Type    string          `json:"type"`
	At      time.Time       `json:"at"`
	Subject string          `json:"subject"`
	Data    json.RawMessage `json:"data"`
}

// storedPage is the result of ledger.feed_read.
type storedPage struct {
	Ledger     uuid.UUID     `json:"ledger"`
	Generation int64         `json:"generation"`
	Enabled    bool          `json:"enabled"`
	Trimmed    int64         `json:"trimmed"`
	Head       int64         `json:"head"`
	AfterStamp int64         `json:"afterStamp"`
	Next       int64         `json:"next"`
	NextStamp  int64         `json:"nextStamp"`
	Entries    []storedEntry `json:"entries"`
}

func (p *storedPage) cursor(seq, stamp int64) Cursor {
	return Cursor{Ledger: binary.BigEndian.Uint32(p.Ledger[:]), Generation: p.Generation, Seq: seq, Stamp: stamp}
}

func (p *storedPage) convert(stored []storedEntry) []Entry {
	entries := make([]Entry, 0, len(stored))
	for _, e := range stored {
		entries = append(entries, Entry{ID: "msg_" + e.ID.String(), Type: e.Type, Sequence: e.Seq,
			Timestamp: e.At.UTC().Truncate(time.Millisecond), Cursor: p.cursor(e.Seq, e.Stamp).String(), Data: e.Data,
			subject: e.Subject})
	}
	return entries
}

// check returns an error unless the page continues without a gap after the cursor that it was read with.
func (p *storedPage) check(after Cursor) error {
	want := p.cursor(after.Seq, p.AfterStamp)
	switch {
	case !p.Enabled:
		return ErrDisabled
	case after == Oldest || after == Newest:
		return nil
	case after.Ledger != want.Ledger:
		return ErrForeign
	case after.Generation != want.Generation:
		return ErrReset
	case after.Seq < p.Trimmed:
		return ErrExpired
	case after.Seq > p.Head, after.Seq > p.Trimmed && after.Stamp != want.Stamp:
		return ErrReset
	}
	return nil
}

// Read returns the entries after a cursor.
//
// Errors: ErrDisabled, ErrForeign, ErrExpired and ErrReset.
func Read(ctx context.Context, ledger *db.Queries, q Query) (Page, error) {
	text, err := ledger.FeedRead(ctx, db.FeedReadParams{After: q.After.Seq, Count: q.Limit, Scan: scanMax,
		Event: int32(q.Event), Organiser: q.Organiser, Types: q.Types})
	if err != nil {
		return Page{}, err
	}
	var p storedPage
	if err := json.Unmarshal(text, &p); err != nil {
		return Page{}, err
	}
	if err := p.check(q.After); err != nil {
		return Page{}, err
	}
	return Page{Entries: p.convert(p.Entries), Next: p.cursor(p.Next, p.NextStamp), More: p.Next < p.Head}, nil
}
