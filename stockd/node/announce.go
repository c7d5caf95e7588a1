package node

import (
	"sync"
	"time"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// announcements queues the partitions that this node has started serving, for broadcast to the other nodes, which
// update their routing tables. Delivery is best effort, because every node also polls the ledger for owners.
type announcements struct {
	mu    sync.Mutex
	parts []owner.PartEpoch
	wake  chan struct{}
}

func (a *announcements) add(parts []owner.PartEpoch) {
	a.mu.Lock()
	a.parts = append(a.parts, parts...)
	if len(a.parts) > 2*stock.Partitions {
		a.parts = a.parts[len(a.parts)-2*stock.Partitions:]
	}
	a.mu.Unlock()
	wakeUp(a.wake)
}

func (a *announcements) take() []owner.PartEpoch {
	a.mu.Lock()
	defer a.mu.Unlock()
	parts := a.parts
	a.parts = nil
	return parts
}

// wakeUp signals a channel of capacity one without blocking.
func wakeUp(wake chan struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}

// announceAll queues all partitions served here, so that new members learn their routes.
func (n *Node) announceAll() {
	var parts []owner.PartEpoch
	for p := range n.local {
		if epoch := n.local[p].Load(); epoch != 0 {
			parts = append(parts, owner.PartEpoch{Part: stock.PartitionID(p), Epoch: epoch})
		}
	}
	if len(parts) > 0 {
		n.announce.add(parts)
	}
}

func (n *Node) pushAnnouncements() {
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-n.announce.wake:
		}
		doc := announceDoc{Node: n.self, Parts: n.announce.take()}
		if len(doc.Parts) == 0 {
			continue
		}
		// Send concurrently, so that an unresponsive peer does not delay the others. Recipients order announcements by epoch.
		for _, other := range n.routes.recipients(time.Now()) {
			n.tasks.Go(func() {
				if err := n.peers.post(n.ctx, other, "/internal/v1/announce", doc, nil, time.Second); err != nil {
					n.log.Debug("cannot send an announcement", "by", other.ID, "error", err)
				}
			})
		}
	}
}
