package pgconn

import (
	"context"
	"errors"
	"time"

	"github.com/lib/pq"
)

const (
	listenRetryFirst = 100 * time.Millisecond
	listenRetryMax   = 2 * time.Second
	listenSilence    = 15 * time.Second // after this time without data the connection is tested
)

// Listen calls notify with the payload of each notification on a Postgres channel until ctx ends. It reconnects as
// needed. It calls the connected callback after each connect, because notifications are lost while it is disconnected.
// Listen fails only if the server rejects LISTEN.
func (g *Group) Listen(ctx context.Context, options Options, channel string, connected func(),
	notify func(payload string)) error {
	c := g.newConnector(options)
	defer c.close()
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	for pause := listenRetryFirst; ctx.Err() == nil; pause = min(2*pause, listenRetryMax) {
		changed := g.Changed()
		if conn, err := c.connect(ctx); err == nil {
			err = conn.listen(ctx, channel, connected, notify)
			_ = conn.Close()
			if !errors.Is(err, ErrUnavailable) {
				return err
			}
			pause = listenRetryFirst
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-time.After(pause):
		}
	}
	return nil
}

// listen receives notifications until the connection fails. pq.Listener cannot use an existing connection, and a plain
// connection reads only during a statement. So whenever data has arrived, listen repeats the LISTEN statement, which is
// idempotent.
func (c *conn) listen(ctx context.Context, channel string, connected func(), notify func(string)) error {
	var payloads []string
	pq.SetNotificationHandler(c.inner, func(n *pq.Notification) { payloads = append(payloads, n.Extra) })
	c.socket.unbuffered = true
	for first := true; ; first = false {
		call, cancel := context.WithTimeout(ctx, listenSilence)
		_, err := c.ExecContext(call, "LISTEN "+pq.QuoteIdentifier(channel), nil)
		cancel()
		switch {
		case err != nil && first:
			return err
		case err != nil:
			return unavailable(err)
		case first:
			connected()
		}
		for _, payload := range payloads {
			notify(payload)
		}
		payloads = nil
		c.socket.awaitData(listenSilence)
	}
}
