package ledger_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	signednote "golang.org/x/mod/sumdb/note"

	"ticketrush/internal/testkit"
	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/ledger"
	"ticketrush/ledger/finance"
	"ticketrush/ledger/pgdev"
	"ticketrush/ledger/reconcile"
)

// oldLedger is a database that a release wrote, with a directory for the closer's key and the published file.
type oldLedger struct {
	t                   *testing.T
	dsn, dir            string
	secret, public, log string
}

// restoreOldLedger loads a dump. The key is derived from a constant, so that stored checkpoints need no stored key.
func restoreOldLedger(t *testing.T, dsn, dump string) *oldLedger {
	t.Helper()
	o := &oldLedger{t: t, dsn: dsn, dir: t.TempDir()}
	o.log = filepath.Join(o.dir, "checkpoints.jsonl")
	var err error
	o.secret, o.public, err = signednote.GenerateKey(bytes.NewReader(make([]byte, 32)), "ledger.test")
	noError(t, errors.Join(err, os.WriteFile(filepath.Join(o.dir, "key"), []byte(o.secret), 0o600),
		os.WriteFile(filepath.Join(o.dir, "key.pub"), []byte(o.public), 0o600)))
	packed, err := os.ReadFile(dump)
	noError(t, err)
	plain, err := gzip.NewReader(bytes.NewReader(packed))
	noError(t, err)
	psql, err := pgdev.Tool("psql")
	noError(t, err)
	o.run(plain, psql, "--quiet", "--no-psqlrc", "--set=ON_ERROR_STOP=1", "--single-transaction", "--dbname="+o.dsn)
	return o
}

func (o *oldLedger) run(in io.Reader, program string, args ...string) []byte {
	o.t.Helper()
	cmd := exec.CommandContext(o.t.Context(), program, args...)
	cmd.Dir, cmd.Stdin, cmd.Stderr = o.dir, in, o.t.Output()
	cmd.Env = append(os.Environ(), "STOCKD_POSTGRES="+o.dsn)
	out, err := cmd.Output()
	if err != nil {
		o.t.Fatalf("%s %q: %v\n%s", program, args, err, out)
	}
	return out
}

func (o *oldLedger) queryText(query string) (text string) {
	o.t.Helper()
	noError(o.t, openPlain(o.t, o.dsn).QueryRow(query).Scan(&text))
	return text
}

func (o *oldLedger) openDay() string {
	return o.queryText("SELECT day::text FROM ledger.business_days WHERE closed_at IS NULL")
}

// closeWith adds an audit log entry, and lets a released program close and publish the open day.
func (o *oldLedger) closeWith(stockd string) {
	o.t.Helper()
	o.queryText(insertAudit + " RETURNING actor")
	o.run(nil, stockd, "close-day", "--day", o.openDay(), "--key", "key", "--publish", o.log)
}

// Ledgers whose days a release closed migrate, reconcile and verify, and the next signature covers their other rows.
//
// To store another one, set FREEZE_CLOSED to a release's stockd and FREEZE_SCHEMA to its dump's name, such as 00031.
func TestClosedDaysOfReleasesVerify(t *testing.T) {
	testkit.NeedPostgres(t)
	t.Parallel()
	if stockd := os.Getenv("FREEZE_CLOSED"); stockd != "" {
		freezeClosed(t, stockd, os.Getenv("FREEZE_SCHEMA"))
	}
	for release, schema := range map[string]string{"df72658": "00014", "548a8fb": "00031"} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			c := restoreClosed(t, schema)
			old := c.published()
			c.wantClean()
			if _, err := c.roundTripProof(c.desk.Prove(t.Context(), 1)).Verify(c.public); err != nil {
				t.Error(err)
			}
			day := c.mustClose().Day
			if c.publish() != 1 || !bytes.HasPrefix(c.published(), old) {
				t.Errorf("published:\n%s", c.published())
			}
			c.wantClean()
			c.wantSigned("with a new day")
			c.bypassTriggers("UPDATE ledger.invoices SET issuer = 'x' WHERE number = 1")
			c.wantSigned("with a changed old invoice", "invoices of day "+day)
		})
	}
}

