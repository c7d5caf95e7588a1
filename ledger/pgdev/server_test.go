package pgdev

import (
	"context"
	"database/sql"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// needPostgres skips the test under -short. Importing testkit would be a cycle.
func needPostgres(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("skipped by -short: the test needs Postgres")
	}
}

func start(t *testing.T, options Options) *Server {
	t.Helper()
	needPostgres(t)
	s, err := Start(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// tempDir returns a directory that the server's user can access. t.TempDir is private, and too long for a socket path.
func tempDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "pgdev")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(dir, 0o711); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

func queryInt(t *testing.T, s *Server, query string) (n int) {
	t.Helper()
	db, err := sql.Open("postgres", s.DSN("postgres"))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if err := db.QueryRowContext(t.Context(), query).Scan(&n); err != nil {
		t.Fatal(err)
	}
	return n
}

func TestStopRemovesDirectory(t *testing.T) {
	t.Parallel()
	s := start(t, Options{})
	pid, dir := s.process.Pid, s.Dir()
	if err := s.Stop(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the directory %s still exists: %v", dir, err)
	}
	if alive(pid) {
		t.Errorf("the server process %d is still running", pid)
	}
	if err := s.Stop(); err != nil {
		t.Errorf("a second stop: %v", err)
	}
}

func alive(pid int) bool {
	return syscall.Kill(pid, 0) == nil
}

// Any user who can open the socket is a superuser.
func TestSocketIsPrivate(t *testing.T) {
	t.Parallel()
	s := start(t, Options{})
	defer s.Stop()
	sockets, err := filepath.Glob(filepath.Join(s.Dir(), ".s.PGSQL.*[0-9]"))
	if err != nil || len(sockets) != 1 {
		t.Fatal(sockets, err)
	}
	if info, err := os.Stat(sockets[0]); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("%v, %v", info.Mode(), err)
	}
}

// Two servers have separate data, and Stop keeps a directory that the caller supplied.
func TestServersAreIsolated(t *testing.T) {
	t.Parallel()
	dir := tempDir(t)
	other := start(t, Options{})
	defer other.Stop()
	s := start(t, Options{Dir: dir, Durable: true})
	if err := s.Exec(t.Context(), "postgres", "CREATE TABLE t AS SELECT 42 AS n"); err != nil {
		t.Fatal(err)
	}
	if err := s.Stop(); err != nil {
		t.Fatal(err)
	}
	s = start(t, Options{Dir: dir, Durable: true})
	defer s.Stop()
	if n := queryInt(t, s, "SELECT n FROM t"); n != 42 {
		t.Errorf("after a restart n = %d, want 42", n)
	}
	if err := other.Exec(t.Context(), "postgres", "SELECT n FROM t"); err == nil {
		t.Error("the other server has the table too")
	}
}

// Committed data survives a crash.
func TestKillAndResume(t *testing.T) {
	t.Parallel()
	s := start(t, Options{Durable: true})
	defer s.Stop()
	if err := s.Exec(t.Context(), "postgres", "CREATE TABLE t AS SELECT 42 AS n"); err != nil {
		t.Fatal(err)
	}
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := s.Exec(t.Context(), "postgres", "SELECT 1"); err == nil {
		t.Error("a query succeeded after Kill")
	}
	if err := s.Resume(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := s.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	if n := queryInt(t, s, "SELECT n FROM t"); n != 42 {
		t.Errorf("after a crash n = %d, want 42", n)
	}
}

func TestNoBinary(t *testing.T) {
	t.Setenv("PGBIN", t.TempDir())
	if _, err := Start(t.Context(), Options{}); err == nil || !strings.Contains(err.Error(), "PGBIN") {
		t.Errorf("Start with an empty PGBIN directory = %v", err)
	}
	for _, want := range []string{"apt-get install postgresql", "PGBIN", "PATH"} {
		if !strings.Contains(ErrNoServer.Error(), want) {
			t.Errorf("ErrNoServer does not mention %q: %v", want, ErrNoServer)
		}
	}
}

// The startup error includes the server's output.
func TestBrokenCluster(t *testing.T) {
	needPostgres(t)
	t.Parallel()
	dir := tempDir(t)
	data := filepath.Join(dir, "data")
	if err := os.MkdirAll(data, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(data, "PG_VERSION"), []byte("9.1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	s, err := Start(t.Context(), Options{Dir: dir})
	if err == nil {
		s.Stop()
		t.Fatal("Start succeeded, want an error")
	}
	if !strings.Contains(err.Error(), "exited during startup; its output:") {
		t.Errorf("the error lacks the server's output: %q", err)
	}
}

func TestInaccessibleDirectory(t *testing.T) {
	needPostgres(t)
	t.Parallel()
	if os.Geteuid() != 0 {
		return // the server runs as another user only if the caller is root
	}
	dir := tempDir(t)
	if err := os.Chmod(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := Start(t.Context(), Options{Dir: filepath.Join(dir, "in")}); err == nil ||
		!strings.Contains(err.Error(), "may not enter") {
		t.Errorf("Start in an inaccessible directory = %v", err)
	}
}

func TestDatabasesOfTests(t *testing.T) {
	needPostgres(t)
	t.Parallel()
	prepared := 0
	prepare := func(ctx context.Context, dsn string) error {
		prepared++
		db, err := sql.Open("postgres", dsn)
		if err != nil {
			return err
		}
		defer db.Close()
		_, err = db.ExecContext(ctx, "CREATE TABLE t(n int)")
		return err
	}
	a, b := Test(t, "pgdev", prepare), Test(t, "pgdev", prepare)
	for _, d := range []*Database{a, b} {
		db, err := sql.Open("postgres", d.DSN)
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		var n int
		if err := db.QueryRow("INSERT INTO t VALUES (1) RETURNING (SELECT count(*) FROM t)").Scan(&n); err != nil || n != 0 {
			t.Errorf("a test database has %d rows from another test; error %v", n, err)
		}
	}
	if prepared != 1 {
		t.Errorf("the template was prepared %d times", prepared)
	}
}
