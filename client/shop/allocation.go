package shop

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// Allocation is a part of an event's inventory with its own rule for who can buy it, such as seats kept for the press.
type Allocation struct {
	Name, Access               string
	Capacity, Free, Held, Sold int
	Seats                      []string // only if requested, and never for the public allocation
	Areas                      []struct {
		Area                       string
		Capacity, Free, Held, Sold int
	}
}

// MoveRequest selects the stock to move; see docs/storefront/allocations.md. Only a nil field is omitted: an empty list
// selects nothing.
type MoveRequest struct {
	To         string    `json:"to"`
	From       *string   `json:"from,omitzero"`
	Seats      []string  `json:"seats,omitzero"`
	Rows       []string  `json:"rows,omitzero"`
	Sections   []string  `json:"sections,omitzero"`
	Categories []string  `json:"categories,omitzero"`
	Area       *string   `json:"area,omitzero"`
	Quantity   *int      `json:"quantity,omitzero"`
	At         time.Time `json:"at,omitzero"`
	Reason     string    `json:"reason,omitzero"`
}

// Move records a transfer of inventory between allocations, or a change of an area's capacity.
type Move struct {
	ID, State, What, At, Person, Reason string
	Moved                               int
	Warnings                            []string
}

// changeStock sends a write, optionally as a dry run. path must end with ? or &.
func changeStock[T any](ctx context.Context, c *Client, method, path string, body any, dry bool) (into T, err error) {
	_, _, err = c.Do(ctx, Call{Method: method, Path: path + "dry_run=" + strconv.FormatBool(dry), Body: body, Into: &into})
	return into, err
}

// Allocations returns an event's allocations, the public one first. If the seats parameter is true, each lists its
// seats.
func (c *Client) Allocations(ctx context.Context, event string, seats bool) ([]Allocation, error) {
	path := EventPath(event) + "/allocations"
	if seats {
		path += "?seats=1"
	}
	doc, err := get[struct{ Allocations []Allocation }](ctx, c, path, nil)
	return doc.Allocations, err
}

// SetAllocation creates an allocation, or changes who can buy from it.
func (c *Client) SetAllocation(ctx context.Context, event, name, access, reason string, dry bool) (Allocation, error) {
	return changeStock[Allocation](ctx, c, http.MethodPut, EventPath(event)+"/allocations/"+url.PathEscape(name)+"?",
		map[string]string{"access": access, "reason": reason}, dry)
}

// Move moves available stock to another allocation.
func (c *Client) Move(ctx context.Context, event string, request MoveRequest, dry bool) (Move, error) {
	return changeStock[Move](ctx, c, http.MethodPost, EventPath(event)+"/moves?", request, dry)
}

// Moves returns an event's moves: scheduled ones first, then the others, newest first.
func (c *Client) Moves(ctx context.Context, event string) ([]Move, error) {
	doc, err := get[struct{ Moves []Move }](ctx, c, EventPath(event)+"/moves", nil)
	return doc.Moves, err
}

// CancelMove cancels a scheduled move.
func (c *Client) CancelMove(ctx context.Context, event, id, reason string, dry bool) (Move, error) {
	return changeStock[Move](ctx, c, http.MethodDelete,
		EventPath(event)+"/moves/"+url.PathEscape(id)+"?reason="+url.QueryEscape(reason)+"&", nil, dry)
}

// SetCapacity changes the capacity of an area.
func (c *Client) SetCapacity(ctx context.Context, event, area string, capacity int, reason string,
	dry bool) (Move, error) {
	return changeStock[Move](ctx, c, http.MethodPut, EventPath(event)+"/areas/"+url.PathEscape(area)+"?",
		map[string]any{"capacity": capacity, "reason": reason}, dry)
}
