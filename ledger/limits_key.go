package ledger

import (
	"bytes"
	"context"
	"errors"
	"slices"
)

// ErrKeysMismatch means that a node's secrets share no key with those of the nodes that used the ledger before.
var ErrKeysMismatch = errors.New("the secrets do not match the ledger")

// NodeKeys holds fingerprints of the keys in a node's secrets file, to detect a node started with the wrong secrets.
type NodeKeys struct {
	Marks [][]byte // a hash of 16 bytes for each key, the current one first
	// Rotated is true if the file's original key was removed. Older nodes record only that key, so a ledger that only
	// older nodes have used cannot check such a file, and accepts it.
	Rotated bool
	Force   bool // accept the keys even if they do not match
}

// CheckKeys returns ErrKeysMismatch unless the node shares a key with the ledger: the key for purchase limits, or any
// key of the node that started last. A ledger on which no node has started accepts any keys. CheckKeys does not write.
func (l *DB) CheckKeys(ctx context.Context, keys NodeKeys) error {
	_, err := l.matchKeys(ctx, keys)
	return err
}

// RecordKeys checks the keys like CheckKeys, and stores them as those of the node that started last.
func (l *DB) RecordKeys(ctx context.Context, keys NodeKeys) error {
	last, err := l.matchKeys(ctx, keys)
	if err != nil || slices.EqualFunc(last, keys.Marks, bytes.Equal) {
		return err
	}
	changed, err := l.LimitsKeyRecord(ctx, keys.Marks, last)
	if err == nil && changed == 0 {
		return ErrKeysMismatch
	}
	return err
}

// matchKeys checks the keys and returns the key fingerprints of the node that started last.
func (l *DB) matchKeys(ctx context.Context, keys NodeKeys) ([][]byte, error) {
	row, err := l.LimitsKeyMarks(ctx)
	if errors.Is(err, ErrNotFound) {
		return [][]byte{}, nil
	}
	if err != nil {
		return nil, err
	}
	inFile := func(mark []byte) bool { return indexOfMark(keys.Marks, mark) >= 0 }
	unverifiable := keys.Rotated && len(row.LastMarks) == 0
	if keys.Force || unverifiable || inFile(row.Mark) || slices.ContainsFunc(row.LastMarks, inFile) {
		return row.LastMarks, nil
	}
	return nil, ErrKeysMismatch
}

func indexOfMark(marks [][]byte, mark []byte) int {
	return slices.IndexFunc(marks, func(m []byte) bool { return bytes.Equal(m, mark) })
}

// LimitsKey selects the key that hashes accounts and identity documents for purchase limits, and returns its index in
// marks. The marks parameter holds a 16-byte fingerprint of each of the node's keys, current key first.
//
// The first key that the ledger recorded stays in use across key rotations, so that purchase counts remain valid. If
// the node no longer has that key, the current key replaces it, and the reset result reports that all purchase counts
// restart from zero.
func (l *DB) LimitsKey(ctx context.Context, marks [][]byte) (key int, reset bool, err error) {
	if err := l.LimitsKeyInsert(ctx, marks[0]); err != nil {
		return 0, false, err
	}
	kept, err := l.Queries.LimitsKey(ctx)
	if err != nil {
		return 0, false, err
	}
	if key = indexOfMark(marks, kept); key >= 0 {
		return key, false, nil
	}
	return 0, true, l.LimitsKeySet(ctx, marks[0])
}
