package command

import (
	"crypto/ed25519"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/pass"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/order"
	"ticketrush/stockd/serve"
)

// TestReconcileTicketsAndRestored checks that reconcile --tickets reports each unknown or invalid code by line, and
// that the ledger reconciles after `stockd restored`.
func TestReconcileTicketsAndRestored(t *testing.T) {
	t.Parallel()
	useEmptyLedger(t)
	keys := filepath.Join(t.TempDir(), "secrets.keys")
	if code, _, errs := stockd(t, "keys", "new", "--out", keys); code != 0 {
		t.Fatal(errs)
	}
	text, err := os.ReadFile(keys)
	if err != nil {
		t.Fatal(err)
	}
	ring, err := pass.ParseKeyring(text)
	if err != nil {
		t.Fatal(err)
	}
	code := func(key ed25519.PrivateKey) string {
		return order.TicketCode{Event: uuid.New(), Ticket: uuid.New(), Seat: 1<<24 | 7, ValidFrom: time.Now(),
			ValidUntil: time.Now().Add(time.Hour)}.Sign(key)
	}
	_, another, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	good, _ := serve.TicketKeys(ring)
	codes := write(t, "codes", "\xef\xbb\xbf"+code(good[0])+"\n\nrubbish\n"+code(another)+"\n")
	if exit, _, errs := stockd(t, "reconcile", "--tickets", codes); exit != failure.Misused ||
		!strings.Contains(errs, "secrets_file") {
		t.Errorf("without the key: %d\n%s", exit, errs)
	}
	setenv(t, "STOCKD_SECRETS_FILE", keys)
	exit, out, errs := stockd(t, "reconcile", "--tickets", codes)
	for _, want := range []string{"3 BROKEN", "line 1: ticket", "neither the ticket nor its event",
		"line 3: not a valid ticket code", "line 4: not a valid ticket code", "of none of the keys"} {
		if exit != failure.Failed || !strings.Contains(out, want) {
			t.Errorf("exit code %d, the output lacks %q:\n%s%s", exit, want, out, errs)
		}
	}
	exit, out, errs = stockd(t, "restored", "--why", "a test")
	if exit != failure.Done || !strings.Contains(out, "4096 partitions have new epochs") ||
		!strings.Contains(out, "reconcile --tickets") {
		t.Errorf("%d\n%s%s", exit, out, errs)
	}
	if exit, out, errs := stockd(t, "reconcile"); exit != failure.Done {
		t.Errorf("reconcile after restored: %d\n%s%s", exit, out, errs)
	}
}
