package client

import (
	"context"
	"errors"
	"sync"

	"ticketrush/pass"
)

// ErrKeyRejected means that a node does not accept Config.InternalKey.
var ErrKeyRejected = errors.New("the nodes reject the edge's key; use the edge.key that `stockd keys edge` derives " +
	"from their internal key, and reload the edge")

// KeyRejected reports whether a node has rejected the client's key since the routes were last fetched.
func (c *Client) KeyRejected() bool { return c.keyRejected.Load() }

// UsesEdgeKey reports whether the client's key is an edge key, rather than the nodes' internal key.
func (c *Client) UsesEdgeKey() bool { return pass.IsEdgeKey(c.cfg.InternalKey) }

// probeAttempts keeps a single dial timeout on a busy machine from counting as a failed seed.
const probeAttempts = 3

// ProbeSeeds requests the routes from all seeds concurrently, and returns each seed's error or nil. It does not change
// the routing table.
func (c *Client) ProbeSeeds(ctx context.Context) map[string]error {
	errs := make([]error, len(c.cfg.Seeds))
	var probes sync.WaitGroup
	for i, seed := range c.cfg.Seeds {
		probes.Go(func() {
			for range probeAttempts {
				if _, errs[i] = c.getRoutes(ctx, seed, "", 0); !notSent(errs[i]) {
					return
				}
			}
		})
	}
	probes.Wait()
	results := map[string]error{}
	for i, seed := range c.cfg.Seeds {
		results[seed] = errs[i]
	}
	return results
}
