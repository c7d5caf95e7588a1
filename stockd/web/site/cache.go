package site

import (
	"sync"
	"sync/atomic"
	"time"
)

// cached holds a value that is reloaded on demand. The zero value is empty.
type cached[T any] struct {
	value atomic.Pointer[T]

	mu       sync.Mutex // held during a reload
	loadedAt time.Time  // time of the last attempt
}

// get returns the value. If it is older than maxAge, one caller replaces it with the result of reload, which receives
// the previous value. Concurrent callers use the previous value, and wait only if there is none.
func (c *cached[T]) get(maxAge time.Duration, reload func(previous *T) *T) *T {
	if !c.mu.TryLock() {
		if value := c.value.Load(); value != nil {
			return value
		}
		c.mu.Lock()
	}
	defer c.mu.Unlock()
	if time.Since(c.loadedAt) >= maxAge {
		c.value.Store(reload(c.value.Load()))
		c.loadedAt = time.Now()
	}
	return c.value.Load()
}

// lookupLimiter allows lookupsPerSecond calls in each second.
type lookupLimiter struct {
	mu    sync.Mutex
	start time.Time // of the current second
	used  int
}

func (l *lookupLimiter) allow() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.start) >= time.Second {
		l.start, l.used = time.Now(), 0
	}
	l.used++
	return l.used <= lookupsPerSecond
}
