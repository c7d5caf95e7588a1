package rooms

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"ticketrush/ledger"
	"ticketrush/room"
	"ticketrush/room/host"
)

// Thresholds for writing a snapshot, measured since the last one. They bound the work of a takeover, which reads the
// snapshot and all later batches.
const (
	batchesMax     = 4096
	bytesMin       = 1 << 20
	snapshotFactor = 4 // multiple of the last snapshot's size
)

// store implements host.Store on the ledger, for one run of a host. Only ReadLog is safe for concurrent use.
type store struct {
	lanes   *lanePool
	db      roomLoader
	owner   ledger.RoomOwner // Load sets its Fence
	now     func() time.Time
	pending *ledger.RoomBatch // the last batch sent

	batches, bytes int // since the last snapshot
	snapshot       int // size of the last snapshot in bytes
}

var _ host.Store = (*store)(nil)

// record is the JSON form in which the ledger stores a batch of a room's state changes. The batch's queue place IDs
// (tids) and transparency log entries are stored in separate rows.
type record struct {
	Seq     uint64        `json:"seq"`
	At      int64         `json:"at"`
	Records []room.Record `json:"records"`
}

// errNotOwner means that this node has lost the whole partition, not only the room.
var errNotOwner = errors.New("the partition has another owner")

// wrapLost wraps err in host.ErrLost if a retry cannot succeed, because the room has another owner or the batch
// violates a constraint.
func wrapLost(err error) error {
	var violation *ledger.ConstraintError
	if errors.Is(err, ledger.ErrRoomLost) || errors.As(err, &violation) {
		return fmt.Errorf("%w: %w", host.ErrLost, err)
	}
	return err
}

// Load takes over the room under a new fencing token, and reads its last snapshot and the later batches. From then on
// the ledger rejects all writes of the room's earlier hosts, including batches in flight.
func (s *store) Load(ctx context.Context) (snapshot room.State, batches []room.Batch, found bool, err error) {
	s.owner, err = s.db.RoomOpen(ctx, s.owner)
	if errors.Is(err, ledger.ErrRoomLost) {
		return snapshot, nil, false, fmt.Errorf("%w: %w", errNotOwner, wrapLost(err))
	}
	if err != nil {
		return snapshot, nil, false, err
	}
	state, err := s.db.RoomLoad(ctx, s.owner.Room)
	if err != nil {
		return snapshot, nil, false, err
	}
	if state.Snapshot == nil {
		if len(state.Batches) > 0 {
			return snapshot, nil, false, fmt.Errorf("room %s has %d batches and no snapshot", s.owner.Room, len(state.Batches))
		}
		return snapshot, nil, false, nil
	}
	if err := json.Unmarshal(state.Snapshot, &snapshot); err != nil {
		return snapshot, nil, false, fmt.Errorf("the snapshot of room %s: %w", s.owner.Room, err)
	}
	s.snapshot = len(state.Snapshot)
	owners := uint64(1) // including this host
	for _, b := range state.Batches {
		var r record
		if err := json.Unmarshal(b.Body, &r); err != nil || int64(r.Seq) != b.Seq {
			return snapshot, nil, false, fmt.Errorf("batch %d of room %s is malformed (its body has sequence number %d): %w",
				b.Seq, s.owner.Room, r.Seq, err)
		}
		batches = append(batches, room.Batch{Seq: r.Seq, At: r.At, Records: r.Records})
		for i := range r.Records {
			if r.Records[i].Kind == room.KindOwner {
				owners++
			}
		}
		s.batches++
		s.bytes += len(b.Body)
	}
	// The room derives its fence by counting owners, and edges follow the highest fence. Catch up with the ledger's, which
	// is higher if a host stopped before writing, and much higher after a restore because edges have seen later owners.
	if fence := uint64(s.owner.Fence); fence > snapshot.Fence+owners {
		snapshot.Fence = fence - owners
	}
	return snapshot, batches, true, nil
}

func (s *store) LoadLobby(ctx context.Context, edition uint16, each func(room.Tids) error) error {
	return s.db.RoomLobby(ctx, s.owner.Room, int32(edition), func(raw []byte) error {
		tids := make(room.Tids, len(raw)/len(room.Tid{}))
		for i := range tids {
			copy(tids[i][:], raw[i*len(room.Tid{}):])
		}
		return each(tids)
	})
}

func (s *store) Append(ctx context.Context, edition uint16, batch *room.Batch) error {
	if s.pending == nil || s.pending.Seq != int64(batch.Seq) {
		body, err := json.Marshal(record{batch.Seq, batch.At, batch.Records})
		if err != nil {
			return fmt.Errorf("write batch %d: %w", batch.Seq, err)
		}
		raw := make([]byte, 0, len(batch.Lobby)*len(room.Tid{}))
		for i := range batch.Lobby {
			raw = append(raw, batch.Lobby[i][:]...)
		}
		s.pending = &ledger.RoomBatch{Seq: int64(batch.Seq), Body: body, Edition: int32(edition), Tids: raw,
			Log: batch.Log, Now: s.now()}
	}
	err := s.lanes.withLane(ctx, func(lane *ledger.RoomLane) error { return lane.Append(s.owner, s.pending) })
	if err != nil {
		return wrapLost(err)
	}
	s.batches++
	s.bytes += len(s.pending.Body)
	return nil
}

func (s *store) ReadLog(ctx context.Context, from, to int64) (entries [][]byte, err error) {
	rows, err := s.db.RoomLog(ctx, s.owner.Room, from, int32(min(to-from, logReadMax)))
	if err != nil {
		return nil, err
	}
	for i, row := range rows {
		if row.N != from+int64(i) {
			return nil, fmt.Errorf("the log of room %s has entry %d where entry %d should be",
				s.owner.Room, row.N, from+int64(i))
		}
		entries = append(entries, row.Entry)
	}
	return entries, nil
}

// logReadMax is the maximum number of transparency log entries per read. It equals the size of one tile, the unit in
// which the log is served.
const logReadMax = 256

func (s *store) Compact(ctx context.Context, snapshot *room.State) error {
	body, err := json.Marshal(snapshot)
	if err != nil {
		return fmt.Errorf("write the snapshot: %w", err)
	}
	err = s.lanes.withLane(ctx, func(lane *ledger.RoomLane) error {
		return lane.Compact(s.owner,
			int64(snapshot.Seq), body, s.now())
	})
	if err != nil {
		return wrapLost(err)
	}
	s.batches, s.bytes, s.snapshot = 0, 0, len(body)
	return nil
}

func (s *store) Due() bool {
	return s.batches >= batchesMax || s.bytes >= max(bytesMin, snapshotFactor*s.snapshot)
}
