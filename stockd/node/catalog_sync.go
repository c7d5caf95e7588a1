package node

import (
	"context"
	"fmt"
	"sync"
	"time"

	"ticketrush/stockd/internal/catalog"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

const (
	catalogEvery = 500 * time.Millisecond
	evictEvery   = time.Minute // interval for evicting past events and unused charts
)

// Catalog returns this node's current snapshot of the catalog. It may lag slightly behind the ledger.
func (n *Node) Catalog() *Catalog { return n.catalog.Load() }

// refreshCatalog reloads the catalog if it has changed, and then sends the core the new list of segments.
func (n *Node) refreshCatalog(ctx context.Context) error {
	return n.catalog.Refresh(ctx, n.postSegments)
}

// followCatalog polls the ledger for catalog changes and periodically evicts past events, until the node stops.
func (n *Node) followCatalog() {
	tick, over := time.NewTicker(catalogEvery), time.NewTicker(evictEvery)
	defer tick.Stop()
	defer over.Stop()
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-over.C:
			n.postSegments()
			n.catalog.EvictCharts(n.Now())
			continue
		case <-tick.C:
		case <-n.catalogWake:
		}
		if err := n.refreshCatalog(n.ctx); err != nil && n.ctx.Err() == nil {
			n.log.Warn("cannot read the catalog", "error", err)
		}
	}
}

// postSegments sends the node's state machine (owner.Core) the list of segments that it should keep in memory.
func (n *Node) postSegments() {
	active := catalog.ActiveSegments(n.Catalog(), n.Now())
	if len(active) > 0 {
		n.markStocked()
	}
	n.post(owner.Segments{All: active})
}

// eventByNumber looks up an event, and refreshes the catalog once if it is not found.
func (n *Node) eventByNumber(ctx context.Context, id stock.EventID) (*Event, bool) {
	if e, ok := n.Catalog().ByNumber(id); ok {
		return e, true
	}
	if err := n.refreshCatalog(ctx); err != nil {
		n.log.Warn("cannot read the catalog", "error", err)
	}
	return n.Catalog().ByNumber(id)
}

// publishEvent refreshes the local catalog, notifies the other nodes and returns the event. A node that misses the
// notification sees the change at its next poll.
func (n *Node) publishEvent(ctx context.Context, id stock.EventID) (*Event, error) {
	if err := n.refreshCatalog(ctx); err != nil {
		return nil, fmt.Errorf("reload the catalog: %w", err)
	}
	var all sync.WaitGroup
	for _, other := range n.routes.others() {
		all.Go(func() {
			if err := n.peers.post(ctx, other, "/internal/v1/catalog", nil, nil, 3*time.Second); err != nil {
				n.log.Debug("cannot notify a peer of a catalog change", "peer", other.ID, "error", err)
			}
		})
	}
	all.Wait()
	e, ok := n.Catalog().ByNumber(id)
	if !ok {
		return nil, fmt.Errorf("event %d is missing from the reloaded catalog", id)
	}
	return e, nil
}
