// Package keywatch keeps the account keys of a node or an edge current. It reloads the JWK set when its file changes,
// and warns when many tokens name an unknown key, which indicates that the issuer has rotated its keys.
package keywatch

import (
	"bytes"
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"ticketrush/pass/account"
)

const (
	pollInterval = time.Second
	// unknownThreshold is the number of tokens with an unknown key, within one time window, that triggers a warning.
	unknownThreshold = 20
	window           = time.Minute
)

// Remedy is the advice for each problem that a Watcher reports.
const Remedy = "Write the issuer's current JWK set to the account keys file of every node and edge."

// Problem is a condition that needs the operator's attention.
type Problem struct {
	Text  string
	Since time.Time
}

// Watcher supports key rotation for account tokens: it reloads the keys of one account.Verifier when their JWK set file
// changes.
type Watcher struct {
	verifier *account.Verifier
	read     func() ([]byte, error)
	log      *slog.Logger

	loaded      []byte // nil before the first poll
	windowStart time.Time
	counted     uint64 // the verifier's UnknownKeys at windowStart
	warned      bool   // in this window

	badFile, unknownKeys atomic.Pointer[Problem]
}

// New returns a Watcher that gets the JWK set from the read function. That function returns nil if the keys are not in
// a file.
func New(v *account.Verifier, read func() ([]byte, error), log *slog.Logger) *Watcher {
	return &Watcher{verifier: v, read: read, log: log}
}

// Run polls the key file until ctx ends. It compares the file's contents, because a replaced file can keep its size and
// modification time.
func (w *Watcher) Run(ctx context.Context) {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for {
		now := time.Now()
		w.reload(now)
		w.checkUnknownKeys(now)
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// Problems returns the current problems. It may be called during Run, and on a nil Watcher.
func (w *Watcher) Problems() (list []Problem) {
	if w == nil {
		return nil
	}
	for _, p := range []*Problem{w.badFile.Load(), w.unknownKeys.Load()} {
		if p != nil {
			list = append(list, *p)
		}
	}
	return list
}

func (w *Watcher) reload(now time.Time) {
	set, err := w.read()
	if err == nil && set != nil && !bytes.Equal(set, w.loaded) {
		if err = w.verifier.SetKeys(set); err == nil {
			w.loaded = set
			w.log.Info("loaded the account keys", "skipped", w.verifier.SkippedKeys())
		}
	}
	if err == nil {
		w.badFile.Store(nil)
		return
	}
	text := "The account keys file is unusable, so the previous keys stay in use: " + err.Error()
	if last := w.badFile.Load(); last == nil || last.Text != text {
		w.badFile.Store(&Problem{Text: text, Since: now})
		w.log.Warn("the account keys file is unusable; the previous keys stay in use", "error", err, "remedy", Remedy)
	}
}

func (w *Watcher) checkUnknownKeys(now time.Time) {
	total := w.verifier.UnknownKeys()
	if n := total - w.counted; n >= unknownThreshold && !w.warned {
		w.warned = true
		w.unknownKeys.CompareAndSwap(nil, &Problem{Since: now,
			Text: "Many account tokens name an unknown key. Their issuer may have rotated its keys."})
		w.log.Warn("many account tokens name an unknown key; their issuer may have rotated its keys", "tokens", n,
			"remedy", Remedy)
	}
	if now.Sub(w.windowStart) >= window {
		if !w.warned {
			w.unknownKeys.Store(nil)
		}
		w.windowStart, w.counted, w.warned = now, total, false
	}
}
