package client

import (
	"sync"
	"sync/atomic"
	"time"
)

// ejections tracks the nodes that are temporarily avoided because they were unreachable.
type ejections struct {
	duration time.Duration
	next     atomic.Uint32
	mu       sync.Mutex
	until    map[string]time.Time // end of the ejection, by address
}

const ejectionsMax = 1024

// eject avoids a node for the configured duration.
func (n *ejections) eject(addr string, now time.Time) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.until == nil || len(n.until) > ejectionsMax {
		n.until = map[string]time.Time{}
	}
	n.until[addr] = now.Add(n.duration)
}

func (n *ejections) restore(addr string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.until, addr)
}

func (n *ejections) isEjected(addr string, now time.Time) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	until, ok := n.until[addr]
	return ok && now.Before(until)
}

// pick returns the address for the next attempt: the node named by a 421 (Misdirected Request) response, the
// partition's owner, or else any live node in round-robin order. A node that was recently unreachable (ejected) is used
// only if all nodes are ejected.
func (c *Client) pick(k *call, now time.Time) (string, bool) {
	if k.hint != "" && !c.nodes.isEjected(k.hint, now) {
		return k.hint, true
	}
	if k.hasPart {
		node, _ := c.routes.owner(k.part)
		if addr := node.address(k.internal); addr != "" && !c.nodes.isEjected(addr, now) {
			return addr, true
		}
	}
	living := c.routes.Nodes()
	if len(living) == 0 {
		return "", false
	}
	first := int(c.nodes.next.Add(1))
	for i := range living {
		if addr := living[(first+i)%len(living)].address(k.internal); addr != "" && !c.nodes.isEjected(addr, now) {
			return addr, true
		}
	}
	addr := living[first%len(living)].address(k.internal)
	return addr, addr != ""
}
