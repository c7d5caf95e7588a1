package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"ticketrush/stockd/stock"
)

// Node holds a node's addresses and capabilities.
type Node struct {
	ID       string `json:"node"`
	API      string `json:"api"`
	Internal string `json:"internal"`
	TLS      bool   `json:"tls,omitempty"`      // both addresses accept TLS
	Accounts bool   `json:"accounts,omitempty"` // the node can verify account tokens
}

// address returns the internal or the API address.
func (n Node) address(internal bool) string {
	if internal {
		return n.Internal
	}
	return n.API
}

// Route assigns a partition to its owner. Node is an index into RoutesDocument.Nodes.
type Route struct {
	Part  stock.PartitionID
	Epoch int64
	Node  int
}

// MarshalJSON encodes r compactly as [partition, epoch, node], because a document has thousands of routes.
func (r Route) MarshalJSON() ([]byte, error) {
	return json.Marshal([3]int64{int64(r.Part), r.Epoch, int64(r.Node)})
}

// UnmarshalJSON decodes the output of MarshalJSON.
func (r *Route) UnmarshalJSON(b []byte) error {
	var v [3]int64
	if err := json.Unmarshal(b, &v); err != nil {
		return err
	}
	if v[0] < 0 || v[0] >= stock.Partitions {
		return fmt.Errorf("partition %d does not exist", v[0])
	}
	*r = Route{stock.PartitionID(v[0]), v[1], int(v[2])}
	return nil
}

// RoutesDocument is the response to GET /internal/v1/routes?since=VERSION. It has the live nodes and the routes that
// changed after VERSION, or all routes if that version is unknown.
type RoutesDocument struct {
	Version string  `json:"version"`
	Nodes   []Node  `json:"nodes"`
	Routes  []Route `json:"routes"`
}

const routesMax = 4 << 20 // bytes of a document

// Routes is the routing table that maps partitions to their owners. The route with the higher epoch wins, so a delayed
// update never overwrites a newer one.
type Routes struct {
	mu      sync.RWMutex
	version string
	nodes   []Node        // live nodes, sorted by ID
	changed chan struct{} // closed and replaced on each change
	parts   [stock.Partitions]struct {
		epoch int64
		node  Node
	}
}

// NewRoutes returns an empty table.
func NewRoutes() *Routes { return &Routes{changed: make(chan struct{})} }

// notifyChange wakes the watchers. The caller holds mu.
func (r *Routes) notifyChange() {
	close(r.changed)
	r.changed = make(chan struct{})
}

// isStale reports whether addr is no longer the right node for the call, because the partition has a new owner or the
// node has left the cluster. The returned channel is closed when the result may have changed.
func (r *Routes) isStale(addr string, k *call) (yes bool, changed <-chan struct{}) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if k.hasPart {
		if owner := r.parts[k.part].node.address(k.internal); owner != "" {
			return owner != addr, r.changed
		}
	}
	return !slices.ContainsFunc(r.nodes, func(n Node) bool { return n.address(k.internal) == addr }), r.changed
}

// Owner returns the API address and epoch of a partition's owner.
func (r *Routes) Owner(part stock.PartitionID) (addr string, epoch int64, ok bool) {
	if part >= stock.Partitions {
		return "", 0, false
	}
	node, epoch := r.owner(part)
	return node.API, epoch, node.API != ""
}

func (r *Routes) owner(part stock.PartitionID) (Node, int64) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.parts[part].node, r.parts[part].epoch
}

// Nodes returns the live nodes.
func (r *Routes) Nodes() []Node {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return slices.Clone(r.nodes)
}

// TakeAccounts reports whether all live nodes can verify account tokens. A node without the keys rejects such tokens.
func (c *Client) TakeAccounts(ctx context.Context) bool {
	if len(c.routes.Nodes()) == 0 {
		c.ensureRoutes(ctx)
	}
	return !slices.ContainsFunc(c.routes.Nodes(), func(n Node) bool { return !n.Accounts })
}

// takesTLS reports whether the node at addr advertises TLS.
func (r *Routes) takesTLS(addr string) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return slices.ContainsFunc(r.nodes, func(n Node) bool { return n.TLS && (n.API == addr || n.Internal == addr) })
}

// isLive reports whether the node at addr is a cluster member.
func (r *Routes) isLive(addr string, internal bool) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return slices.ContainsFunc(r.nodes, func(n Node) bool { return n.address(internal) == addr })
}

// Version returns the version of the last merged document.
func (r *Routes) Version() string {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.version
}

// Merge applies a routes document. It returns the API addresses of the nodes that have claimed a partition with a new
// epoch.
func (r *Routes) Merge(d *RoutesDocument) (claimed []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.version, r.nodes = d.Version, slices.Clone(d.Nodes)
	defer r.notifyChange()
	for _, route := range d.Routes {
		p := &r.parts[route.Part]
		if route.Node < 0 || route.Node >= len(d.Nodes) || route.Epoch < p.epoch {
			continue
		}
		if node := d.Nodes[route.Node]; route.Epoch > p.epoch && !slices.Contains(claimed, node.API) {
			claimed = append(claimed, node.API)
		}
		p.epoch, p.node = route.Epoch, d.Nodes[route.Node]
	}
	return claimed
}

