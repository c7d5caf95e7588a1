package flushenc

import (
	"encoding/binary"
	"time"
)

// OIDs of the Postgres element types, as used in the binary array header.
const (
	oidBool        = 16
	oidBytes       = 17
	oidInt8        = 20
	oidInt2        = 21
	oidInt4        = 23
	oidText        = 25
	oidTimestamptz = 1184
	oidUUID        = 2950
)

// array builds a Postgres array in binary format. A flush sends 50 arrays, and the server parses binary faster than the
// text that pq.Array builds by reflection. All elements must have the same type.
type array struct {
	oid uint32
	n   int
	b   []byte // argument fills in the header
}

// headerBytes is the size of the header: dimensions, flags, element type, length and lower bound.
const headerBytes = 5 * 4

func (a *array) element(oid uint32, length int) {
	if a.n == 0 {
		a.oid = oid
		a.b = make([]byte, headerBytes, headerBytes+32*(4+length))
	}
	a.n++
	a.b = binary.BigEndian.AppendUint32(a.b, uint32(length))
}

func (a *array) int2(v int16) {
	a.element(oidInt2, 2)
	a.b = binary.BigEndian.AppendUint16(a.b, uint16(v))
}

func (a *array) int4(v int32) {
	a.element(oidInt4, 4)
	a.b = binary.BigEndian.AppendUint32(a.b, uint32(v))
}

func (a *array) int8(v int64) {
	a.element(oidInt8, 8)
	a.b = binary.BigEndian.AppendUint64(a.b, uint64(v))
}

func (a *array) bool(v bool) {
	a.element(oidBool, 1)
	a.b = append(a.b, boolByte(v))
}

func (a *array) uuid(v [16]byte) {
	a.element(oidUUID, len(v))
	a.b = append(a.b, v[:]...)
}

func (a *array) bytes(v []byte) {
	a.element(oidBytes, len(v))
	a.b = append(a.b, v...)
}

func (a *array) text(v string) {
	a.element(oidText, len(v))
	a.b = append(a.b, v...)
}

// postgresEpoch is the origin of Postgres timestamps, in Unix milliseconds.
var postgresEpoch = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli()

// time appends a timestamp given in Unix milliseconds.
func (a *array) time(ms int64) {
	a.element(oidTimestamptz, 8)
	a.b = binary.BigEndian.AppendUint64(a.b, uint64(micros(ms-postgresEpoch)))
}

// argument returns the array as a statement argument. An empty array has no element type, so it is sent as text.
func (a *array) argument() any {
	if a.n == 0 {
		return "{}"
	}
	binary.BigEndian.PutUint32(a.b[0:], 1) // dimensions
	binary.BigEndian.PutUint32(a.b[4:], 0) // no NULLs
	binary.BigEndian.PutUint32(a.b[8:], a.oid)
	binary.BigEndian.PutUint32(a.b[12:], uint32(a.n))
	binary.BigEndian.PutUint32(a.b[16:], 1) // lower bound
	return a.b
}

// ByteaArray encodes values as a statement argument of type bytea[].
func ByteaArray(values [][]byte) any {
	var a array
	for _, v := range values {
		a.bytes(v)
	}
	return a.argument()
}
