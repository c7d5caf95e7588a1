package pgconn

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync/atomic"
	"time"

	"github.com/lib/pq"
)

// Options configures the connections of one pool.
type Options struct {
	Config pq.Config
	// Settings are Postgres session parameters, which are sent at start-up and read back for verification. Write each
	// value as SHOW prints it.
	Settings map[string]string
	// Timeout bounds each call whose context has no deadline and is not marked by WithoutTimeout. 0 means no bound.
	Timeout time.Duration
	// Probe lets the pool connect before Group.Confirm has been called. If a call on such a pool exceeds its deadline, the
	// group is reset.
	Probe bool
	// FinishAbandoned lets the server finish a statement whose socket was closed, instead of aborting it.
	FinishAbandoned bool
	// OnFull, if set, is called when the server rejects a connection because it has too many.
	OnFull func()
}

// How long a dial that has found a primary waits for the remaining hosts, in case there are two primaries.
const (
	// firstChoiceWait applies to the first connection after a reset. The primary with the latest timeline is chosen, so
	// that all nodes agree.
	firstChoiceWait = 100 * time.Millisecond
	// knownServerWait applies when the primary that was found is not the server that the group's other connections use.
	knownServerWait = time.Second
)

// dialsMax limits how often one Connect starts over because Group.Reset or a failure closed all connections meanwhile.
const dialsMax = 3

// connector implements driver.Connector for one pool.
type connector struct {
	Options
	group *Group
	hosts []pq.Config
	open  context.Context // cancelled by Close
	close context.CancelFunc
	// abandoned is the process ID of the backend that last exceeded a deadline of the probe.
	abandoned atomic.Int64
}

// Open returns a pool of at most size connections that belong to the group. Closing the pool also closes the
// connections that are in use, and never waits for the server.
func (g *Group) Open(options Options, size int) *sql.DB {
	pool := sql.OpenDB(g.newConnector(options))
	pool.SetMaxOpenConns(size)
	pool.SetMaxIdleConns(size)
	return pool
}

func (g *Group) newConnector(options Options) *connector {
	c := &connector{Options: options, group: g}
	c.open, c.close = context.WithCancel(context.Background())
	first := pq.ConfigMultihost{Host: c.Config.Host, Hostaddr: c.Config.Hostaddr, Port: c.Config.Port}
	for _, address := range append([]pq.ConfigMultihost{first}, c.Config.Multi...) {
		host := c.Config.Clone()
		host.Host, host.Hostaddr, host.Port, host.Multi = address.Host, address.Hostaddr, address.Port, nil
		host.TargetSessionAttrs, host.ConnectTimeout = pq.TargetSessionAttrsAny, 0 // connectHost enforces both
		maps.Copy(host.Runtime, c.Settings)
		c.hosts = append(c.hosts, host)
	}
	return c
}

// Driver implements driver.Connector.
func (c *connector) Driver() driver.Driver { return pq.Driver{} }

// Close is called by sql.DB.Close.
func (c *connector) Close() error {
	c.close()
	c.group.closeSockets(c)
	return nil
}

// Connect implements driver.Connector.
func (c *connector) Connect(ctx context.Context) (driver.Conn, error) {
	conn, err := c.connect(ctx)
	if err != nil {
		if c.OnFull != nil && pq.As(err, "53300") != nil {
			c.OnFull()
		}
		return nil, err
	}
	return conn, nil
}

func (c *connector) connect(ctx context.Context) (*conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.open, cancel)()
	for range dialsMax {
		state, epoch, err := c.group.admit(ctx, c.Probe)
		if err != nil {
			return nil, err
		}
		conn, err := c.findPrimary(ctx, epoch, state)
		switch {
		case err == nil && c.group.bind(state.Epoch, conn.server):
			return conn, nil
		case err == nil:
			_ = conn.Close()
		case c.group.State().Epoch == state.Epoch:
			return nil, err
		}
	}
	return nil, unavailable(errors.New("the connections were reset repeatedly: " + fmt.Sprint(c.group.Cause())))
}

// attempt is the result of connecting to one host.
type attempt struct {
	host int
	conn *conn
	err  error
}

// betterThan reports whether a's primary is preferred to b's. The server already in use is preferred, then the one with
// the later timeline, then the host that is listed first.
func (a attempt) betterThan(b attempt, known Server) bool {
	switch {
	case a.conn.server == known || b.conn.server == known:
		return b.conn.server != known
	case a.conn.server.Timeline != b.conn.server.Timeline:
		return a.conn.server.Timeline > b.conn.server.Timeline // hexadecimal, of fixed width
	default:
		return a.host < b.host
	}
}

// findPrimary connects to all hosts in parallel and keeps the connection to the primary.
func (c *connector) findPrimary(ctx, epoch context.Context, state State) (*conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(epoch, cancel)()
	attempts := make(chan attempt, len(c.hosts))
	for i := range c.hosts {
		go func() {
			conn, err := c.connectHost(ctx, c.hosts[i], state.Epoch)
			attempts <- attempt{host: i, conn: conn, err: err}
		}()
	}
	wait := knownServerWait
	if state.Server == (Server{}) {
		wait = firstChoiceWait
	}
	var best attempt
	failures := make([]error, len(c.hosts))
	for range c.hosts {
		a := <-attempts
		switch {
		case a.err != nil:
			failures[a.host] = a.err
			continue
		case best.conn == nil:
			best = a
			defer time.AfterFunc(wait, cancel).Stop()
		default:
			if a.betterThan(best, state.Server) {
				a, best = best, a
			}
			_ = a.conn.Close()
		}
		if best.conn.server == state.Server {
			cancel()
		}
	}
	if best.conn == nil {
		return nil, c.joinFailures(failures)
	}
	return best.conn, nil
}

// joinFailures returns the errors of all hosts as one error of one line.
func (c *connector) joinFailures(failures []error) error {
	if len(failures) == 1 {
		return failures[0]
	}
	var arguments []any
	for i, host := range c.hosts {
		name := host.Host
		if host.Hostaddr.IsValid() {
			name = host.Hostaddr.String()
		}
		arguments = append(arguments, name, host.Port, failures[i])
	}
	return fmt.Errorf("no host is a usable primary"+strings.Repeat("; %s:%d: %w", len(failures)), arguments...)
}
