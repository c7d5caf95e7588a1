package line

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/caddyserver/certmagic"
)

// lockName returns the name of the storage lock that a room's owner holds.
func (j *Journal) lockName() string { return "waiting_room_" + filepath.Base(j.dir) }

// lock acquires the room's storage lock, and calls the slow callback if that takes over two seconds. Caddy's file
// storage needs up to 10 s to detect a stale lock. To recover faster, the owner also holds an flock on the owner file,
// which the kernel releases when the process dies.
func (j *Journal) lock(ctx context.Context, slow func()) error {
	timer := time.AfterFunc(2*time.Second, slow)
	defer timer.Stop()
	files, ok := j.storage.(*certmagic.FileStorage)
	if ok {
		j.ownerFile = lockOwnerFile(files.Filename(filepath.Join(j.dir, "owner")))
		if held := j.lockCreated(files); j.ownerFile != nil && held != "" && held == readOwnerFile(j.ownerFile) {
			if err := j.unlockStorage(); err != nil {
				return err
			}
		}
	}
	if err := j.storage.Lock(ctx, j.lockName()); err != nil {
		j.closeOwnerFile()
		return err
	}
	if j.ownerFile != nil {
		_ = j.ownerFile.Truncate(0) // a failed write only delays the next start
		_, _ = j.ownerFile.WriteAt([]byte(j.lockCreated(files)), 0)
	}
	return nil
}

func (j *Journal) unlock() error {
	defer j.closeOwnerFile()
	return j.unlockStorage()
}

func (j *Journal) unlockStorage() error {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	return j.storage.Unlock(ctx, j.lockName())
}

// lockCreated returns the creation time of the storage lock, or "" if it is not held.
func (j *Journal) lockCreated(files *certmagic.FileStorage) string {
	text, err := os.ReadFile(filepath.Join(files.Path, "locks", certmagic.StorageKeys.Safe(j.lockName())+".lock"))
	var lock struct {
		Created string `json:"created"`
	}
	if err != nil || json.Unmarshal(text, &lock) != nil {
		return ""
	}
	return lock.Created
}

// lockOwnerFile opens and locks the named file. It returns nil if another process holds the lock.
func lockOwnerFile(name string) *os.File {
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return nil
	}
	file, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil
	}
	if !flock(file) {
		file.Close()
		return nil
	}
	return file
}

func readOwnerFile(file *os.File) string {
	text, _ := io.ReadAll(io.LimitReader(file, 100))
	return string(text)
}

func (j *Journal) closeOwnerFile() {
	if j.ownerFile != nil {
		j.ownerFile.Close()
		j.ownerFile = nil
	}
}
