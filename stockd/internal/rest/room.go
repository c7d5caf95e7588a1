package rest

import (
	"cmp"
	"context"
	"errors"

	"ticketrush/ledger"
)

// RoomOwnerName returns the name of a room's owner for messages.
func RoomOwnerName(a *ledger.RoomAccess) string { return cmp.Or(a.Organiser, "the operator") }

// RoomAccess returns a waiting room's owner and the organisers who may use it, or nil if no room has that name.
func (s *Shared) RoomAccess(ctx context.Context, room string) (*ledger.RoomAccess, error) {
	if s.Access == nil || room == "" {
		return nil, nil
	}
	access, err := s.Access.RoomAccess(ctx, room)
	if errors.Is(err, ledger.ErrNotFound) {
		return nil, nil
	}
	return &access, err
}
