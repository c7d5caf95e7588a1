package upstream

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/caddyconfig/caddyfile"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp"
	"go.uber.org/zap"

	"ticketrush/client"
)

func init() {
	caddy.RegisterModule(new(Transport))
}

// Transport routes each request to the stockd node that owns its resource. It follows ownership changes, retries where
// that is safe, and hides the node's identity. If all attempts fail, it responds with a 503 problem document. A body
// over 64 KiB gets 413.
type Transport struct {
	// Nodes, CA and Key override those of the app.
	StockdNodes

	client     *client.Client
	log        *zap.Logger
	warnNoKeys sync.Once // logs once that the nodes cannot verify account tokens
}

const (
	// AccountHeader carries the site's token of the visitor's account.
	AccountHeader = "X-Account-Token"
	// AccountVar is the request variable that holds a func() string, which returns the account token from the visitor's
	// cookie, or "".
	AccountVar = "waiting_room_account"
)

// CaddyModule returns the Caddy module information.
func (*Transport) CaddyModule() caddy.ModuleInfo {
	return caddy.ModuleInfo{ID: "http.reverse_proxy.transport.stockd", New: func() caddy.Module { return new(Transport) }}
}

// Provision obtains the stockd client. It does not dial; the client starts with the app.
func (t *Transport) Provision(ctx caddy.Context) error {
	app, err := ctx.App("waiting_room")
	if err != nil {
		return err
	}
	cluster, err := app.(App).Cluster(t.StockdNodes)
	if err != nil {
		return err
	}
	t.client, t.log = cluster.Client, ctx.Logger()
	return nil
}

// resolve expands placeholders, reads the key, and returns the client's configuration.
func (n StockdNodes) resolve() (c client.Config, err error) {
	if len(n.Nodes) == 0 {
		return c, errors.New("stockd: no nodes are configured; add `waiting_room { stockd http://… { key … } }` to the " +
			"global options")
	}
	if n.Key == "" {
		return c, errors.New("stockd: no key is configured; add `stockd http://… { key {file./path/to/edge.key} }` to the " +
			"global options")
	}
	if c.InternalKey, err = Secret(n.Key); err != nil {
		return c, fmt.Errorf("stockd key: %w", err)
	}
	c.InternalKey = strings.TrimSpace(c.InternalKey)
	if strings.ContainsAny(c.InternalKey, "\r\n") {
		return c, fmt.Errorf("stockd key %s: a key is one line; use the file that `stockd keys edge` writes", n.Key)
	}
	replacer := caddy.NewReplacer()
	if c.CAFile, err = replacer.ReplaceOrErr(n.CA, true, true); err != nil {
		return c, fmt.Errorf("stockd ca %s: %w", n.CA, err)
	}
	for _, node := range n.Nodes {
		text, err := replacer.ReplaceOrErr(node, true, true)
		if err != nil {
			return c, fmt.Errorf("stockd node %s: %w", node, err)
		}
		if !strings.HasPrefix(text, "http://") && !strings.HasPrefix(text, "https://") {
			return c, fmt.Errorf("stockd node %q: want https://host:port or http://host:port, the internal address of a node",
				text)
		}
		c.Seeds = append(c.Seeds, strings.TrimSuffix(text, "/"))
	}
	return c, nil
}

// RoundTrip forwards the request to stockd with the client IP that Caddy has determined, including behind trusted
// proxies. Unless a room has handled the request, it removes the visitor ID header X-Wr-Tid, which the client could
// have forged.
func (t *Transport) RoundTrip(logged *http.Request) (*http.Response, error) {
	r := logged.Clone(logged.Context())
	redactForLog(logged)
	if ip, ok := caddyhttp.GetVar(r.Context(), caddyhttp.ClientIPVarKey).(string); ok && ip != "" {
		r.Header.Set("X-Forwarded-For", ip)
	}
	if caddyhttp.GetVar(r.Context(), RoomVar) == nil {
		r.Header.Del("X-Wr-Tid")
	}
	t.forwardAccount(r)
	resp, err := t.client.RoundTrip(r)
	if err == nil {
		closeOnExit(r.Context(), resp)
	}
	return resp, err
}

// forwardAccount adds the visitor's account token, unless the request already has one or the nodes cannot verify it.
func (t *Transport) forwardAccount(r *http.Request) {
	token, ok := caddyhttp.GetVar(r.Context(), AccountVar).(func() string)
	if !ok || len(r.Header.Values(AccountHeader)) > 0 {
		return
	}
	if !t.client.TakeAccounts(r.Context()) {
		t.warnNoKeys.Do(func() {
			t.log.Warn("the stockd nodes have no account_keys_file, so purchase limits per account apply per visitor")
		})
		return
	}
	if text := token(); text != "" {
		r.Header.Set(AccountHeader, text)
	}
}

var (
	_ caddy.Provisioner     = (*Transport)(nil)
	_ caddyfile.Unmarshaler = (*Transport)(nil)
	_ http.RoundTripper     = (*Transport)(nil)
)
