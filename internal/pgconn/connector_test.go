package pgconn

import (
	"testing"
)

func TestLaterTimelineWinsAmongPrimaries(t *testing.T) {
	t.Parallel()
	old := attempt{host: 0, conn: &conn{server: Server{Timeline: "7/00000009", Started: "a"}}}
	promoted := attempt{host: 1, conn: &conn{server: Server{Timeline: "7/0000000A", Started: "b"}}}
	if !promoted.betterThan(old, Server{}) || old.betterThan(promoted, Server{}) {
		t.Error("a new epoch does not prefer the later timeline")
	}
	if known := old.conn.server; promoted.betterThan(old, known) || !old.betterThan(promoted, known) {
		t.Error("an epoch does not prefer its server")
	}
}

func TestSessionSettings(t *testing.T) {
	t.Parallel()
	dsn := database(t)
	g := NewGroup()
	pool := open(t, g, dsn+" idle_session_timeout=1h timezone=Pacific/Marquesas",
		Options{Settings: map[string]string{"lock_timeout": "2s"}})
	if ms := number(t, pool, "SELECT setting::int FROM pg_settings WHERE name = 'idle_session_timeout'"); ms != 0 {
		t.Errorf("idle_session_timeout is %d ms", ms)
	}
	must(t, open(t, g, dsn, Options{}).Ping())
	wantEpoch(t, g, 1) // the time zone is no part of the server's identity

	// The server prints this value as 2s, so it reads back like a setting that a pooler has dropped.
	wantErrors(t, open(t, g, dsn, Options{Settings: map[string]string{"lock_timeout": "2000"}}).Ping(), ErrPooler)
	readOnly := dsn + " default_transaction_read_only=on"
	must(t, open(t, g, readOnly, Options{}).Ping())
	wantErrors(t, open(t, g, readOnly+" target_session_attrs=read-write", Options{}).Ping(), ErrUnavailable)
}
