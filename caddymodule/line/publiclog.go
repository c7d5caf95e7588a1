package line

import (
	"context"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"ticketrush/room/host"
)

const (
	// tilesMax bounds the tiles that are kept: a full one of entries has about 45 kB.
	tilesMax = 256
	// checkpointFor is how long a checkpoint is cached.
	checkpointFor = time.Second
	// logAsks bounds the questions to the owner about the log at once: nobody can make a crowd of them.
	logAsks = 4
)

// openLog is the room's transparency log as this edge gives it out: what never changes is kept, and of the rest one
// answer a second.
type openLog struct {
	tiles *lru.Cache[string, []byte]
	asks  chan struct{} // permits

	mu         sync.Mutex // guards what follows, and is held while the owner is asked for a checkpoint
	checkpoint []byte
	at         time.Time
}

func newOpenLog() *openLog {
	tiles, _ := lru.New[string, []byte](tilesMax) // fails for a size under 1 only
	return &openLog{tiles: tiles, asks: make(chan struct{}, logAsks)}
}

// head returns the checkpoint.
func (l *openLog) head(ctx context.Context, owner host.Owner) ([]byte, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.checkpoint != nil && time.Since(l.at) < checkpointFor {
		return l.checkpoint, nil
	}
	asked := time.Now()
	text, err := owner.Log(ctx, "checkpoint")
	if err == nil {
		l.checkpoint, l.at = text, asked
	}
	return text, err
}

// tile returns a tile or a bundle of entries.
func (l *openLog) tile(ctx context.Context, owner host.Owner, path string) ([]byte, error) {
	if part, ok := l.tiles.Get(path); ok {
		return part, nil
	}
	select {
	case l.asks <- struct{}{}:
		defer func() { <-l.asks }()
	case <-ctx.Done():
		return nil, host.ErrNotReady
	}
	part, err := owner.Log(ctx, path)
	if err == nil {
		l.tiles.Add(path, part)
	}
	return part, err
}
