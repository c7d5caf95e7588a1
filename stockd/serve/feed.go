package serve

import (
	"context"
	"log/slog"

	"github.com/prometheus/client_golang/prometheus"

	"ticketrush/stockd/config"
	"ticketrush/stockd/internal/feed"
	"ticketrush/stockd/node"
)

// openFeed opens the feed. Every node does, because the ledger records the feed once any node has enabled it.
func openFeed(ctx context.Context, c config.Config, s config.Secrets, log *slog.Logger, registry prometheus.Registerer,
	n *node.Node) (*feed.Service, error) {
	return feed.Open(ctx, feed.Config{Ledger: n.Ledger().Queries, Enable: c.Feed, Endpoints: s.Webhooks,
		Keep: c.FeedRetention(), Now: n.Now, Log: log, Registry: registry})
}
