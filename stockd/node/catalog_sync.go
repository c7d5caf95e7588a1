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
	evictEvery   = time.Minute // events that are over leave the memory, and charts that nobody sells
)

// Catalog returns this node's current snapshot of the catalog. It may lag slightly behind the ledger.
func (n *Node) Catalog() *Catalog { return n.catalog.Load() }

// refreshCatalog reloads the catalog if it has changed, and then sends the core the new list of segments.
func (n *Node) refreshCatalog(ctx context.Context) error {
	return n.catalog.Refresh(ctx, n.postSegments)
}

// followCatalog polls the catalog's version.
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
			n.log.Warn("the catalog could not be read", "error", err)
		}
	}
}

// postSegments tells the core which segments are to be in memory.
func (n *Node) postSegments() {
	n.post(owner.Segments{All: catalog.ActiveSegments(n.Catalog(), n.Now())})
}

// eventByNumber looks in the catalog, and reads it again when the event is newer.
func (n *Node) eventByNumber(ctx context.Context, id stock.EventID) (*Event, bool) {
	if e, ok := n.Catalog().ByNumber(id); ok {
		return e, true
	}
	if err := n.refreshCatalog(ctx); err != nil {
		n.log.Warn("the catalog could not be read", "error", err)
	}
	return n.Catalog().ByNumber(id)
}

// publishEvent takes a change over here and tells the others. Those that do not hear it poll.
func (n *Node) publishEvent(ctx context.Context, id stock.EventID) (*Event, error) {
	if err := n.refreshCatalog(ctx); err != nil {
		return nil, fmt.Errorf("read the catalog again: %w", err)
	}
	var all sync.WaitGroup
	for _, other := range n.routes.others() {
		all.Go(func() {
			if err := n.peers.post(ctx, other, "/internal/v1/catalog", nil, nil, 3*time.Second); err != nil {
				n.log.Debug("a node did not hear of the catalog's change", "peer", other.ID, "error", err)
			}
		})
	}
	all.Wait()
	e, ok := n.Catalog().ByNumber(id)
	if !ok {
		return nil, fmt.Errorf("event %d is not in the catalog that was just read", id)
	}
	return e, nil
}
