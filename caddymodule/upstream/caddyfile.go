package upstream

import (
	"strings"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/caddyconfig/caddyfile"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp"

	"ticketrush/caddymodule/directive"
)

// Unmarshal parses the node URLs and the optional block after them.
func (n *StockdNodes) Unmarshal(d *caddyfile.Dispenser) error {
	n.Nodes = d.RemainingArgs()
	if err := directive.Block(d, "stockd",
		map[string]directive.Reader{"key": directive.Text(&n.Key), "ca": directive.Text(&n.CA)}); err != nil {
		return err
	}
	for _, node := range n.Nodes {
		if !strings.HasPrefix(node, "http://") && !strings.HasPrefix(node, "https://") && !strings.HasPrefix(node, "{") {
			return d.Errf("stockd node %q: want a URL, for example http://127.0.0.1:7301", node)
		}
	}
	return nil
}

// UnmarshalCaddyfile parses the stockd transport of a reverse_proxy. Use it for proxy options that the stockd directive
// lacks. Without URLs, it uses the nodes of the global option.
//
//	reverse_proxy stockd:80 {
//		transport stockd [<url...>] {
//			key <path|placeholder>
//			ca  <path>
//		}
//	}
func (t *Transport) UnmarshalCaddyfile(d *caddyfile.Dispenser) error {
	d.Next()
	return t.Unmarshal(d)
}

// UnmarshalCaddyfile parses the directive:
//
//	stock_counts [<path with * for the event>] [<duration>]
func (c *StockCounts) UnmarshalCaddyfile(d *caddyfile.Dispenser) error {
	d.Next()
	args := d.RemainingArgs()
	if len(args) > 0 {
		if v, err := caddy.ParseDuration(args[len(args)-1]); err == nil {
			if v <= 0 {
				return d.Errf("stock_counts %q: want a duration such as 2s", args[len(args)-1])
			}
			c.For = caddy.Duration(v)
			args = args[:len(args)-1]
		}
	}
	if len(args) > 1 {
		return d.Errf("stock_counts: %q is not a duration such as 2s", args[1])
	}
	if len(args) == 1 {
		c.Paths = caddyhttp.MatchPath(args)
	}
	if d.NextBlock(d.Nesting()) {
		return d.Err("stock_counts takes no block")
	}
	return nil
}