// hint updates a route with the owner named in a 421 response, and reports whether the route changed. If that node is
// unknown, only the given address is recorded, and requests for its other listener (API or internal) go to any node.
func (r *Routes) hint(part stock.PartitionID, addr string, epoch int64, internal bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	p := &r.parts[part]
	if addr == "" || epoch < p.epoch || epoch == p.epoch && p.node.address(internal) != "" {
		return false
	}
	node := Node{API: addr}
	if internal {
		node = Node{Internal: addr}
	}
	if i := slices.IndexFunc(r.nodes, func(n Node) bool { return n.address(internal) == addr }); i >= 0 {
		node = r.nodes[i]
	}
	p.epoch, p.node = epoch, node
	r.notifyChange()
	return true
}

// Owner returns the last known API address and epoch of a partition's owner.
func (c *Client) Owner(part stock.PartitionID) (addr string, epoch int64, ok bool) {
	return c.routes.Owner(part)
}

// pollWait is the duration of a long poll for route changes, and pollGrace the extra time allowed for its response.
// Their sum is well below the TTL of a node's lease, so that if the polled node freezes, the client switches to another
// in time to find the new owners.
const (
	pollWait  = time.Second
	pollGrace = 500 * time.Millisecond
)

// pollLogInterval is the minimum time between two warnings about one node.
const pollLogInterval = time.Minute

// pollRoutes keeps the routes current by long-polling one node, and switches to another on errors.
func (c *Client) pollRoutes() {
	logged := map[string]time.Time{} // by source
	for at := 0; c.stopped.Err() == nil; {
		sources := c.sources()
		ctx, cancel := context.WithTimeout(c.stopped, pollWait+pollGrace)
		since := c.routes.Version()
		err := c.fetch(ctx, sources[at%len(sources)], since, pollWait)
		cancel()
		wait := time.Duration(0)
		if err != nil && c.stopped.Err() == nil {
			maps.DeleteFunc(logged, func(_ string, t time.Time) bool { return time.Since(t) >= pollLogInterval })
			if source := sources[at%len(sources)]; logged[source].IsZero() {
				logged[source] = time.Now()
				c.cfg.Log.Warn("cannot fetch the routes from stockd", "from", source, "error", err)
			}
			if at++; at%len(sources) == 0 {
				wait = 200 * time.Millisecond
			}
		} else if c.routes.Version() == since {
			wait = 20 * time.Millisecond // avoids a busy loop if the node returns immediately
		}
		select {
		case <-c.stopped.Done():
		case <-time.After(wait):
		}
	}
}

// sources returns the internal addresses from which routes can be fetched: Config.Seeds, then the other live nodes.
func (c *Client) sources() []string {
	sources := slices.Clone(c.cfg.Seeds)
	for _, n := range c.routes.Nodes() {
		if n.Internal != "" && !slices.Contains(sources, n.Internal) {
			sources = append(sources, n.Internal)
		}
	}
	return sources
}

// ensureRoutes fetches the routes from the first node that responds, unless they are already known.
func (c *Client) ensureRoutes(ctx context.Context) {
	c.fetching.Lock()
	defer c.fetching.Unlock()
	if len(c.routes.Nodes()) > 0 {
		return
	}
	for _, source := range c.sources() {
		try, cancel := context.WithTimeout(ctx, time.Second)
		err := c.fetch(try, source, "", 0)
		cancel()
		if err == nil {
			return
		}
	}
}

// fetch merges the routes of one node into the table.
func (c *Client) fetch(ctx context.Context, source, since string, wait time.Duration) error {
	d, err := c.getRoutes(ctx, source, since, wait)
	if err == nil || errors.Is(err, ErrKeyRejected) {
		c.keyRejected.Store(err != nil)
	}
	if err != nil {
		return err
	}
	for _, addr := range c.routes.Merge(d) {
		c.nodes.restore(addr) // a node that has just claimed a partition is reachable
	}
	return nil
}

// getRoutes requests a routes document from one node.
func (c *Client) getRoutes(ctx context.Context, source, since string, wait time.Duration) (*RoutesDocument, error) {
	query := url.Values{"since": {since}, "wait_ms": {fmt.Sprint(wait.Milliseconds())}}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet,
		"http://"+source+"/internal/v1/routes?"+query.Encode(), nil)
	if err != nil {
		return nil, err
	}
	req.Header.Set(KeyHeader, c.cfg.InternalKey)
	resp, err := c.transport.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusUnauthorized {
		return nil, ErrKeyRejected
	}
	if resp.StatusCode != http.StatusOK {
		why, _ := io.ReadAll(io.LimitReader(resp.Body, 200))
		return nil, fmt.Errorf("the node responded with %s: %s", resp.Status, strings.TrimSpace(string(why)))
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, routesMax+1))
	if err != nil {
		return nil, err
	}
	if len(body) > routesMax {
		return nil, errors.New("the routes are too large")
	}
	var d RoutesDocument
	if err := json.Unmarshal(body, &d); err != nil {
		return nil, fmt.Errorf("read the routes: %w", err)
	}
	return &d, nil
}
