package line

import (
	"context"
	"time"

	"ticketrush/room"
)

// Deprecated: Use Room.
type Keeper = Room

// Deprecated: Use RoomConfig.
type Keeping = RoomConfig

// Deprecated: Use SetPressure.
func (k *Room) Feel(pressure float64) { k.SetPressure(pressure) }

// Deprecated: Use Passthrough.
func (k *Room) Through() bool { return k.Passthrough() }

// Deprecated: Use View.
func (k *Room) Look(rank uint64) (view room.View, ready bool) { return k.View(rank) }

// Deprecated: Use AcceptsPasses.
func (k *Room) Lets() bool { return k.AcceptsPasses() }

// Deprecated: Use Started.
func (k *Room) Runs() bool { return k.Started() }

// Deprecated: Use WaitForStorageMove.
func (k *Room) Moved() { k.WaitForStorageMove() }

// Deprecated: Use ClaimInBackground.
func (k *Room) Rehearse(ctx context.Context, claim room.Claim, patience time.Duration) {
	k.ClaimInBackground(ctx, claim, patience)
}

// Deprecated: Use StartTimer.
func (k *Room) Timed() (done func()) { return k.StartTimer() }

// Deprecated: Use RequestSync.
func (k *Room) Nudge() { k.RequestSync() }

// Deprecated: Use IsIncompatible.
func Unfit(err error) bool { return IsIncompatible(err) }
