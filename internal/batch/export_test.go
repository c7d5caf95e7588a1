package batch

import "runtime"

// Await blocks until exactly n requests are queued.
func (b *Batcher[A, R]) Await(n int) {
	for {
		b.mu.Lock()
		waiting := len(b.pending)
		b.mu.Unlock()
		if waiting == n {
			return
		}
		runtime.Gosched()
	}
}
