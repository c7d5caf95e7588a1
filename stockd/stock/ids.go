package stock

import (
	"encoding/binary"

	"github.com/cespare/xxhash/v2"
)

// Partitions is the number of partitions, the units of ownership. Stored IDs depend on it, so changing it requires a
// migration.
const Partitions = 4096

// EventID identifies an event in the ledger.
type EventID int32

// SegmentNo identifies a segment within an event, starting at 1.
type SegmentNo int32

// PartitionID identifies a partition. It is in the range [0, Partitions).
type PartitionID uint16

// SeatID identifies a seat or area unit within an event. The low 24 bits are its index, and the higher bits are its
// segment number.
type SeatID int64

// MaxIndex is the largest seat index or unit number in a segment.
const MaxIndex = 1<<24 - 1

// NewSeatID returns the ID of the seat or unit with the given index in segment.
func NewSeatID(segment SegmentNo, index int32) SeatID {
	return SeatID(int64(segment)<<24 | int64(index))
}

// Segment returns the number of the seat's segment.
func (s SeatID) Segment() SegmentNo { return SegmentNo(s >> 24) }

// Index returns the seat index or unit number within the segment.
func (s SeatID) Index() int32 { return int32(s & MaxIndex) }

// PartitionOf returns the partition of a segment: the xxh64 hash of the big-endian event and segment numbers, modulo
// Partitions.
func PartitionOf(event EventID, segment SegmentNo) PartitionID {
	var b [8]byte
	binary.BigEndian.PutUint32(b[:4], uint32(event))
	binary.BigEndian.PutUint32(b[4:], uint32(segment))
	return PartitionID(xxhash.Sum64(b[:]) % Partitions)
}
