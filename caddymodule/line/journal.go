package line

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/caddyserver/certmagic"

	"ticketrush/room"
	"ticketrush/room/host"
)

// Journal persists the state of a locally owned room in Caddy's storage, and implements host.Store. It holds a
// snapshot, the batches of changes since that snapshot, the IDs of the lobby's visitors and the transparency log. The
// caller must hold the room's storage lock.
//
//	waiting_room/‹room›/snapshot.json
//	waiting_room/‹room›/log/‹batch›.json
//	waiting_room/‹room›/lobby/‹edition›/‹batch›.txt   visitor IDs of the batches up to this one
//	waiting_room/‹room›/open/‹first›.jsonl            part of the transparency log, one entry per line
//	waiting_room/‹room›/owner                         file storage only: creation time of the owner's lock
type Journal struct {
	storage   certmagic.Storage
	dir       string
	batches   int          // stored since the last snapshot
	lobby     []loggedTids // lobby visitors in those batches
	publicLog publicLogIndex

	packed    bool
	files     map[string][]byte // values that pack has read for a move to another storage
	ownerFile *os.File          // locked until this process exits; nil if unavailable
}

// entry is one record of the journal: a batch of changes to the room's state, and the edition that it applies to.
type entry struct {
	room.Batch
	Edition uint16 `json:"edition"`
}

type loggedTids struct {
	edition uint16
	tids    room.Tids
}

// snapshotEvery is the number of batches between snapshots. It bounds the number of batches that recovery reads, unless
// a crash interrupted a compaction.
const snapshotEvery = 500

func NewJournal(storage certmagic.Storage, name string) *Journal {
	return &Journal{storage: storage, dir: path.Join("waiting_room", name)}
}

func (j *Journal) snapshotKey() string { return path.Join(j.dir, "snapshot.json") }

func (j *Journal) logDir() string { return path.Join(j.dir, "log") }

func (j *Journal) lobbyDir() string { return path.Join(j.dir, "lobby") }

func (j *Journal) batchKey(seq uint64) string {
	return path.Join(j.logDir(), fmt.Sprintf("%016x.json", seq))
}

func (j *Journal) lobbyKey(edition uint16, seq uint64) string {
	return path.Join(j.lobbyDir(), fmt.Sprintf("%05d", edition), fmt.Sprintf("%016x.txt", seq))
}

// list returns the sorted keys below dir. A missing directory is not an error.
func (j *Journal) list(ctx context.Context, dir string) ([]string, error) {
	keys, err := j.storage.List(ctx, dir, true)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("list %s: %w", dir, err)
	}
	// Some storage modules also list directories.
	keys = slices.DeleteFunc(keys, func(key string) bool { return path.Ext(key) == "" })
	slices.Sort(keys)
	return keys, nil
}

func (j *Journal) Load(ctx context.Context) (snapshot room.State, batches []room.Batch, found bool, err error) {
	return j.load(ctx)
}

func (j *Journal) load(ctx context.Context) (snapshot room.State, batches []room.Batch, found bool, err error) {
	text, err := j.storage.Load(ctx, j.snapshotKey())
	if errors.Is(err, fs.ErrNotExist) {
		return snapshot, nil, false, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &snapshot)
	}
	if err != nil {
		return snapshot, nil, false, fmt.Errorf("read %s: %w", j.snapshotKey(), err)
	}
	entries, err := j.entries(ctx)
	if err != nil {
		return snapshot, nil, false, err
	}
	j.lobby = nil
	for _, e := range entries {
		batches = append(batches, e.Batch)
		if len(e.Lobby) > 0 {
			j.lobby = append(j.lobby, loggedTids{e.Edition, e.Lobby})
		}
	}
	j.batches = len(batches)
	return snapshot, batches, true, j.loadPublicLog(ctx, snapshot.Log.Size, batches)
}

func (j *Journal) entries(ctx context.Context) (entries []entry, err error) {
	keys, err := j.list(ctx, j.logDir())
	if err != nil {
		return nil, err
	}
	for _, key := range keys {
		var e entry
		text, err := j.storage.Load(ctx, key)
		if err == nil {
			err = json.Unmarshal(text, &e)
		}
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", key, err)
		}
		entries = append(entries, e)
	}
	return entries, nil
}

func (j *Journal) LoadLobby(ctx context.Context, edition uint16, each func(room.Tids) error) error {
	keys, err := j.list(ctx, path.Dir(j.lobbyKey(edition, 0)))
	if err != nil {
		return err
	}
	folded := j.batchKey(0) // key of the last batch whose visitors were compacted into the list
	for _, key := range keys {
		var tids room.Tids
		text, err := j.storage.Load(ctx, key)
		if err == nil {
			err = tids.UnmarshalText(text)
		}
		if err != nil {
			return fmt.Errorf("read %s: %w", key, err)
		}
		if err := each(tids); err != nil {
			return err
		}
		folded = path.Join(j.logDir(), strings.TrimSuffix(path.Base(key), ".txt")+".json")
	}
	entries, err := j.entries(ctx)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if e.Edition == edition && len(e.Lobby) > 0 && j.batchKey(e.Seq) > folded {
			if err := each(e.Lobby); err != nil {
				return err
			}
		}
	}
	return nil
}

func (j *Journal) Append(ctx context.Context, edition uint16, b *room.Batch) error {
	text, err := json.Marshal(entry{*b, edition})
	if err != nil {
		return err
	}
	if err := j.store(ctx, j.batchKey(b.Seq), text); err != nil {
		return err
	}
	j.batches++
	if len(b.Lobby) > 0 {
		j.lobby = append(j.lobby, loggedTids{edition, b.Lobby})
	}
	j.publicLog.add(b.Log)
	return nil
}

func (j *Journal) Due() bool { return j.batches >= snapshotEvery }

// Compact stores the new part of the lobby's list and a snapshot, and deletes the batches that they replace.
func (j *Journal) Compact(ctx context.Context, snapshot *room.State) error {
	for _, edition := range []uint16{snapshot.Edition - 1, snapshot.Edition} {
		var part room.Tids
		for _, l := range j.lobby {
			if l.edition == edition {
				part = append(part, l.tids...)
			}
		}
		if len(part) == 0 {
			continue
		}
		text, err := part.MarshalText()
		if err == nil {
			err = j.store(ctx, j.lobbyKey(edition, snapshot.Seq), text)
		}
		if err != nil {
			return err
		}
	}
	if err := j.compactPublicLog(ctx); err != nil {
		return err
	}
	text, err := json.Marshal(snapshot)
	if err != nil {
		return err
	}
	if err := j.store(ctx, j.snapshotKey(), text); err != nil {
		return err
	}
	keys, err := j.list(ctx, j.logDir())
	if err != nil {
		return err
	}
	last := j.batchKey(snapshot.Seq)
	for _, key := range keys {
		if key <= last {
			if err := j.storage.Delete(ctx, key); err != nil {
				return err
			}
		}
	}
	j.batches, j.lobby = 0, nil
	return nil
}

// store writes a value durably. Caddy's file storage syncs the file but not its directory, so store does that.
func (j *Journal) store(ctx context.Context, key string, value []byte) error {
	if err := j.storage.Store(ctx, key, value); err != nil {
		return err
	}
	files, ok := j.storage.(*certmagic.FileStorage)
	if !ok {
		return nil
	}
	dir, err := os.Open(filepath.Dir(files.Filename(key)))
	if err != nil {
		return err
	}
	defer dir.Close()
	return dir.Sync()
}

var _ host.Store = (*Journal)(nil)
