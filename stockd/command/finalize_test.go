package command

import (
	"strings"
	"testing"

	"ticketrush/ledger"
	"ticketrush/stockd/command/failure"
)

func TestFinalizeWaitsForOldNodes(t *testing.T) {
	t.Parallel()
	n := newTestNode(t)
	db, err := ledger.Open(t.Context(), n.dsn, ledger.Options{})
	check(t, err)
	defer db.Close()
	execute := func(statement string) {
		t.Helper()
		_, err := db.SQL().ExecContext(t.Context(), statement)
		check(t, err)
	}
	expect := func(wantCode int, wantText string, args ...string) string {
		t.Helper()
		code, out, errs := stockd(t, args...)
		if code != wantCode || !strings.Contains(out+errs, wantText) {
			t.Fatalf("%v: exit code %d, want %d and %q\n%s%s", args, code, wantCode, wantText, out, errs)
		}
		return out
	}
	finalize := []string{"migrate", "--finalize", "--config", n.config}
	status := []string{"status", "--url", "http://" + n.addr[0], "--api-key-file", n.file("api")}

	execute(`UPDATE ledger.identity SET format_level = 1`)
	n.start()
	defer n.shutdown()
	wait(t, "the status asks to finalize", func() bool {
		_, out, _ := stockd(t, status...)
		return strings.Contains(out, "stockd migrate --finalize")
	})

	execute(`INSERT INTO ledger.sess(node, api_addr, internal_addr, allots, format_level, expires_at)
		VALUES ('old', '', '', true, 1, now() + interval '1 hour')`)
	expect(failure.Failed, "older version are running: old", finalize...)
	execute(`UPDATE ledger.sess SET expires_at = now() WHERE node = 'old'`)
	expect(failure.Done, "raised the format level to 2", finalize...)
	expect(failure.Done, "the format level is up to date", finalize...)
	wait(t, "the status no longer asks to finalize", func() bool {
		return !strings.Contains(expect(failure.Done, "n1", status...), "finalize")
	})
}
