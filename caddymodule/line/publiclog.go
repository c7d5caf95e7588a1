package line

import (
	"context"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"ticketrush/room/host"
)

const (
	// tilesMax limits the cached tiles. A full tile of entries has about 45 kB.
	tilesMax      = 256
	checkpointTTL = time.Second
	// logRequestsMax limits concurrent tile requests to the owner, so that visitors cannot overload it.
	logRequestsMax = 4
)

// publicLogCache caches the room's transparency log at this edge. Tiles are immutable, and the checkpoint is cached for
// checkpointTTL.
type publicLogCache struct {
	tiles    *lru.Cache[string, []byte]
	requests chan struct{} // semaphore

	mu         sync.Mutex // guards the fields below, and is held while the checkpoint is fetched
	checkpoint []byte
	at         time.Time
}

func newPublicLogCache() *publicLogCache {
	tiles, _ := lru.New[string, []byte](tilesMax) // fails only for a size below 1
	return &publicLogCache{tiles: tiles, requests: make(chan struct{}, logRequestsMax)}
}

func (l *publicLogCache) currentCheckpoint(ctx context.Context, owner host.Owner) ([]byte, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.checkpoint != nil && time.Since(l.at) < checkpointTTL {
		return l.checkpoint, nil
	}
	started := time.Now()
	text, err := owner.Log(ctx, "checkpoint")
	if err == nil {
		l.checkpoint, l.at = text, started
	}
	return text, err
}

// tile returns a tile or a bundle of entries.
func (l *publicLogCache) tile(ctx context.Context, owner host.Owner, path string) ([]byte, error) {
	if part, ok := l.tiles.Get(path); ok {
		return part, nil
	}
	select {
	case l.requests <- struct{}{}:
		defer func() { <-l.requests }()
	case <-ctx.Done():
		return nil, host.ErrNotReady
	}
	part, err := owner.Log(ctx, path)
	if err == nil {
		l.tiles.Add(path, part)
	}
	return part, err
}
