package transit

import (
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"
	"time"
)

// checkInterval is the minimum time between two checks of the files.
const checkInterval = time.Second

// watched is a value that is loaded from files and reloaded when they change. A failed reload keeps the old value.
type watched[T any] struct {
	files []string
	read  func() (T, error)
	log   *slog.Logger

	mu     sync.Mutex // guards the fields below
	value  T
	stamp  string // fingerprint of the files from which value was read
	next   time.Time
	failed string // last reload error that was logged
}

// watch loads the initial value.
func watch[T any](log *slog.Logger, read func() (T, error), files ...string) (*watched[T], error) {
	w := &watched[T]{files: files, read: read, log: log, next: time.Now().Add(checkInterval)}
	w.stamp = w.fingerprint()
	var err error
	w.value, err = read()
	return w, err
}

// fingerprint returns a string that changes when a file's size or modification time does.
func (w *watched[T]) fingerprint() string {
	var b strings.Builder
	for _, file := range w.files {
		if info, err := os.Stat(file); err == nil {
			fmt.Fprintln(&b, info.Size(), info.ModTime().UnixNano())
		}
	}
	return b.String()
}

func (w *watched[T]) get() T {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	if now.Before(w.next) {
		return w.value
	}
	w.next = now.Add(checkInterval)
	stamp := w.fingerprint()
	if stamp == w.stamp {
		return w.value
	}
	value, err := w.read()
	if err != nil { // one of two files may have been replaced already
		if err.Error() != w.failed {
			w.failed = err.Error()
			w.log.Warn("the changed certificate files are unusable; the old ones stay in use", "error", err)
		}
		return w.value
	}
	w.value, w.stamp, w.failed = value, stamp, ""
	w.log.Info("the certificate files have changed and were read again", "files", strings.Join(w.files, ", "))
	return w.value
}
