package owner

import (
	"fmt"
	"time"

	"ticketrush/stockd/stock"
)

// StoredHold is a hold as read from the ledger.
type StoredHold struct {
	stock.HoldRow // with the stored Deadline
	State         stock.HoldState
	// RemainingMs is the hold's remaining TTL at the last planned handover. It is negative if there was no handover or the
	// stored deadline was accurate.
	RemainingMs int64
}

// StoredSegment is a segment's stock as read from the ledger.
type StoredSegment struct {
	SegmentRef
	Area                         bool
	Home                         stock.SegmentNo // primary segment, for an area
	Capacity, Held, Paying, Sold int32
	stock.AreaRow
	Handed bool            // the previous owner completed a planned handover
	Seats  []stock.SeatRow // omits untouched seats, which are free and at version 0
	// Holds contains the active holds, and the sold ones because a refund must return their quotas.
	Holds []StoredHold
	// Quarantined are the seats that the segment keeps off sale after the ledger has lost commits.
	Quarantined []stock.Quarantined
}

// Rearm returns the hold with the deadline that applies under a new owner. After a planned handover, the deadline
// follows from the recorded remaining TTL, or is the stored deadline if no TTL was recorded. After a crash, the hold
// gets its full TTL again.
//
// The result is never earlier than the stored deadline. An extension is capped at MaxExpires plus one session TTL, or
// plus two session TTLs if a remaining TTL was recorded.
func (h *StoredHold) Rearm(handed bool, ttl, session time.Duration, now int64) stock.HoldRow {
	row := h.HoldRow
	if row.Leg || handed && h.RemainingMs < 0 {
		return row
	}
	deadline, latest := now+ttl.Milliseconds(), h.MaxExpires+session.Milliseconds()
	if h.RemainingMs >= 0 {
		// Honour the remaining time that the buyer was shown. The cap is still needed, because RemainingMs stays in the row
		// until the hold changes, and a much later owner may read it.
		deadline, latest = now+h.RemainingMs, latest+session.Milliseconds()
	}
	row.Deadline = max(row.Deadline, min(deadline, latest))
	row.Rearmed = h.RemainingMs >= 0 || row.Deadline != h.Deadline
	return row
}

// Engines builds the engines for the stored segments of the given partitions. The empty function creates a segment's
// engine, and the rearm function returns the segment's holds with their new deadlines. If loading a segment fails or
// panics, Engines sets the Err field for that partition only.
func Engines(parts []PartEpoch, stored []StoredSegment, empty func(*StoredSegment) (*stock.Segment, error),
	rearm func(*StoredSegment) []stock.HoldRow) []LoadedPart {
	out := make([]LoadedPart, len(parts))
	byPart := make(map[stock.PartitionID]*LoadedPart, len(parts))
	for i, pe := range parts {
		out[i] = LoadedPart{Part: pe.Part, Epoch: pe.Epoch}
		byPart[pe.Part] = &out[i]
	}
	for i := range stored {
		s := &stored[i]
		part := byPart[s.Part]
		if part == nil {
			continue
		}
		var engine *stock.Segment
		err := recoverToError(func() (err error) {
			if engine, err = empty(s); err == nil {
				err = engine.Load(s.Seats, rearm(s), s.AreaRow)
			}
			if err == nil {
				engine.Quarantine(s.Quarantined)
			}
			return err
		})
		if err != nil {
			part.Err = fmt.Errorf("event %d segment %d: %w", s.Event, s.Segment, err)
			continue
		}
		part.Segments = append(part.Segments, LoadedSegment{Event: s.Event, Segment: s.Segment, Engine: engine})
	}
	return out
}

// recoverToError calls load and converts a panic to an error.
func recoverToError(load func() error) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic: %v", cause)
		}
	}()
	return load()
}
