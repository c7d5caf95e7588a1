// Package host drives a room.Room. It stores the room's decisions in batches before responding, and runs the draw.
//
// A Host owns one room: on a standalone edge for the life of the process, and on a stockd node for as long as the node
// owns the room's partition. Edges call an Owner, which is either a Host or an HTTP client of stockd.
//
//	edge ── Sync, Claim, Renew, Leave, Ban, Change ──► Host ──(batch)──► Store
//	                                                     └── responds once the batch is stored
//
// The Host retries a batch with identical bytes until the Store accepts it or returns ErrLost, which means that another
// process owns the room. The Host then stops, and never delivers its unstored decisions.
package host

import (
	"context"
	"errors"
	"io"
	"time"

	"ticketrush/room"
	"ticketrush/room/draw"
)

// Errors of an Owner and its Store.
var (
	// ErrNotReady means that the room is still loading, is owned elsewhere, or cannot store changes. The caller should
	// retry.
	ErrNotReady = errors.New("the waiting room is not ready")
	// ErrLost is returned by a Store if another process owns the room. It stops the host.
	ErrLost = errors.New("another process owns the room")
	// ErrBroken is returned by Run if the room panicked. Decisions since the last batch are discarded.
	ErrBroken = errors.New("the room has panicked")
	// ErrNoDraw means that there is no draw yet, or that the visitor was not in it.
	ErrNoDraw = errors.New("no draw, or the place was not in it")
)

// Claimed is the outcome of a claim.
type Claimed struct {
	Granted bool         `json:"granted"`
	Session room.Session `json:"session"`
	Moved   uint64       `json:"moved,omitempty"`  // the place's new rank; 0 if unchanged
	Lapsed  bool         `json:"lapsed,omitempty"` // it moved because the rank of a direct admission has lapsed
}

// Owner is the interface through which edges call a room's owner. Every result is durable. Errors come from package
// room or the context, or are ErrNotReady.
type Owner interface {
	// Sync sends an edge's report and returns the owner's current state.
	Sync(ctx context.Context, report *room.Report) (*room.Answer, error)
	// Claim requests a pass, and waits for the decision until claim.Until.
	Claim(ctx context.Context, claim room.Claim) (Claimed, error)
	// Renew extends a valid pass. The life parameter is the new TTL from now. If it is 0, the room's PassLife applies,
	// capped at the visitor's time limit (turn).
	Renew(ctx context.Context, tid room.Tid, renewal uint16, life time.Duration) (room.Session, error)
	// MoreTime renews a valid pass and extends the visitor's time limit (turn) by room.MoreTime. A turn can be extended
	// once.
	MoreTime(ctx context.Context, tid room.Tid, renewal uint16) (room.Session, error)
	// Leave ends the visitor's pass. It does nothing if there is none.
	Leave(ctx context.Context, tid room.Tid) error
	// GiveUp is like Leave, but also forfeits the rest of the time for which the visitor may stay admitted (the turn).
	GiveUp(ctx context.Context, tid room.Tid) error
	// Ban ends a visitor's pass and rejects their claims until the given time.
	Ban(ctx context.Context, tid room.Tid, until time.Time) error
	// Redeem exchanges an access code, which is limited to the given number of uses, for a priority rank.
	Redeem(ctx context.Context, tid room.Tid, serial uint32, uses int) (rank uint64, err error)
	// Offer makes a place available for handover under the given code, and returns the offer's remaining TTL. If the look
	// parameter is true, it only queries an existing offer. See room.Room.Offer.
	Offer(ctx context.Context, place room.Place, code room.Digest, look bool) (left time.Duration, err error)
	// Handover transfers the place offered under the given code to the device that the taker digest identifies. It is
	// idempotent for the same device. See room.Room.Handover.
	Handover(ctx context.Context, code, taker room.Digest) (room.Place, error)
	// IssueCodes allocates serial numbers for n access codes and returns the first.
	IssueCodes(ctx context.Context, n uint32, reason string) (first uint32, err error)
	// Receipt returns the proof of a visitor's drawn rank, or ErrNoDraw.
	Receipt(ctx context.Context, tid room.Tid) (*draw.Receipt, error)
	// Log returns a file of the room's transparency log, such as "checkpoint" or a tile, or ErrNoLog. Package openlog
	// defines the paths.
	Log(ctx context.Context, path string) ([]byte, error)
	// Drawn writes the whole draw to w in draw.FileFormat. If it returns ErrNoDraw, it has written nothing.
	Drawn(ctx context.Context, w io.Writer) error
	// Change applies an operator's command.
	Change(ctx context.Context, change Change) error
}

// Store persists a room: a snapshot, the later batches, the lobby's list and the transparency log. Writes are fenced,
// and fail with ErrLost once another owner has taken over.
type Store interface {
	// Load returns the snapshot and the later batches. The boolean is false for a new room.
	Load(ctx context.Context) (snapshot room.State, batches []room.Batch, found bool, err error)
	// LoadLobby calls the given function with the lobby's visitor IDs from every batch of the edition, in order.
	LoadLobby(ctx context.Context, edition uint16, each func(room.Tids) error) error
	// ReadLog returns the existing transparency log entries with indexes in [from, to). It may be called concurrently at
	// any time after Load.
	ReadLog(ctx context.Context, from, to int64) ([][]byte, error)
	// Append durably stores a batch, with its lobby tids and log entries. It must be idempotent.
	Append(ctx context.Context, edition uint16, batch *room.Batch) error
	// Compact stores a snapshot. It may discard the batches that the snapshot covers, but must keep their lobby tids and
	// log entries.
	Compact(ctx context.Context, snapshot *room.State) error
	// Due reports whether enough has been appended since the last snapshot to call Compact.
	Due() bool
}
