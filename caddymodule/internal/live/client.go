package live

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/caddyserver/caddy/v2"
)

const (
	// livePath is the admin API's document with the state and the history of all rooms.
	livePath = "/waiting_room/live"
	// adminTimeout limits a call. It is longer than the admin API's own limit for a change.
	adminTimeout = 15 * time.Second
	// socketExample is the admin endpoint of the packaged edge.
	socketExample = "unix//run/ticketrush-caddy/admin.sock"
)

// adminClient calls the admin API of a running Caddy.
type adminClient struct {
	address string // as the operator wrote it
	origin  string
	socket  bool // the endpoint is a Unix socket, for which Caddy allows no Origin by default
	http    *http.Client
}

func newAdminClient(address string) (*adminClient, error) {
	at, err := caddy.ParseNetworkAddress(address)
	if err != nil || !at.IsUnixNetwork() && (at.StartPort == 0 || at.PortRangeSize() > 1) {
		return nil, fmt.Errorf("--address %q: want an admin endpoint such as localhost:2019 or %s", address, socketExample)
	}
	target := at.JoinHostPort(0)
	c := &adminClient{address: address, origin: "http://" + target, socket: at.IsUnixNetwork()}
	if c.socket {
		c.origin = "http://127.0.0.1"
		target, _, _ = strings.Cut(target, "|") // the socket's permissions may follow its path
	}
	c.http = &http.Client{Timeout: adminTimeout, Transport: &http.Transport{
		DisableKeepAlives: true, // each reload replaces the admin server, which closes its connections
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, at.Network, target)
		},
	}}
	return c, nil
}

// call sends a request, and returns the response's status and body.
func (c *adminClient) call(ctx context.Context, method, uri string, body []byte) (int, []byte, error) {
	r, err := http.NewRequestWithContext(ctx, method, c.origin+uri, bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	if !c.socket {
		r.Header.Set("Origin", c.origin)
	}
	resp, err := c.http.Do(r)
	if err != nil {
		return 0, nil, errors.Unwrap(err) // without the URL, which is made up for a socket
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	return resp.StatusCode, text, err
}

// check returns an error with its remedy if the endpoint cannot supply the page's data.
func (c *adminClient) check(ctx context.Context) error {
	status, body, err := c.call(ctx, http.MethodGet, livePath, nil)
	switch {
	case err != nil:
		return fmt.Errorf("cannot reach Caddy's admin endpoint: %w; start the edge, name its endpoint with --address, "+
			"and run this command as a user who may connect to it", err)
	case status == http.StatusNotFound:
		return fmt.Errorf("the Caddy at %s has no live page: restart it with this version of the program", c.address)
	case status != http.StatusOK:
		return fmt.Errorf("the admin endpoint %s responded with status %d: %.200s", c.address, status,
			bytes.TrimSpace(body))
	}
	return nil
}
