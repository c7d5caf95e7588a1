package ledger

import (
	"context"
	"encoding/json"
	"time"

	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
)

// SegmentSales counts the held, paying and sold seats of a segment, with the revenue of the sold ones in minor units.
type SegmentSales = db.SegmentSalesRow

// TariffSales holds the sales figures of one category and ticket type. The Area field is the area's segment number, or
// 0 for numbered seats. For an area, use the area's own category and ignore the Category field.
type TariffSales = db.TariffSalesRow

// AllocationSales holds the sales figures and the free capacity of an allocation within one category or area.
type AllocationSales = db.AllocationSalesRow

// QuarterSales holds the sales that were paid within a 15-minute interval and have not been refunded.
type QuarterSales = db.QuarterSalesRow

// AuditEntry is an entry of the audit log.
type AuditEntry struct {
	ID                     int64
	At                     time.Time
	Actor, Action, Subject string
	Detail                 json.RawMessage // nil: none
	From                   string          // client IP address; empty if unknown
}

// AuditOf returns up to limit audit entries about an event and its holds, orders and tickets, oldest first. For
// pagination, it returns only the entries that follow the given entry ID.
func (l *DB) AuditOf(ctx context.Context, event stock.EventID, after int64, limit int) ([]AuditEntry, error) {
	rows, err := l.AuditOfEvent(ctx, int32(event), after, int32(limit))
	out := make([]AuditEntry, len(rows))
	for i, r := range rows {
		out[i] = AuditEntry{ID: r.ID, At: r.At, Actor: r.Actor, Action: r.Action, Subject: r.Subject}
		if r.Detail != "" {
			out[i].Detail = []byte(r.Detail)
		}
		if r.FromAddr.Valid {
			out[i].From = r.FromAddr.IPNet.IP.String()
		}
	}
	return out, err
}
