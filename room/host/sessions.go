package host

import (
	"context"

	"ticketrush/room"
)

// SessionOwner is an Owner that also manages sessions for sites that are not integrated with the room. A remote owner
// supports these calls only if it sets room.Answer.Sessions. Each call may be retried, and its result is durable.
type SessionOwner interface {
	Owner
	// Admit decides on a direct admission; see room.Room.Admit.
	Admit(ctx context.Context, entry room.Entry) (room.Entered, error)
	// Refresh returns the current pass of a session; see room.Room.Refresh.
	Refresh(ctx context.Context, refresh room.Refresh) (room.Grant, error)
	// Release ends a session after room.ReleaseLinger; see room.Room.Release.
	Release(ctx context.Context, tid room.Tid) (room.Released, error)
}

var _ SessionOwner = (*Host)(nil)

// Admit implements SessionOwner. An outcome without a pass does not wait for the Store.
func (h *Host) Admit(ctx context.Context, entry room.Entry) (out room.Entered, err error) {
	seq, err := h.applyToRoom(func(rm *room.Room) (err error) {
		out, err = rm.Admit(h.now(), entry)
		return err
	})
	if err == nil && out.Outcome == room.OutcomeAdmitted {
		err = h.waitStored(ctx, seq)
	}
	return out, err
}

// Refresh implements SessionOwner.
func (h *Host) Refresh(ctx context.Context, refresh room.Refresh) (out room.Grant, err error) {
	err = h.applyAndWait(ctx, func(rm *room.Room) (err error) {
		out, err = rm.Refresh(h.now(), refresh)
		return err
	})
	return out, err
}

// Release implements SessionOwner.
func (h *Host) Release(ctx context.Context, tid room.Tid) (out room.Released, err error) {
	err = h.applyAndWait(ctx, func(rm *room.Room) (err error) {
		out, err = rm.Release(h.now(), tid)
		return err
	})
	return out, err
}
