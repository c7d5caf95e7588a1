package setup

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/ledger/pgdev"
)

// TestUsersHaveLeastPrivilege runs users.sql as the administrator of a managed service, who is no superuser.
func TestUsersHaveLeastPrivilege(t *testing.T) {
	t.Parallel()
	server := testkit.StartPostgres(t, pgdev.Options{})
	tool, err := pgdev.Tool("psql")
	check(t, err)
	dsn := func(user, database string) string {
		return "host=" + server.Dir() + " sslmode=disable user=" + user + " dbname=" + database
	}
	psql := func(user, database string, args ...string) string {
		out, err := exec.CommandContext(t.Context(), tool, append(args, "-XqAt", dsn(user, database))...).CombinedOutput()
		if err != nil {
			return "failed: " + string(out)
		}
		return strings.TrimSpace(string(out))
	}
	check(t, server.Exec(t.Context(), "postgres", "CREATE ROLE admin LOGIN CREATEROLE CREATEDB"))
	var passwords []string
	for range 2 { // the second directory has other passwords, which must not lock out the first one's nodes
		c := example(t)
		execute(t, c)
		if out := psql("admin", "postgres", "-f", filepath.Join(c.Out, usersSQL)); strings.HasPrefix(out, "failed") {
			t.Fatal(out)
		}
		passwords = append(passwords,
			psql("postgres", "postgres", "-c", "SELECT rolpassword FROM pg_authid WHERE rolname = 'ticketrush_node'"))
	}
	if !strings.HasPrefix(passwords[0], "SCRAM") || passwords[0] != passwords[1] {
		t.Errorf("the node's password after each run: %q", passwords)
	}
	_, err = ledger.Migrate(t.Context(), dsn("ticketrush_owner", "ticketrush"))
	check(t, err)
	check(t, server.Exec(t.Context(), "postgres", "CREATE ROLE stranger LOGIN IN ROLE ledger_stockd"))
	for _, tc := range [][3]string{
		{"ticketrush_owner", "CREATE ROLE more", "permission denied"},
		{"ticketrush_node", "SELECT count(*) FROM ledger.holds", "0"},
		{"ticketrush_node", "DELETE FROM ledger.transfers", "permission denied"},
		{"ticketrush_finance", "SELECT count(*) FROM ledger.transfers", "0"},
		{"ticketrush_closer", "SELECT count(*) FROM ledger.transfers", "0"},
		{"ticketrush_audit", "SELECT count(*) FROM ledger.transfers", "0"},
		{"ticketrush_audit", "DELETE FROM ledger.holds", "permission denied"},
		{"stranger", "SELECT 1", "permission denied for database"},
	} {
		got := psql(tc[0], "ticketrush", "-c", tc[1])
		if got != tc[2] && (tc[2] == "0" || !strings.Contains(got, tc[2])) {
			t.Errorf("%s: %s: got %q, want %q", tc[0], tc[1], got, tc[2])
		}
	}
}
