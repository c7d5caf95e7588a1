package line

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
)

// pack reads the journal into memory for a move to another storage, before Caddy closes the current storage. It reads
// nothing if both storages have the same snapshot, which means that they are the same backend.
func (j *Journal) pack(ctx context.Context, to *Journal) error {
	j.packed = true
	snapshot, err := j.storage.Load(ctx, j.snapshotKey())
	if errors.Is(err, fs.ErrNotExist) || err == nil && to.has(ctx, snapshot) {
		return nil
	}
	if err != nil {
		return err
	}
	keys, err := j.list(ctx, j.dir)
	if err != nil {
		return err
	}
	files := map[string][]byte{}
	for _, key := range keys {
		if files[key], err = j.storage.Load(ctx, key); err != nil {
			return err
		}
	}
	j.files = files
	return nil
}

// has reports whether the stored snapshot equals the given one.
func (j *Journal) has(ctx context.Context, snapshot []byte) bool {
	mine, err := j.storage.Load(ctx, j.snapshotKey())
	return err == nil && bytes.Equal(mine, snapshot)
}

// unpack stores the values that pack has read. It writes the snapshot last, so that a partial copy is never loaded.
func (j *Journal) unpack(ctx context.Context, files map[string][]byte) error {
	snapshot := j.snapshotKey()
	if len(files) == 0 || j.has(ctx, files[snapshot]) {
		return nil
	}
	old, err := j.list(ctx, j.dir) // left over from an earlier room of this name
	if err != nil {
		return err
	}
	for _, key := range append([]string{snapshot}, old...) {
		if err := j.storage.Delete(ctx, key); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	for key, value := range files {
		if key == snapshot {
			continue
		}
		if err := j.store(ctx, key, value); err != nil {
			return err
		}
	}
	return j.store(ctx, snapshot, files[snapshot])
}
