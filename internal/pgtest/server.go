// Package pgtest runs real Postgres servers for failover tests: streaming standbys, promotion, crashes, freezes and
// disk snapshots. The servers listen on loopback TCP.
//
//	primary, err := pgtest.Start(ctx)
//	defer primary.Close()
//	standby, err := primary.NewStandby(ctx, pgtest.Asynchronous)
//	defer standby.Close()
//	dsn := pgtest.DSN("postgres", primary.Addr(), standby.Addr()) + " target_session_attrs=read-write"
//	err = standby.CatchUp(ctx, primary)
//	err = standby.StopReplication(ctx) // later commits are lost
//	err = primary.Crash()
//	err = standby.Promote(ctx)
package pgtest

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"time"

	"ticketrush/ledger/pgdev"
	"ticketrush/test/freeport"
)

// waitTimeout bounds every wait for a server to reach a state. It is generous, because test machines stall.
const waitTimeout = 2 * time.Minute

// Server is a Postgres primary or standby. It inherits Stop, a clean shutdown that keeps the data, and Resume, which
// starts the server again after Stop or Crash. Methods that change the server's state must not be called concurrently.
type Server struct {
	*pgdev.Server
	root   string // holds the server's directory and its snapshots
	addr   string
	frozen []int // process IDs
}

// Start creates a new cluster and starts it as a primary.
func Start(ctx context.Context) (*Server, error) {
	return start(ctx, func(string) error { return nil })
}

// start starts a server in a new directory, which populate may create and fill first.
func start(ctx context.Context, populate func(dir string) error) (*Server, error) {
	root, err := os.MkdirTemp("", "pgtest")
	if err != nil {
		return nil, err
	}
	s := &Server{root: root, addr: freeport.Addr()}
	options := pgdev.Options{Dir: filepath.Join(root, "pg"), Durable: true, MaxConnections: 200,
		Port: int(netip.MustParseAddrPort(s.addr).Port())}
	if err = os.Chmod(root, 0o711); err == nil { // the server may run as another user
		err = populate(options.Dir)
	}
	if err == nil {
		s.Server, err = pgdev.Start(ctx, options)
	}
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(root))
	}
	// Keep the WAL that a disconnected standby needs, and reconnect quickly.
	err = errors.Join(s.set(ctx, "wal_keep_size", "1GB"), s.set(ctx, "wal_retrieve_retry_interval", "100ms"))
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// Close ends the server, whatever its state, and removes its files and snapshots.
func (s *Server) Close() error {
	return errors.Join(s.Crash(), os.RemoveAll(s.root))
}

// Addr returns the server's host:port.
func (s *Server) Addr() string { return s.addr }

// DSN returns a connection string that lists several host:port addresses, of servers or of proxies. The caller may
// append target_session_attrs.
func DSN(database string, addrs ...string) string {
	hosts, ports := make([]string, len(addrs)), make([]string, len(addrs))
	for i, addr := range addrs {
		hosts[i], ports[i], _ = net.SplitHostPort(addr) // a bad address fails when it is dialed
	}
	return fmt.Sprintf("host=%s port=%s user=postgres dbname=%s sslmode=disable", strings.Join(hosts, ","),
		strings.Join(ports, ","), database)
}

func (s *Server) dataDir() string { return filepath.Join(s.Dir(), "data") }

// set changes a setting persistently and waits until new sessions see it. It writes no WAL, so it also works on a
// standby, and on a primary that is waiting for its synchronous standby.
func (s *Server) set(ctx context.Context, name, value string) error {
	if err := s.Exec(ctx, "postgres", fmt.Sprintf("ALTER SYSTEM SET %s = '%s'", name, value)); err != nil {
		return fmt.Errorf("set %s on %s: %w", name, s.addr, err)
	}
	if err := s.Exec(ctx, "postgres", "SELECT pg_reload_conf()"); err != nil {
		return fmt.Errorf("set %s on %s: %w", name, s.addr, err)
	}
	return s.Await(ctx, "SELECT current_setting($1) = $2", name, value)
}

// Await polls a query on the database "postgres" until it returns true.
func (s *Server) Await(ctx context.Context, query string, args ...any) error {
	return poll(ctx, fmt.Sprintf("%q %v on %s", query, args, s.addr), func(ctx context.Context) (ok bool, err error) {
		err = s.queryValue(ctx, &ok, query, args...)
		return ok, err
	})
}

func (s *Server) queryValue(ctx context.Context, dest any, query string, args ...any) error {
	return queryValue(ctx, s.DSN("postgres"), dest, query, args...)
}

func queryValue(ctx context.Context, dsn string, dest any, query string, args ...any) error {
	db, err := sql.Open("postgres", dsn)
	if err != nil {
		return err
	}
	defer db.Close()
	return db.QueryRowContext(ctx, query, args...).Scan(dest)
}

// AwaitCommit waits until the server at one of the addresses has committed a write. In synchronous mode that includes
// the wait for a standby.
func AwaitCommit(ctx context.Context, addrs ...string) error {
	dsn := DSN("postgres", addrs...) + " target_session_attrs=read-write connect_timeout=5"
	var last error
	err := poll(ctx, fmt.Sprintf("a commit on %v", addrs), func(ctx context.Context) (bool, error) {
		var lsn string
		last = queryValue(ctx, dsn, &lsn, "SELECT pg_logical_emit_message(true, 'pgtest', '')")
		return last == nil, nil
	})
	if err != nil {
		return errors.Join(err, last)
	}
	return nil
}

// poll calls the done function until it returns true or an error.
func poll(ctx context.Context, what string, done func(context.Context) (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	tick := time.NewTicker(25 * time.Millisecond)
	defer tick.Stop()
	for {
		ok, err := done(ctx)
		if err != nil {
			return fmt.Errorf("wait for %s: %w", what, err)
		}
		if ok {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("wait for %s: %w", what, ctx.Err())
		case <-tick.C:
		}
	}
}
