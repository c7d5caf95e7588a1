package room

// recentMax is the number of joins cached so that a retry gets the same rank. They take about 5 MB.
const recentMax = 1 << 16

// fifoCache is a bounded map that evicts its oldest entry when it is full.
type fifoCache[V any] struct {
	byTid map[Tid]V
	ring  []Tid
	at    int
}

func newFIFOCache[V any](limit int) *fifoCache[V] {
	return &fifoCache[V]{byTid: map[Tid]V{}, ring: make([]Tid, 0, limit)}
}

func (c *fifoCache[V]) get(tid Tid) (V, bool) {
	v, ok := c.byTid[tid]
	return v, ok
}

// add sets the value for tid. Updating an entry does not change its eviction order.
func (c *fifoCache[V]) add(tid Tid, v V) {
	if _, ok := c.byTid[tid]; !ok {
		if len(c.ring) < cap(c.ring) {
			c.ring = append(c.ring, tid)
		} else {
			delete(c.byTid, c.ring[c.at])
			c.ring[c.at] = tid
			c.at = (c.at + 1) % len(c.ring)
		}
	}
	c.byTid[tid] = v
}
