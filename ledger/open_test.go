package ledger_test

import (
	"errors"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"ticketrush/ledger"
	"ticketrush/test/freeport"
)

// Each failure of Open returns a one-line message with the cause, and leaks no connection.
func TestOpenErrors(t *testing.T) {
	t.Parallel()
	fresh := database(t)
	_, port, _ := net.SplitHostPort(freeport.Addr()) // a closed port
	if err := fresh.Server.Exec(t.Context(), "postgres", "CREATE DATABASE no_schema"); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		dsn         string
		options     ledger.Options
		want        string
		unavailable bool
	}{
		"not a connection string": {"postgres://[", ledger.Options{}, "the Postgres connection string is not valid", false},
		"unknown setting": {"host=x sslmode=perhaps", ledger.Options{},
			"the Postgres connection string is not valid", false},
		"no sslmode": {"host=127.0.0.1 user=x dbname=y", ledger.Options{}, "does not set sslmode", false},
		"closed port": {"host=127.0.0.1 port=" + port + " user=x dbname=y sslmode=disable",
			ledger.Options{}, "reach Postgres", true},
		"no socket": {"host=" + filepath.Join(t.TempDir(), "none") + " user=x dbname=y sslmode=disable",
			ledger.Options{}, "reach Postgres", true},
		"no such database": {strings.Replace(fresh.DSN, "dbname=", "dbname=nowhere_", 1),
			ledger.Options{AllowNoFsync: true}, "does not exist", false},
		"no schema": {fresh.Server.DSN("no_schema"),
			ledger.Options{AllowNoFsync: true}, "stockd migrate", false},
		"fsync off": {fresh.DSN, ledger.Options{}, "fsync=off", false},
		"isolation": {fresh.DSN + " default_transaction_isolation=serializable",
			ledger.Options{AllowNoFsync: true}, "read committed", false},
	} {
		t.Run(name, func(t *testing.T) {
			db, err := ledger.Open(t.Context(), c.dsn, c.options)
			if err == nil {
				db.Close()
				t.Fatal("Open succeeded")
			}
			if !strings.Contains(err.Error(), c.want) {
				t.Errorf("the message is %q, want %q in it", err, c.want)
			}
			if strings.Contains(err.Error(), "\n") {
				t.Errorf("the message has several lines: %q", err)
			}
			if errors.Is(err, ledger.ErrUnavailable) != c.unavailable {
				t.Errorf("%v: is it ErrUnavailable? want %v", err, c.unavailable)
			}
		})
	}
}

func TestOpenWarns(t *testing.T) {
	t.Parallel()
	db, err := ledger.Open(t.Context(), database(t).DSN+" synchronous_commit=off", ledger.Options{AllowNoFsync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if w := db.Warnings(); len(w) != 1 || !strings.Contains(w[0], "synchronous_commit") {
		t.Errorf("warnings are %q", w)
	}
}

// If the schema is older than the program, the first query that misses a column recommends a migration.
func TestOldSchemaErrorRecommendsMigration(t *testing.T) {
	t.Parallel()
	d := database(t)
	db, err := ledger.Open(t.Context(), d.DSN, ledger.Options{AllowNoFsync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.SQL().ExecContext(t.Context(), "ALTER TABLE ledger.events DROP COLUMN ends_at CASCADE"); err != nil {
		t.Fatal(err)
	}
	if _, err := db.Events(t.Context()); err == nil || !strings.Contains(err.Error(), "run `stockd migrate`") {
		t.Errorf("the message is %v", err)
	}
}
