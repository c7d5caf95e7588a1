package node

import (
	"context"
	"errors"
	"fmt"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/stock"
)

// CreateChart validates a chart file and stores it for an organiser, or for the operator if organiser is empty. The
// created result is false if the organiser already had the chart.
func (n *Node) CreateChart(ctx context.Context, o chart.Options, body []byte,
	organiser string) (info ChartInfo, created bool, err error) {
	return n.catalog.CreateChart(ctx, o, body, organiser)
}

// Chart returns a stored chart, and reports whether it exists.
func (n *Node) Chart(ctx context.Context, id uuid.UUID) (ChartInfo, bool, error) {
	return n.catalog.Chart(ctx, id)
}

// CreateEvent stores an event with all its segments and seats, as a draft or on sale, and notifies all nodes. It
// returns ledger.ErrExists if the slug is taken, ledger.ErrNotFound if the chart does not exist, ledger.ErrForeignRoom
// if the organiser may not use the room, and ErrBadEvent if the event is invalid.
func (n *Node) CreateEvent(ctx context.Context, in NewEvent) (*Event, error) {
	id, err := n.catalog.CreateEvent(ctx, in)
	if err != nil {
		return nil, err
	}
	return n.publishEvent(ctx, id)
}

// UpdateEvent stores a modified copy of an event and notifies all nodes. It returns ledger.ErrStale if the stored
// version differs from e.Version.
func (n *Node) UpdateEvent(ctx context.Context, e *Event, change ledger.EventChange) (*Event, error) {
	if err := n.catalog.UpdateEvent(ctx, e, change); err != nil {
		return nil, err
	}
	return n.publishEvent(ctx, e.Number)
}

// CurrentEvent refreshes the catalog and returns an event. Unlike Catalog, it is never behind the ledger.
func (n *Node) CurrentEvent(ctx context.Context, id stock.EventID) (*Event, error) {
	if err := n.refreshCatalog(ctx); err != nil {
		return nil, fmt.Errorf("read the catalog: %w", err)
	}
	e, ok := n.Catalog().ByNumber(id)
	if !ok {
		return nil, fmt.Errorf("event %d: %w", id, ledger.ErrNotFound)
	}
	return e, nil
}

// CancelEvent closes an event permanently, starts the refund of all its orders and notifies all nodes. The again result
// is true if the event was already cancelled. It returns ledger.ErrEventHeld if the event has taken place.
func (n *Node) CancelEvent(ctx context.Context, id stock.EventID, reason,
	actor string) (e *Event, again bool, err error) {
	again, err = n.store.events.EventCancel(ctx, id, uuid.Must(uuid.NewV7()), reason, actor, n.Now())
	if err != nil {
		return nil, false, fmt.Errorf("cancel event %d: %w", id, err)
	}
	e, err = n.publishEvent(ctx, id)
	return e, again, err
}

// EventTimes holds the new times of a postponed event.
type EventTimes = ledger.EventTimes

// PostponeEvent moves an event to another date and notifies all nodes. The again result is true if the call repeats an
// earlier one. It returns ledger.ErrEventCancelled if the event was cancelled, and ledger.ErrEventHeld if it has taken
// place.
func (n *Node) PostponeEvent(ctx context.Context, id stock.EventID, to EventTimes) (e *Event, again bool, err error) {
	again, err = n.store.events.EventPostpone(ctx, id, to)
	if err != nil {
		return nil, false, fmt.Errorf("postpone event %d: %w", id, err)
	}
	e, err = n.publishEvent(ctx, id)
	return e, again, err
}

// MassRefund returns the progress of a cancelled event's refunds, or ledger.ErrNotFound if it was not cancelled.
func (n *Node) MassRefund(ctx context.Context, id stock.EventID) (ledger.MassRefund, error) {
	return n.store.events.MassRefundGet(ctx, id)
}

// RoomKnown reports whether an edge has ever served a waiting room.
func (n *Node) RoomKnown(ctx context.Context, room string) (bool, error) {
	_, err := n.store.events.RoomByName(ctx, room)
	if errors.Is(err, ledger.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}
