package line

import (
	"bytes"
	"context"
	"fmt"
	"path"
	"sort"
	"strconv"
	"strings"
	"sync"

	"ticketrush/room"
)

// publicLogIndex locates the entries of the transparency log: older ones in stored parts, and those since the last
// snapshot in memory. It is read concurrently with appends.
type publicLogIndex struct {
	mu     sync.RWMutex
	firsts []int64  // index of the first entry of each stored part
	folded int64    // number of entries in stored parts
	tail   [][]byte // later entries
}

func (o *publicLogIndex) add(entries [][]byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.tail = append(o.tail, entries...)
}

func (j *Journal) publicLogDir() string { return path.Join(j.dir, "open") }

func (j *Journal) partKey(first int64) string {
	return path.Join(j.publicLogDir(), fmt.Sprintf("%016x.jsonl", first))
}

// loadPublicLog rebuilds the index of the transparency log. The size parameter is the number of entries at the
// snapshot, and the batches hold the later entries. After a crash between writing a part and its snapshot, the batches
// repeat that part's entries.
func (j *Journal) loadPublicLog(ctx context.Context, size int64, batches []room.Batch) error {
	o := &j.publicLog
	o.mu.Lock()
	defer o.mu.Unlock()
	o.firsts, o.tail, o.folded = nil, nil, 0
	keys, err := j.list(ctx, j.publicLogDir())
	if err != nil {
		return err
	}
	for _, key := range keys {
		first, err := strconv.ParseInt(strings.TrimSuffix(path.Base(key), ".jsonl"), 16, 64)
		if err != nil {
			return fmt.Errorf("%s is not a part of the room's public log: %w", key, err)
		}
		o.firsts = append(o.firsts, first)
	}
	if n := len(o.firsts); n > 0 {
		last, err := j.readPart(ctx, o.firsts[n-1])
		if err != nil {
			return err
		}
		o.folded = o.firsts[n-1] + int64(len(last))
	}
	if o.folded < size {
		return fmt.Errorf("the stored public log has %d entries, but the snapshot expects %d", o.folded, size)
	}
	for i := range batches {
		for _, e := range batches[i].Log {
			if size++; size > o.folded {
				o.tail = append(o.tail, e)
			}
		}
	}
	return nil
}

// readPart returns the entries of the stored log part that starts at the given index.
func (j *Journal) readPart(ctx context.Context, first int64) ([][]byte, error) {
	text, err := j.storage.Load(ctx, j.partKey(first))
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", j.partKey(first), err)
	}
	return bytes.Split(bytes.TrimSuffix(text, []byte("\n")), []byte("\n")), nil
}

// compactPublicLog stores the in-memory entries as a new part.
func (j *Journal) compactPublicLog(ctx context.Context) error {
	o := &j.publicLog
	o.mu.RLock()
	first, tail := o.folded, o.tail
	o.mu.RUnlock()
	if len(tail) == 0 {
		return nil
	}
	if err := j.store(ctx, j.partKey(first), append(bytes.Join(tail, []byte("\n")), '\n')); err != nil {
		return err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.firsts = append(o.firsts, first)
	o.folded += int64(len(tail))
	o.tail = nil
	return nil
}

func (j *Journal) ReadLog(ctx context.Context, from, to int64) (entries [][]byte, err error) {
	o := &j.publicLog
	o.mu.RLock()
	firsts, folded, tail := o.firsts, o.folded, o.tail
	o.mu.RUnlock()
	to = min(to, folded+int64(len(tail)))
	for i := max(0, sort.Search(len(firsts), func(i int) bool { return firsts[i] > from })-1); i < len(firsts) &&
		firsts[i] < to; i++ {
		part, err := j.readPart(ctx, firsts[i])
		if err != nil {
			return nil, err
		}
		end := min(to, firsts[i]+int64(len(part)))
		if from < end {
			entries = append(entries, part[from-firsts[i]:end-firsts[i]]...)
			from = end
		}
	}
	if from < to && from >= folded {
		entries = append(entries, tail[from-folded:to-folded]...)
	}
	return entries, nil
}
