package command

import (
	"bytes"
	"context"
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"ticketrush/pass"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/serve"
)

// TestEraseCommand checks that erase reports each target separately: erased, unknown, still in use or already erased.
func TestEraseCommand(t *testing.T) {
	t.Parallel()
	dsn := useEmptyLedger(t)
	keys := filepath.Join(t.TempDir(), "secrets.keys")
	expectOutput(t, failure.Done, []string{"keys", "new", "--out", keys})
	setenv(t, "STOCKD_SECRETS_FILE", keys)
	text, err := os.ReadFile(keys)
	if err != nil {
		t.Fatal(err)
	}
	ring, err := pass.ParseKeyring(text)
	if err != nil {
		t.Fatal(err)
	}
	const past, future, unknown = "tkt_01890a5d-ac96-7774-bcce-b302099a8001", "tkt_01890a5d-ac96-7774-bcce-b302099a8002",
		"tkt_01890a5d-ac96-7774-bcce-b302099a8003"
	// The account's ID starts with the same prefix as a pseudonym.
	const composed, decomposed = "Jos\u00e9", "Jose\u0301"
	insertTickets(t, dsn, serve.BuyersKeys(ring)[0].Owner("a_812"),
		serve.BuyersKeys(ring)[0].Buyer("", composed), past, future)
	// Buyers and accounts must still be found after a key rotation.
	fresh, err := pass.NewKeysFile()
	if err != nil {
		t.Fatal(err)
	}
	text = append(bytes.Replace(text, []byte("current 1"), []byte("previous 2"), 1), fresh...)
	if err := os.WriteFile(keys, text, 0o600); err != nil {
		t.Fatal(err)
	}

	expectOutput(t, failure.Misused, []string{"erase", "--ticket", unknown},
		"--ticket "+unknown+": the ledger has no such ticket")
	expectOutput(t, failure.Misused, []string{"erase", "--order", "ord_01890a5d-ac96-8774-bcce-b302099a8057"},
		"--order ord_01890a5d-ac96-8774-bcce-b302099a8057: the ledger has no such order")
	expectOutput(t, failure.Failed, []string{"erase", "--ticket", future},
		future+": the ticket is still needed: its event begins ", "--force")
	expectOutput(t, failure.Done, []string{"erase", "--ticket", past}, past+": erased 1 of ticket_holders, 1 of tickets\n")
	expectOutput(t, failure.Done, []string{"erase", "--ticket", strings.TrimPrefix(past, "tkt_")},
		past+": erased there was nothing left\n")
	expectOutput(t, failure.Misused, []string{"erase", "--account", "u_813"},
		"--account: the ledger has no ticket that was given to this account")
	expectOutput(t, failure.Misused, []string{"erase", "--buyer", "ada@example.org"},
		"--buyer: the ledger has no order of this buyer")
	expectOutput(t, failure.Done, []string{"erase", "--account", "a_812", "--force"},
		future+": erased 1 of ticket_holders, 1 of tickets\n")
	expectOutput(t, failure.Done, []string{"erase", "--buyer", decomposed, "--force"},
		"ord_"+strings.TrimPrefix(future, "tkt_")+": erased ")
}

// insertTickets inserts tickets that were transferred to an account. The first is for a past event, the others for a
// future one.
func insertTickets(t *testing.T, dsn, owner, buyer string, tickets ...string) {
	t.Helper()
	pool, err := sql.Open("postgres", dsn)
	if err != nil {
		t.Fatal(err)
	}
	defer pool.Close()
	db, err := pool.Conn(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	exec := func(sql string, args ...any) {
		t.Helper()
		if _, err := db.ExecContext(context.Background(), sql, args...); err != nil {
			t.Fatal(err)
		}
	}
	exec("SET session_replication_role = replica") // skip constraints: these rows have no matching sale
	for i, ticket := range tickets {
		id := strings.TrimPrefix(ticket, "tkt_")
		exec(`INSERT INTO ledger.events(id, uid, slug, name, chart, state, starts_at, currency, hold_ttl_s,
			max_hold_ttl_s, limit_tid, limit_account, limit_document) OVERRIDING SYSTEM VALUE
			VALUES ($1, gen_random_uuid(), $3, 'Gala', 1, 'on_sale', $2, 'EUR', 600, 1200, 0, 0, 0)`, i+1,
			time.Now().Add(time.Duration(2*i-1)*24*time.Hour), fmt.Sprint("gala-", i+1))
		exec("INSERT INTO ledger.orders(id, event, hold, state, ver, buyer_ref, total, currency, hold_until) VALUES ($1, "+
			"$2, $1, 4, 4, $3, 1, 'EUR', now())", id, i+1, buyer)
		exec("INSERT INTO ledger.tickets(id, order_id, event, seat, sold_ver, type, code, transferred, owner_ref) VALUES "+
			"($1, $1, $2, 1, 1, 0, 'code', true, $3)", id, i+1, owner)
		exec("INSERT INTO ledger.ticket_holders(ticket, name, salt, set_at) VALUES ($1, 'Grace', $2, now())", id,
			make([]byte, 16))
	}
}
