package pgdev

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
)

// TB is the part of testing.TB that Test needs; this package must not link the testing package into the product.
type TB interface {
	Helper()
	Fatalf(format string, args ...any)
	Cleanup(func())
}

// Database is one test's private database.
type Database struct {
	Server *Server
	DSN    string
}

// Shared is a server that the tests of a process share. It starts on first use, and stops with the process.
type Shared struct {
	Options Options

	once     sync.Once
	server   *Server
	err      error
	clone    string   // STRATEGY clause for CREATE DATABASE
	prepared sync.Map // migration key → *template
	next     atomic.Int64
}

type template struct {
	once sync.Once
	err  error
}

var withoutFsync = Shared{Options: Options{MaxConnections: 300}}

// Test calls [Shared.Database] on a server without fsync.
func Test(t TB, key string, prepare func(ctx context.Context, dsn string) error) *Database {
	t.Helper()
	return withoutFsync.Database(t, key, prepare)
}

// Database creates a database for one test, by cloning a template. The prepare function fills the template once per
// key, and receives its connection string.
func (shared *Shared) Database(t TB, key string, prepare func(ctx context.Context, dsn string) error) *Database {
	t.Helper()
	ctx := context.Background()
	shared.once.Do(func() {
		if shared.server, shared.err = Start(ctx, shared.Options); shared.err != nil {
			return
		}
		removeAtExit(shared.server)
		shared.clone, shared.err = shared.server.cloneStrategy(ctx)
	})
	if shared.err != nil {
		t.Fatalf("start the private Postgres of the tests: %v", shared.err)
	}
	value, _ := shared.prepared.LoadOrStore(key, &template{})
	tmpl := value.(*template)
	name := "template_" + key
	tmpl.once.Do(func() {
		if tmpl.err = shared.server.Exec(ctx, "postgres", "CREATE DATABASE "+name); tmpl.err == nil {
			tmpl.err = prepare(ctx, shared.server.DSN(name))
		}
	})
	if tmpl.err != nil {
		t.Fatalf("prepare the template database: %v", tmpl.err)
	}
	db := fmt.Sprintf("test_%d", shared.next.Add(1))
	if err := shared.server.Exec(ctx, "postgres", "CREATE DATABASE "+db+" TEMPLATE "+name+shared.clone); err != nil {
		t.Fatalf("clone the template database: %v", err)
	}
	t.Cleanup(func() { _ = shared.server.Exec(ctx, "postgres", "DROP DATABASE IF EXISTS "+db+" WITH (FORCE)") })
	// The later setting wins. A busy machine can take longer than the default timeout to start a backend.
	return &Database{Server: shared.server, DSN: shared.server.DSN(db) + " connect_timeout=240"}
}

// Exec runs one statement in a database, on a new connection.
func (s *Server) Exec(ctx context.Context, database, statement string) error {
	db, err := sql.Open("postgres", s.DSN(database))
	if err != nil {
		return err
	}
	defer db.Close()
	_, err = db.ExecContext(ctx, statement)
	return err
}

// cloneStrategy returns the fastest way to clone a small database that need not survive a crash. From version 15, the
// default writes every page to the log; earlier versions always copy files.
func (s *Server) cloneStrategy(ctx context.Context) (string, error) {
	db, err := sql.Open("postgres", s.DSN("postgres"))
	if err != nil {
		return "", err
	}
	defer db.Close()
	var version int
	if err := db.QueryRowContext(ctx, "SELECT current_setting('server_version_num')::int").Scan(&version); err != nil ||
		version < 150000 {
		return "", err
	}
	return " STRATEGY = FILE_COPY", nil
}

// watchdogScript waits for a process to exit, waits up to ten seconds for the server to stop, and removes its
// directory.
const watchdogScript = `while kill -0 "$0" 2>/dev/null; do sleep 1; done
i=0; while [ -e "$1/data/postmaster.pid" ] && [ $i -lt 100 ]; do sleep 0.1; i=$((i+1)); done
rm -rf "$1"`

// removeAtExit starts a shell that removes the server's directory after this process exits, because a test binary has
// no exit hook.
func removeAtExit(s *Server) {
	if s == nil {
		return
	}
	watchdog, err := os.StartProcess("/bin/sh", []string{"sh", "-c", watchdogScript,
		fmt.Sprint(os.Getpid()), s.dir}, &os.ProcAttr{})
	if err == nil {
		_ = watchdog.Release()
	}
}
