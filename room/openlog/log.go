package openlog

import (
	"fmt"

	"golang.org/x/mod/sumdb/tlog"

	"ticketrush/room/merkle"
)

// Log computes the Merkle root of a room's log as entries are appended. It keeps only the size and at most 63 hashes;
// the caller stores the entries. The zero value is an empty log.
type Log struct {
	edge merkle.Edge
}

// State is the serializable state of a Log, in JSON {"size", "hashes"}. Store it in the same transaction as the
// entries.
type State = merkle.Edge

// Restore rebuilds a Log from a stored State.
func Restore(s State) (*Log, error) {
	if err := s.Validate(); err != nil {
		return nil, fmt.Errorf("openlog: the stored state is damaged: %w", err)
	}
	return &Log{s.Clone()}, nil
}

// State returns a copy of the log's state. To roll back entries that could not be stored, restore an earlier copy.
func (l *Log) State() State { return l.edge.Clone() }

// Size returns the number of entries, which is also the index and "n" field of the next one.
func (l *Log) Size() int64 { return l.edge.Size }

// Root returns the Merkle root over all entries.
func (l *Log) Root() tlog.Hash { return l.edge.Root() }

// Append adds an entry and returns its index and leaf hash. If the entry is malformed or its "n" is not the next index,
// Append changes nothing and returns an error that wraps ErrEntry.
func (l *Log) Append(entry []byte) (index int64, leaf tlog.Hash, err error) {
	index = l.edge.Size
	if _, err := checkEntry(entry, index); err != nil {
		return 0, tlog.Hash{}, err
	}
	leaf = tlog.RecordHash(entry)
	l.edge.Append(leaf)
	return index, leaf, nil
}

// Checkpoint returns the log's current checkpoint, unsigned.
func (l *Log) Checkpoint(origin string) Checkpoint {
	return Checkpoint{Origin: origin, Size: l.Size(), Root: l.Root()}
}
