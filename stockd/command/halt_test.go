package command

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/web/admin"
)

func TestStatusAndReconcileShowTheHalt(t *testing.T) {
	t.Parallel()
	n := newTestNode(t)
	db, err := ledger.Open(t.Context(), n.dsn, ledger.Options{AllowNoFsync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.SQL().ExecContext(t.Context(), `
		DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET synchronous_commit = off', current_database()); END $$;
		UPDATE ledger.identity SET halted_at = '2030-01-02 03:04:05Z', halt_reason = 'flush 7 is missing'`); err != nil {
		t.Fatal(err)
	}
	if code, _, problem := stockd(t, "apikey", "create", "--config", n.config, "--person", "a test", "--organiser", "arts",
		"--out", n.file("arts"), "arts"); code != 0 {
		t.Fatal(problem)
	}
	n.start()
	defer n.shutdown()
	status := func(key string, flags ...string) string {
		code, out, problem := stockd(t, append([]string{"status", "--url", "http://" + n.addr[0], "--api-key-file",
			n.file(key)}, flags...)...)
		if code != 0 {
			t.Fatalf("status: exit code %d: %s", code, problem)
		}
		return out
	}
	haltFor := func(key string) admin.Halt {
		var doc admin.Status
		if out := status(key, "--json"); json.Unmarshal([]byte(out), &doc) != nil || doc.Halt == nil {
			t.Fatalf("status has no halt: %s", out)
		}
		return *doc.Halt
	}

	out := status("api")
	for _, want := range []string{"warning: synchronous_commit",
		"critical: Sales are halted since 2030-01-02T03:04:05Z: flush 7 is missing\n  " + ledger.HaltRemedy} {
		if !strings.Contains(out, want) {
			t.Errorf("status lacks %q:\n%s", want, out)
		}
	}
	at := time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)
	if got := haltFor("api"); got != (admin.Halt{At: at, Reason: "flush 7 is missing", Remedy: ledger.HaltRemedy}) {
		t.Errorf("halt shown to the operator = %+v", got)
	}
	if got := haltFor("arts"); strings.Contains(got.Reason+got.Remedy, "flush") || got.Remedy == ledger.HaltRemedy {
		t.Errorf("halt shown to an organiser = %+v, want no internal details", got)
	}
	if code, out, _ := stockd(t, "reconcile", "--config", n.config); code != 1 || !strings.Contains(out, "flush 7") {
		t.Errorf("reconcile: exit code %d:\n%s", code, out)
	}
}
