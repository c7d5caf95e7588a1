package ledger_test

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"ticketrush/internal/testkit"
	"ticketrush/ledger"
)

var functionHead = regexp.MustCompile(`(?m)^CREATE (?:OR REPLACE )?FUNCTION (ledger\.\w+)`)

// Each function is defined once, in ledger/functions, with CREATE OR REPLACE. No recent migration defines one.
func TestFunctionsAreDefinedOnce(t *testing.T) {
	t.Parallel()
	home := map[string]string{}
	files, err := filepath.Glob("functions/*.sql")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range functionHead.FindAllStringSubmatch(string(text), -1) {
			if other := home[m[1]]; other != "" {
				t.Errorf("%s is defined in %s and in %s", m[1], other, file)
			}
			home[m[1]] = file
			if !strings.HasPrefix(m[0], "CREATE OR REPLACE") {
				t.Errorf("%s: %s cannot be applied a second time: write CREATE OR REPLACE", file, m[1])
			}
		}
	}
	migrations, err := filepath.Glob("migrations/*.sql")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range migrations {
		if filepath.Base(file) < "00015" {
			continue
		}
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if m := functionHead.FindString(string(text)); m != "" {
			t.Errorf("%s has %q: functions belong in ledger/functions", file, m)
		}
	}
}

// functionBody returns the installed source of a SQL function.
func functionBody(t *testing.T, dsn, name string) string {
	t.Helper()
	var body string
	if err := openPlain(t, dsn).QueryRow("SELECT prosrc FROM pg_proc WHERE oid = $1::regproc",
		name).Scan(&body); err != nil {
		t.Fatal(err)
	}
	return body
}

// Functions are replaced only if the ledger has never recorded this program's set. An older node that starts during an
// upgrade finds its own set recorded, and keeps the newer functions.
func TestMigrateReplacesFunctionsOnce(t *testing.T) {
	t.Parallel()
	d := testkit.Database(t, "functions", migrated)
	db := openPlain(t, d.DSN)
	const other = "CREATE OR REPLACE FUNCTION ledger.server_identity() RETURNS text LANGUAGE sql STABLE AS $$ SELECT " +
		"'other' $$"
	if _, err := db.Exec(other); err != nil {
		t.Fatal(err)
	}
	steps := func(do func(context.Context, string) ([]ledger.Migration, error)) []ledger.Migration {
		t.Helper()
		done, err := do(t.Context(), d.DSN)
		if err != nil {
			t.Fatal(err)
		}
		return done
	}
	if done := steps(ledger.Migrate); len(done) != 0 || !strings.Contains(functionBody(t, d.DSN, "ledger.server_identity"),
		"other") {
		t.Errorf("a set that the ledger has seen was applied again: %v", done)
	}
	if _, err := db.Exec("DELETE FROM ledger.function_sets"); err != nil {
		t.Fatal(err)
	}
	want := []ledger.Migration{{Name: "functions"}}
	if pending := steps(ledger.MigrationsPending); !slices.Equal(pending, want) {
		t.Errorf("a dry run returns %v, want %v", pending, want)
	}
	if done := steps(ledger.Migrate); !slices.Equal(done, want) ||
		strings.Contains(functionBody(t, d.DSN, "ledger.server_identity"), "other") {
		t.Errorf("a new set was not applied: %v", done)
	}
}
