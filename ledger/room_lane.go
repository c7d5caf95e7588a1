package ledger

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/lib/pq"

	"ticketrush/ledger/db"
	"ticketrush/ledger/internal/flushenc"
)

// RoomLane is a dedicated database connection that writes batches of waiting room changes, one at a time. As on a Lane,
// calls are never cancelled and have no timeout, and a batch with an unknown outcome must be resent unchanged. Except
// for Close, it is not safe for concurrent use.
type RoomLane struct {
	pool    *sql.DB // holds the lane's only connection
	append  *sql.Stmt
	compact *sql.Stmt
}

// RoomBatch holds the changes of a room that commit together.
type RoomBatch struct {
	Seq     int64
	Body    []byte
	Edition int32
	Tids    []byte   // of the lobby, 16 bytes each
	Log     [][]byte // entries of the transparency log
	Now     time.Time
}

// digest returns a hash that distinguishes b from other batches with the same number. It excludes the Now field, so
// that a resent batch has the same digest.
func (b *RoomBatch) digest() []byte {
	h := sha256.New()
	h.Write([]byte("ticketrush/room/v1"))
	part := func(text []byte) {
		var n [8]byte
		binary.BigEndian.PutUint64(n[:], uint64(len(text)))
		h.Write(n[:])
		h.Write(text)
	}
	var head [12]byte
	binary.BigEndian.PutUint64(head[:], uint64(b.Seq))
	binary.BigEndian.PutUint32(head[8:], uint32(b.Edition))
	part(head[:])
	part(b.Body)
	part(b.Tids)
	for _, entry := range b.Log {
		part(entry)
	}
	return h.Sum(nil)
}

// OpenRoomLane opens a connection for room batches.
func (l *DB) OpenRoomLane(ctx context.Context) (*RoomLane, error) {
	pool, prepared, err := l.openLane(ctx, db.RoomAppend, db.RoomCompact)
	if err != nil {
		return nil, fmt.Errorf("open a connection for room batches: %w", err)
	}
	return &RoomLane{pool: pool, append: prepared[0], compact: prepared[1]}, nil
}

// Close closes the connection. An append in flight then fails with ErrUnknown. Close may be called from any goroutine,
// and more than once.
func (lane *RoomLane) Close() error { return lane.pool.Close() }

// Result codes of ledger.room_append and ledger.room_compact.
const (
	roomLost     = 0
	roomWritten  = 1
	roomResent   = 2
	roomConflict = 3
)

// Append writes the room's next batch. Resending the last batch also succeeds. After ErrUnknown, resend the batch on a
// new lane. After ErrRoomLost or a *ConstraintError, the batch will never be written.
func (lane *RoomLane) Append(o RoomOwner, b *RoomBatch) error {
	tids := b.Tids
	if tids == nil {
		tids = []byte{}
	}
	code, err := lane.call(lane.append, o.Part, o.Session, o.Epoch, o.Room, o.Fence, b.Seq, b.digest(), b.Body, b.Edition,
		tids, flushenc.ByteaArray(b.Log), b.Now)
	return roomError(o, b.Seq, code, err)
}

// Compact replaces the room's batches up to seq with a snapshot. It returns the same errors as Append.
func (lane *RoomLane) Compact(o RoomOwner, seq int64, body []byte, now time.Time) error {
	code, err := lane.call(lane.compact, o.Room, o.Fence, seq, body, now)
	return roomError(o, seq, code, err)
}

// call runs stmt and returns its result code, which is valid only if the rows close cleanly.
func (lane *RoomLane) call(stmt *sql.Stmt, args ...any) (code int32, err error) {
	rows, err := stmt.QueryContext(context.Background(), args...)
	if err != nil {
		return 0, err
	}
	defer rows.Close()
	for rows.Next() {
		if err := rows.Scan(&code); err != nil {
			return 0, err
		}
	}
	if err := rows.Close(); err != nil {
		return 0, err
	}
	return code, rows.Err()
}

// roomError converts the result of a call to an error. A failure is ErrUnknown unless the server rejected the call
// permanently.
func roomError(o RoomOwner, seq int64, code int32, err error) error {
	var p *pq.Error
	switch {
	case errors.As(err, &p):
		switch p.Code.Class() {
		case "23", "22", "42", "P0", "XX":
			return &ConstraintError{Code: string(p.Code), Constraint: p.Constraint, Message: p.Message}
		}
		return fmt.Errorf("%w: %w", ErrUnknown, err)
	case err != nil:
		return fmt.Errorf("%w: %w", ErrUnknown, err)
	case code == roomWritten, code == roomResent:
		return nil
	case code == roomConflict:
		return fmt.Errorf("batch %d of room %s: its sequence number is taken or leaves a gap: %w", seq, o.Room,
			ErrRoomLost)
	default:
		return fmt.Errorf("batch %d of room %s under epoch %d, fence %d: %w", seq, o.Room, o.Epoch, o.Fence, ErrRoomLost)
	}
}
