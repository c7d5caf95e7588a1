package command

import (
	"database/sql"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"ticketrush/stockd/demo/mailbox"
)

// expectExit runs a command and checks its exit code and that its output contains words.
func expectExit(t *testing.T, code int, words string, args ...string) {
	t.Helper()
	if got, out, errs := stockd(t, args...); got != code || !strings.Contains(out+errs, words) {
		t.Errorf("%v: exit code %d, want %d and %q: %s%s", args, got, code, words, out, errs)
	}
}

func TestMailSettings(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	var box mailbox.Box
	go func() { _ = box.Server().Serve(l) }()
	settings := fmt.Sprintf("mail_server = %q\nmail_from = 'Aréna <a@example.org>'\nmail_reply_to = 'help@example.org'\n"+
		"mail_shop_url = 'https://shop.example/'\n", l.Addr())
	send := []string{"mail", "test", "me@example.org", "--language", "fr", "--config", write(t, "s.toml", settings)}
	expectExit(t, 1, "does not support STARTTLS", send...)
	for _, c := range [][3]string{
		{"SERVER", "", "mail_server"}, {"SERVER", "smtp://" + l.Addr().String(), "only host and port"},
		{"TLS", "ssl", "implicit"}, {"FROM", "Arena", "mail_from"}, {"REPLY_TO", "a@b, c@d", "mail_reply_to"},
		{"SHOP_URL", "shop.example", "mail_shop_url"}, {"SHOP_URL", "https://shop.example/buy", "without a path"},
		{"USER", "me", "needs a password"}, {"PASSWORD", "x", "no user"}, {"PER_SECOND", "NaN", "not within"},
		{"TEMPLATES", filepath.Dir(write(t, "mail.html", "{{")), "mail.html"},
		{"CA_FILE", write(t, "ca.crt", "no certificate"), "mail_ca_file"},
	} {
		t.Run(c[0], func(t *testing.T) {
			setenv(t, "STOCKD_MAIL_"+c[0], c[1])
			expectExit(t, 2, c[2], send...)
			expectExit(t, 2, c[2], "serve", "--check", "--config", nodeConfig(t, settings))
		})
	}
	setenv(t, "STOCKD_MAIL_TLS", " None")
	expectExit(t, 0, "has accepted", send...)
	if m := box.Mails(""); len(m) != 1 || m[0].Header.Get("Reply-To") != "<help@example.org>" ||
		!strings.Contains(m[0].Text, "https://shop.example/o/?lang=fr#") {
		t.Errorf("got %d mails, want 1 with the configured Reply-To and shop URL", len(m))
	}
}

func TestMailTemplatesAndPreview(t *testing.T) {
	t.Parallel()
	dir, out := filepath.Join(t.TempDir(), "my mails"), t.TempDir()
	expectExit(t, 3, "stockd mail templates", "mail", "preview", dir, "--out", out)
	expectExit(t, 0, "mail_templates", "mail", "templates", dir)
	if err := os.WriteFile(filepath.Join(dir, "pl.json"), []byte(`{"footer": "Cześć"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	expectExit(t, 2, "is not empty", "mail", "templates", dir)
	expectExit(t, 0, "tickets.en.html", "mail", "preview", dir, "--out", out)
	if page, err := os.ReadFile(filepath.Join(out, "cancelled.pl.html")); !strings.Contains(string(page), "Cześć") {
		t.Errorf("%v: %s", err, page)
	}
}

func TestMailStatusAndRetry(t *testing.T) {
	t.Parallel()
	db, err := sql.Open("postgres", useEmptyLedger(t))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.ExecContext(t.Context(), `INSERT INTO ledger.mails(order_id, state, reason)
		VALUES (gen_random_uuid(), 'failed', '550 5.1.1'), (gen_random_uuid(), 'sent', '')`); err != nil {
		t.Fatal(err)
	}
	expectExit(t, 0, "550 5.1.1", "mail", "status")
	expectExit(t, 0, "again: 1", "mail", "retry")
	expectExit(t, 0, "queued", "mail", "status")
}