// migrate migrates the ledger, and returns a closer whose clock is in the open day.
func (o *oldLedger) migrate() *closer {
	t := o.t
	t.Helper()
	_, err := ledger.Migrate(t.Context(), o.dsn)
	noError(t, err)
	l, err := ledger.Open(t.Context(), o.dsn, ledger.Options{AllowNoFsync: true})
	noError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	c := &closer{trade: &trade{bench: &bench{t: t, db: l}}, desk: finance.New(l), file: o.log}
	c.key, err = signednote.NewSigner(o.secret)
	noError(t, err)
	c.public, err = signednote.NewVerifier(o.public)
	noError(t, err)
	c.clock, err = time.Parse(time.DateOnly, o.openDay())
	noError(t, err)
	return c
}

// After the migration, the program of schema 31 has signed a day without its other rows. The next signature covers
// them.
//
// The files were stored with FREEZE_SCHEMA=00031, and FREEZE_CLOSED with the programs of schemas 55 and 31.
func TestDayThatAnOlderProgramSignedAfterTheMigration(t *testing.T) {
	testkit.NeedPostgres(t)
	t.Parallel()
	c := restoreClosed(t, "00031-mixed")
	c.wantSigned("after an old checkpoint")
	day := c.mustClose().Day
	c.publish()
	c.wantSigned("after a new checkpoint")
	c.wantClean()
	c.bypassTriggers("DELETE FROM ledger.audit_log WHERE signing_day IS NOT NULL")
	c.wantSigned("without the entry of the old day", "audit_log of day "+day)
	if r := c.reconcile(reconcile.Options{}); r.OK {
		t.Error("the report is OK")
	}
}

// restoreClosed migrates a stored ledger with two closed days, and checks its published file.
func restoreClosed(t *testing.T, name string) *closer {
	t.Helper()
	database(t) // creates the server's roles, which a dump does not contain
	o := restoreOldLedger(t, testkit.EmptyDatabase(t).DSN, "testdata/closed/"+name+".sql.gz")
	published, err := os.ReadFile("testdata/closed/" + name + ".jsonl")
	noError(t, errors.Join(err, os.WriteFile(o.log, published, 0o600)))
	c := o.migrate()
	if n, err := c.desk.CheckPublished(t.Context(), published, c.public); err != nil || n != 2 {
		t.Fatalf("%d checkpoints, %v", n, err)
	}
	return c
}

// freezeClosed stores a released ledger after its own program has closed two days. With a list of two programs, the
// first migrates the ledger and closes a day, and the second closes the next.
func freezeClosed(t *testing.T, programs, schema string) {
	o := restoreOldLedger(t, ledgertest.EmptyDurable(t).DSN, "testdata/released/"+schema+".sql.gz")
	first, second, mixed := strings.Cut(programs, ":")
	if mixed {
		o.run(nil, first, "migrate")
		o.run(nil, first, "close-day", "--day", o.openDay(), "--key", "key", "--publish", o.log)
		o.closeWith(second)
		schema += "-mixed"
	} else {
		o.closeWith(first)
		o.closeWith(first)
	}
	tool, err := pgdev.Tool("pg_dump")
	noError(t, err)
	dump := o.run(nil, tool, "--no-owner", "--no-privileges", "--dbname="+o.dsn)
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, err = z.Write(regexp.MustCompile(`(?m)^\\(un)?restrict .*\n`).ReplaceAll(dump, nil)) // needs a recent psql
	noError(t, errors.Join(err, z.Close()))
	published, err := os.ReadFile(o.log)
	noError(t, errors.Join(err, os.WriteFile("testdata/closed/"+schema+".sql.gz", packed.Bytes(), 0o600),
		os.WriteFile("testdata/closed/"+schema+".jsonl", published, 0o600)))
}
