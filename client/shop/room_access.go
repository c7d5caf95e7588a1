package shop

import (
	"context"
	"net/http"
	"net/url"
)

// RoomAccess names the organiser that owns a waiting room, and the other organisers that may use it.
type RoomAccess struct {
	Name      string   `json:"name"`
	Organiser string   `json:"organiser,omitempty"` // empty: the operator
	OpenTo    []string `json:"open_to"`
	Assigned  bool     `json:"assigned"` // the operator has confirmed the owner
	Served    bool     `json:"served"`   // an edge has shared the room with the nodes
	Warnings  []string `json:"warnings,omitempty"`
}

// RoomAccessChange changes which organiser owns a waiting room, or which other organisers may use it.
type RoomAccessChange struct {
	Organiser    *string  `json:"organiser,omitempty"` // nil keeps the owner; empty is the operator
	OpenTo       []string `json:"open_to,omitempty"`
	WithdrawFrom []string `json:"withdraw_from,omitempty"`
	Reason       string   `json:"reason,omitempty"`
}

// Rooms lists the waiting rooms that the API key may use.
func (c *Client) Rooms(ctx context.Context) ([]RoomAccess, error) {
	doc, err := get[struct{ Rooms []RoomAccess }](ctx, c, "/v1/rooms", nil)
	return doc.Rooms, err
}

// ChangeRoomAccess assigns a waiting room to an organiser, or shares it with others. It needs an API key that has the
// "ops" role and belongs to no organiser.
func (c *Client) ChangeRoomAccess(ctx context.Context, room string, change RoomAccessChange) (a RoomAccess, err error) {
	_, _, err = c.Do(ctx, Call{Method: http.MethodPatch, Path: "/v1/rooms/" + url.PathEscape(room), Body: change,
		Into: &a})
	return a, err
}
