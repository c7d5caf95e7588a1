package command

import (
	"context"
	"database/sql"
	"encoding/json"
	"strings"
	"testing"

	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/stockd/web/admin"
)

// TestOutboxCommands lists and retries dead outbox jobs, and checks that usage errors include a remedy.
func TestOutboxCommands(t *testing.T) {
	t.Parallel()
	dsn := ledgertest.Durable(t).DSN
	config := write(t, "stockd.toml", "postgres = \""+dsn+"\"\n")
	outbox := func(code int, args ...string) string {
		t.Helper()
		got, out, errs := stockd(t, append([]string{"outbox"}, append(args, "--config", config)...)...)
		if got != code {
			t.Fatalf("%v: exit code %d, want %d: %s%s", args, got, code, out, errs)
		}
		return out + errs
	}
	wantOutput := func(text string, wants ...string) {
		t.Helper()
		for _, want := range wants {
			if !strings.Contains(text, want) {
				t.Errorf("the output lacks %q:\n%s", want, text)
			}
		}
	}
	wantOutput(outbox(0, "list"), "nothing waits")
	insertOutboxJobs(t, dsn)
	wantOutput(outbox(0, "list"), "refund", "stripe cs_1, 10.64 EUR", "no such key", "given up", "void", "again at",
		"ord_7")
	dead := outbox(0, "list", "--dead")
	wantOutput(dead, "refund", "unsell")
	if strings.Contains(dead, "void") {
		t.Errorf("list --dead includes a pending job:\n%s", dead)
	}
	var calls []admin.Call
	if err := json.Unmarshal([]byte(outbox(0, "list", "--json")), &calls); err != nil || len(calls) != 3 ||
		calls[0].DeadAt == nil || calls[2].DeadAt != nil {
		t.Errorf("as JSON: %+v, %v", calls, err)
	}
	wantOutput(outbox(2, "retry"), "--all", "stockd outbox list --dead")
	wantOutput(outbox(2, "retry", "1", "--all"), "specify either")
	wantOutput(outbox(2, "retry", "first"), `"first" is not a call ID`)
	wantOutput(outbox(2, "retry", "0"), `"0" is not a call ID`)
	wantOutput(outbox(2, "retry", "99"), "call 99 is already done or does not exist", "stockd outbox list")
	wantOutput(outbox(0, "retry", "1"), "1 calls are due now")
	wantOutput(outbox(0, "retry", "--all"), "1 calls are due now")
	wantOutput(outbox(0, "retry", "--all"), "0 calls are due now")
	wantOutput(outbox(0, "list", "--dead"), "nothing waits")
}

// insertOutboxJobs adds four outbox jobs: two dead, one pending and one done.
func insertOutboxJobs(t *testing.T, dsn string) {
	t.Helper()
	db, err := sql.Open("postgres", dsn)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.ExecContext(context.Background(),
		`INSERT INTO ledger.outbox(dedup, topic, payload, attempts, due_at, dead_at, done_at, last_error) VALUES
		('a', 'refund', '{"provider":"stripe","ref":"cs_1","amount":1064,"currency":"EUR"}', 12, now(), now(), NULL,
		'no such key'),
		('b', 'void', '{"provider":"stripe","ref":"cs_2"}', 2, now() + interval '1 hour', NULL, NULL, 'timeout'),
		('c', 'unsell', '{"order":"7"}', 12, now(), now(), NULL, 'x'), ('d', 'void', '{}', 1, now(), NULL, now(),
		NULL)`); err != nil {
		t.Fatal(err)
	}
}
