package sim

import (
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// This file implements multi-segment ("wide") holds. Each consists of one sub-hold ("leg") per segment, which a
// coordinator acquires in a numbered attempt ("try").

// segments returns the segments that the hold covers.
func (h *holdRow) segments() []segmentKey {
	if !h.wide() {
		return []segmentKey{h.segment}
	}
	var keys []segmentKey
	for _, no := range h.legs {
		keys = append(keys, segmentKey{h.segment.event, no})
	}
	return keys
}

// Results of the ledger's methods for multi-segment ("wide") holds, in addition to the stock.Outcome values: success,
// and rejection because the hold lacks seats or its attempt is no longer current.
const (
	wideDone    int32 = 0
	wideLacking int32 = 62
)

// insertKey stores a new idempotency key and returns wideDone. For a known key it returns the replay or key reuse
// outcome.
func (l *Ledger) insertKey(r stock.Request, kind stock.Kind, hold, o uuid.UUID) int32 {
	if r.Key == noID {
		return wideDone
	}
	key := requestKey{r.Scope, r.Key}
	known, found := l.keys[key]
	switch {
	case !found:
		l.keys[key] = keyRow{fingerprint: r.Fingerprint, kind: kind, hold: hold, order: o}
		return wideDone
	case known.fingerprint == r.Fingerprint:
		return int32(stock.OutcomeReplay)
	}
	return int32(stock.OutcomeKeyReused)
}

func (l *Ledger) deleteKey(r stock.Request) { delete(l.keys, requestKey{r.Scope, r.Key}) }

// recordRejection stores a final rejection under the request's idempotency key.
func (l *Ledger) recordRejection(r stock.Request, code stock.Code, outcome stock.Outcome) {
	if r.Key != noID {
		row := l.keys[requestKey{r.Scope, r.Key}]
		row.refused, row.outcome = code, outcome
		l.keys[requestKey{r.Scope, r.Key}] = row
	}
}

// WideBegin starts an attempt to acquire a multi-segment hold that is new, dropped or timed out. It returns the
// attempt's number, 0 if another attempt is in progress, or a negated stock.Outcome.
func (l *Ledger) WideBegin(w *stock.WideHold, part stock.PartitionID, tryFor time.Duration) int32 {
	if code := l.insertKey(w.Request, stock.KindHold, w.ID, noID); code != wideDone {
		return -code
	}
	h := l.holds[w.ID]
	try := int32(1)
	if h != nil {
		switch {
		case h.state == holdTrying && h.until <= l.Clock():
			l.releaseQuota(h)
			h.state = holdDropped
		case h.state != holdDropped:
			l.deleteKey(w.Request)
			return map[stock.HoldState]int32{holdTrying: 0, holdHeld: -int32(stock.OutcomeReplay),
				holdEnded: -int32(stock.OutcomeHoldGone)}[h.state]
		}
		try = h.try + 1
	}
	if over := l.checkLimits(w.Event, w.Quotas, w.Quantity); over != stock.OutcomeApplied {
		l.addQuota(w.Event, w.Quotas, 0)
		if over == stock.OutcomeLimitBusy {
			l.deleteKey(w.Request)
		} else {
			l.recordRejection(w.Request, stock.CodeLimitReached, over)
		}
		return -int32(over)
	}
	l.addQuota(w.Event, w.Quotas, w.Quantity)
	l.deleteKey(w.Request)
	l.holds[w.ID] = &holdRow{
		HoldRow: stock.HoldRow{ID: w.ID, Quantity: w.Quantity, Quotas: w.Quotas}, segment: segmentKey{w.Event, 0}, part: part,
		state: holdTrying, remaining: -1,
		legs: slices.Clone(w.Segments), try: try, until: l.Clock() + tryFor.Microseconds(),
	}
	return try
}

// hasSeats reports whether the given seats are distinct, match the hold's quantity, and are all held by its current
// attempt.
func (l *Ledger) hasSeats(h *holdRow, seats []stock.SeatID) bool {
	seats = slices.Clone(seats)
	slices.Sort(seats)
	n := int32(0)
	for _, id := range slices.Compact(seats) {
		seat := l.segments[segmentKey{h.segment.event, id.Segment()}].seats[id.Index()]
		if seat != nil && seat.Hold == h.ID && seat.Generation == h.try && seat.State == stock.Held {
			n++
		}
	}
	return n == h.Quantity && int32(len(seats)) == h.Quantity
}

// WideCommit marks a multi-segment hold as held if the given attempt is current and has acquired all its seats.
func (l *Ledger) WideCommit(id uuid.UUID, try int32, seats []stock.SeatID, deadline,
	maxExpires int64, r stock.Request) int32 {
	if code := l.insertKey(r, stock.KindHold, id, noID); code != wideDone {
		return code
	}
	h := l.holds[id]
	switch {
	case h == nil || h.state != holdTrying && (l.mutant != CommitAfterDrop || h.state != holdDropped) || h.try != try:
		l.deleteKey(r)
		return int32(stock.OutcomeNotTrying)
	case (!l.hasSeats(h, seats) || !h.documentsAssigned() && l.mutant != DocumentsUnnamed) &&
		l.mutant != CommitWithoutLegs &&
		l.mutant != CommitAfterDrop:
		l.deleteKey(r)
		return wideLacking
	}
	h.state, h.Deadline, h.MaxExpires = holdHeld, deadline, maxExpires
	return wideDone
}

// WideDrop abandons an attempt to acquire a multi-segment hold, and reports whether it did. If the overdue parameter is
// true, it does so only if the attempt has timed out.
func (l *Ledger) WideDrop(id uuid.UUID, try int32, overdue bool) bool {
	h := l.holds[id]
	if h == nil || h.state != holdTrying || h.try != try || overdue && h.until > l.Clock() {
		return false
	}
	if l.mutant != DroppedKeepsCount {
		l.releaseQuota(h)
	}
	h.state = holdDropped
	return true
}

// WideExtend extends the deadline of a multi-segment hold, up to its maximum.
func (l *Ledger) WideExtend(id uuid.UUID, deadline int64, r stock.Request) int32 {
	if code := l.insertKey(r, stock.KindExtend, id, noID); code != wideDone {
		return code
	}
	h := l.holds[id]
	switch {
	case h == nil || h.state != holdHeld || h.Deadline*1000 <= l.Clock():
		l.recordRejection(r, stock.CodeHoldExpired, stock.OutcomeApplied)
		return int32(stock.OutcomeHoldGone)
	case h.Order != noID && l.orders[h.Order].State != steps.PendingPayment:
		l.recordRejection(r, stock.CodeIllegal, stock.OutcomeApplied)
		return int32(stock.OutcomeOrderNo)
	}
	h.Deadline = max(h.Deadline, min(deadline, h.MaxExpires))
	return wideDone
}

// WideEnd releases a multi-segment hold. If the expire parameter is true, it marks the hold as expired instead.
func (l *Ledger) WideEnd(id, ordered uuid.UUID, expire bool, r stock.Request, now int64) (int32, error) {
	if code := l.insertKey(r, stock.KindRelease, id, ordered); code != wideDone {
		return code, nil
	}
	h := l.holds[id]
	switch {
	case h == nil || h.state != holdHeld:
		l.recordRejection(r, stock.CodeHoldExpired, stock.OutcomeApplied)
		return int32(stock.OutcomeHoldGone), nil
	case expire && h.Deadline*1000 > l.Clock():
		return int32(stock.OutcomeNotExpired), nil
	case !expire && ordered != h.Order:
		l.recordRejection(r, stock.CodeIllegal, stock.OutcomeApplied)
		return int32(stock.OutcomeOrderNo), nil
	}
	if o := l.orders[h.Order]; o != nil {
		switch {
		case l.locked[h.Order] > 0:
			l.deleteKey(r)
			return int32(stock.OutcomeOrderLocked), nil
		case o.State == steps.PendingPayment:
			to, event := steps.Cancelled, steps.EventCancel
			if expire {
				to, event = steps.Expired, steps.EventDeadline
			}
			if err := l.move(o, to, event, o.Attempt, o.PayingUntil, now); err != nil {
				return 0, err
			}
		case o.State == steps.Paying || o.State == steps.Paid || o.State == steps.Issued || o.State > steps.Refunded:
			l.recordRejection(r, stock.CodeIllegal, stock.OutcomeApplied)
			return int32(stock.OutcomeOrderNo), nil
		}
	}
	l.releaseUnsoldQuota(h)
	h.state, h.endedAt = holdEnded, now
	return wideDone, nil
}

// WideOrder opens an order on a multi-segment hold.
func (l *Ledger) WideOrder(id uuid.UUID, n *stock.NewOrder, r stock.Request, now int64) int32 {
	if code := l.insertKey(r, stock.KindOrder, id, n.ID); code != wideDone {
		return code
	}
	h := l.holds[id]
	ended := h == nil || h.state != holdHeld || h.Deadline*1000 <= l.Clock()
	switch {
	case ended && (h == nil || l.mutant != OrderOnEndedHold):
		l.recordRejection(r, stock.CodeHoldExpired, stock.OutcomeApplied)
		return int32(stock.OutcomeHoldGone)
	case h.Order != noID:
		l.recordRejection(r, stock.CodeIllegal, stock.OutcomeApplied)
		return int32(stock.OutcomeOrderOpen)
	}
	var seats []stock.SeatID
	for _, line := range n.Lines {
		seats = append(seats, line.Seat)
	}
	if !l.hasSeats(h, seats) && l.mutant != OrderOnEndedHold {
		l.deleteKey(r)
		return wideLacking
	}
	l.insertOrder(n, h, now)
	return wideDone
}

// WideRow is the state of a multi-segment hold. The Due field is set if the hold, or the attempt to acquire it, has
// timed out.
type WideRow struct {
	stock.WideRow
	Due bool
}

// WideRows returns the states of the given multi-segment holds, sorted by ID.
func (l *Ledger) WideRows(ids []uuid.UUID) []WideRow {
	ids = slices.Clone(ids)
	slices.SortFunc(ids, byID)
	var rows []WideRow
	for _, id := range slices.Compact(ids) {
		if h := l.holds[id]; h != nil && h.wide() {
			due := h.Deadline*1000 <= l.Clock()
			if h.state == holdTrying || h.state == holdDropped {
				due = h.until <= l.Clock()
			}
			rows = append(rows, WideRow{stock.WideRow{Hold: id, State: h.state, Try: h.try}, due})
		}
	}
	return rows
}

// wideFollow drops or expires the given multi-segment holds if they have timed out, and returns their states. The
// owners of their sub-holds call it periodically.
func (l *Ledger) wideFollow(ids []uuid.UUID, now int64) ([]stock.WideRow, error) {
	for _, r := range l.WideRows(ids) {
		switch {
		case !r.Due:
		case r.State == stock.HoldTrying:
			l.WideDrop(r.Hold, r.Try, true)
		case r.State == stock.HoldHeld:
			if _, err := l.WideEnd(r.Hold, noID, true, stock.Request{}, now); err != nil {
				return nil, err
			}
		}
	}
	var rows []stock.WideRow
	for _, r := range l.WideRows(ids) {
		rows = append(rows, r.WideRow)
	}
	return rows, nil
}

// WideLost returns the multi-segment holds whose current attempt has timed out. Their coordinator may have crashed
// before it acquired any sub-hold.
func (l *Ledger) WideLost() []uuid.UUID {
	var ids []uuid.UUID
	for id, h := range l.holds {
		if h.state == holdTrying && h.until <= l.Clock() {
			ids = append(ids, id)
		}
	}
	slices.SortFunc(ids, byID)
	return ids
}

// checkLegs rejects operations that acquire a sub-hold (leg) outside its hold's current attempt, or that free a
// sub-hold that the hold still needs.
func (f *flush) checkLegs() error {
	for i := range f.ops {
		op := &f.ops[i]
		if !f.pending(i) || op.Kind != stock.KindLeg && op.Kind != stock.KindUnleg {
			continue
		}
		h := f.holds[op.Hold]
		switch {
		case h == nil:
			f.out[i] = stock.OutcomeNotTrying
		case op.Kind == stock.KindLeg:
			if (h.state != holdTrying || h.try != op.Generation) && f.mutant != LegAfterDrop ||
				!f.assignDocuments(h, op.Quotas) {
				f.out[i] = stock.OutcomeNotTrying
			}
		case (stock.WideRow{State: h.state, Try: h.try}).Keeps(op.Generation) &&
			f.mutant != UnlegWithoutRow && f.mutant != LegExpires:
			f.out[i] = stock.OutcomeLegStays
		}
	}
	return nil
}

// endSold ends a multi-segment hold once all its seats are sold.
func (f *flush) endSold() error {
	for i := range f.ops {
		op := &f.ops[i]
		if !f.pending(i) || op.Kind != stock.KindSell || !op.Leg {
			continue
		}
		sold := true
		o := f.orders[op.Order]
		if o == nil { // possible only with a mutant
			continue
		}
		for _, line := range o.Lines {
			sold = sold && f.segments[segmentKey{op.Event, line.Seat.Segment()}].seats[line.Seat.Index()].State == stock.Sold
		}
		if h := f.holds[op.Hold]; sold && h.state == holdHeld {
			h.state = holdEnded
		}
	}
	return nil
}
