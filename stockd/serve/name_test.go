package serve

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/ledger/pgdev"
)

// The starting node's database user has no monitoring rights, and the session belongs to another user.
func TestAwaitFreeName(t *testing.T) {
	t.Parallel()
	server := testkit.StartPostgres(t, pgdev.Options{})
	dsn := server.DSN("postgres")
	if _, err := ledger.Migrate(t.Context(), dsn); err != nil {
		t.Fatal(err)
	}
	exec := func(statement string) {
		if err := server.Exec(t.Context(), "postgres", statement); err != nil {
			t.Fatal(err)
		}
	}
	exec("CREATE ROLE node LOGIN IN ROLE ledger_stockd")
	open := func(dsn string) *ledger.DB {
		l, err := ledger.Open(t.Context(), dsn, ledger.Options{AllowNoFsync: true})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = l.Close() })
		return l
	}
	starting, running := open(strings.Replace(dsn, "user=postgres", "user=node", 1)), open(dsn)
	await := func(name string) error {
		ctx, cancel := context.WithTimeout(t.Context(), nameWaitMax/2)
		defer cancel()
		return awaitFreeName(ctx, starting, name)
	}
	session, err := running.SessionOpen(t.Context(), "n1", "api:1", "internal:1", time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	if err := await("n2"); err != nil {
		t.Errorf("another name: %v", err)
	}

	result := make(chan error, 1)
	go func() { result <- await("n1") }()
	for tick := time.Tick(namePollInterval / 2); len(result) == 0; <-tick {
		if _, err := running.SessionRenew(t.Context(), session, time.Hour); err != nil {
			t.Fatal(err)
		}
	}
	if err := <-result; !errors.Is(err, errNameInUse) || !strings.Contains(err.Error(), "internal:1") {
		t.Errorf("a running node: %v", err)
	}

	if err := running.Close(); err != nil {
		t.Fatal(err)
	}
	if err := await("n1"); err != nil {
		t.Errorf("a crashed node whose session lasts another hour: %v", err)
	}

	exec("UPDATE ledger.sess SET backend_pid = NULL, expires_at = clock_timestamp() + interval '300 ms'")
	if err := await("n1"); err != nil {
		t.Errorf("a crashed node that recorded no backend: %v", err)
	}
	if live, err := starting.SessionsOfNode(t.Context(), "n1"); err != nil || len(live) > 0 {
		t.Errorf("awaitFreeName returned before the session expired: %v, %v", live, err)
	}
}
