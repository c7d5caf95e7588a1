package draw

import (
	"errors"
	"fmt"
	"iter"
)

// Tid identifies a visitor within a room. It is an alias, so any type based on [16]byte is assignable to it.
type Tid = [16]byte

const (
	tidSize   = 16
	chunkTids = 4096
	chunkSize = chunkTids * tidSize
)

// ListMax is the maximum number of tids in a List. A full list takes 256 MiB.
const ListMax = 1 << 24

// ErrListFull is returned for a list that would grow beyond ListMax.
var ErrListFull = fmt.Errorf("draw: the list is full at %d tids", ListMax)

var errPartialTid = errors.New("draw: raw tids must come in multiples of 16 bytes")

// List collects the participants of a draw: the IDs (tids) of the visitors who joined the lobby, in arrival order and
// including duplicates. It uses 16 bytes per ID and grows in 64 KiB chunks, without copying. The zero value is an empty
// list.
type List struct {
	chunks [][]byte // all full but the last
	n      int64
}

// Len returns how many tids were appended.
func (l *List) Len() int64 { return l.n }

// Append adds a tid. The only possible error is ErrListFull.
func (l *List) Append(tid Tid) error {
	if l.n == ListMax {
		return ErrListFull
	}
	last := len(l.chunks) - 1
	if last < 0 || len(l.chunks[last]) == chunkSize {
		l.chunks = append(l.chunks, make([]byte, 0, chunkSize))
		last++
	}
	l.chunks[last] = append(l.chunks[last], tid[:]...)
	l.n++
	return nil
}

// AppendRaw adds the tids in a chunk from Raw. On error it adds none.
func (l *List) AppendRaw(raw []byte) error {
	if len(raw)%tidSize != 0 {
		return fmt.Errorf("%w, and these are %d", errPartialTid, len(raw))
	}
	if l.n+int64(len(raw)/tidSize) > ListMax {
		return ErrListFull
	}
	for ; len(raw) > 0; raw = raw[tidSize:] {
		if err := l.Append(Tid(raw)); err != nil {
			return err
		}
	}
	return nil
}

// Raw yields the tids as raw bytes, starting at the given index, in chunks of at most 64 KiB. A chunk must not be
// modified, and is valid until the next Append.
func (l *List) Raw(from int64) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for i := max(from, 0); i < l.n; {
			chunk := l.chunks[i/chunkTids][i%chunkTids*tidSize:]
			if !yield(chunk) {
				return
			}
			i += int64(len(chunk) / tidSize)
		}
	}
}

// at returns a pointer to tid i within the list.
func (l *List) at(i int64) *Tid {
	return (*Tid)(l.chunks[i/chunkTids][i%chunkTids*tidSize:])
}

// truncate keeps the first n tids.
func (l *List) truncate(n int64) {
	full := (n + chunkTids - 1) / chunkTids
	clear(l.chunks[full:])
	l.chunks, l.n = l.chunks[:full], n
	if rest := n % chunkTids; rest > 0 {
		l.chunks[full-1] = l.chunks[full-1][:rest*tidSize]
	}
}
