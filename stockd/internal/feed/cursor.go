package feed

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"strings"
)

// Errors about a cursor.
var (
	ErrMalformed = errors.New("the cursor is malformed")
	ErrForeign   = errors.New("the cursor belongs to another ledger")
	ErrExpired   = errors.New("the cursor has expired")
	ErrReset     = errors.New("the ledger was restored or has lost commits since the cursor was issued")
)

const cursorPrefix = "cur_"

// Cursor is a position in the feed, directly after the entry Seq.
type Cursor struct {
	Ledger     uint32 // the start of the ledger's ID
	Generation int64  // of the ledger
	Seq        int64
	Stamp      int64 // see ledger.feed_stamp
}

// Oldest and Newest are the positions before and after all retained entries. They have no text form.
var (
	Oldest = Cursor{Seq: -1}
	Newest = Cursor{Seq: -2}
)

// String encodes the cursor with a checksum, so that a damaged one is not taken for another position.
func (c Cursor) String() string {
	raw, _ := binary.Append(nil, binary.BigEndian, c) // cannot fail for a struct of integers
	raw = binary.BigEndian.AppendUint32(raw, crc32.ChecksumIEEE(raw))
	return cursorPrefix + base64.RawURLEncoding.EncodeToString(raw)
}

// ParseCursor decodes the result of Cursor.String, or returns ErrMalformed.
func ParseCursor(text string) (Cursor, error) {
	var c Cursor
	raw, err := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(text, cursorPrefix))
	if err == nil {
		_, err = binary.Decode(raw, binary.BigEndian, &c)
	}
	if err != nil || c.Seq < 0 || c.String() != text {
		return Cursor{}, ErrMalformed
	}
	return c, nil
}
