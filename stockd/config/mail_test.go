package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"ticketrush/stockd/mail"
)

func TestMailPasswordNeedsTLS(t *testing.T) {
	t.Parallel()
	m := Mail{MailServer: "smtp.invalid:465", MailFrom: "a@example.org", MailShopURL: "https://example.org",
		MailUser: "shop", MailPasswordFile: filepath.Join(t.TempDir(), "password")}
	if err := os.WriteFile(m.MailPasswordFile, []byte("\ufeffopen sésame\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if s, err := m.MailSender(nil); err != nil || s.Server.TLS != mail.ImplicitTLS || s.Server.Password != "open sésame" {
		t.Errorf("%+v, %v", s, err)
	}
	m.MailTLS = "none"
	if _, err := m.MailSender(nil); err == nil || !strings.Contains(err.Error(), "unencrypted") {
		t.Error(err)
	}
}

func TestMailConnectionSettings(t *testing.T) {
	t.Parallel()
	m := Mail{MailServer: "smtp.invalid:587", MailFrom: "a@example.org", MailShopURL: "https://example.org",
		MailConnections: 1, MailEHLOName: "node1.example.org"}
	if s, err := m.MailSender(nil); err != nil || s.Server.Connections != 1 || s.Server.EHLOName != m.MailEHLOName {
		t.Errorf("%+v, %v", s, err)
	}
	m.MailConnections, m.MailEHLOName = -1, "node 1"
	if _, err := m.MailSender(nil); err == nil || !strings.Contains(err.Error(), "mail_connections") ||
		!strings.Contains(err.Error(), "mail_ehlo_name") {
		t.Errorf("invalid settings: %v", err)
	}
}
