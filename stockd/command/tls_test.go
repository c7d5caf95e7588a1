package command

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"ticketrush/client/transit"
)

// createCertificates creates a CA and a node certificate in the node's directory, using the keys commands.
func (n *testNode) createCertificates() {
	n.t.Helper()
	for _, args := range [][]string{
		{"keys", "authority", "--out", n.file("ca.key")},
		{"keys", "certificate", n.file("ca.key"), "127.0.0.1", "--out", n.file("node.pem")},
	} {
		if code, out, errs := stockd(n.t, args...); code != 0 || !strings.Contains(out, "until 20") {
			n.t.Fatal(code, out, errs)
		}
	}
}

// addSettings adds lines to the node's configuration.
func (n *testNode) addSettings(lines string) {
	n.t.Helper()
	text, err := os.ReadFile(n.config)
	if err == nil {
		err = os.WriteFile(n.config, append(text, lines...), 0o600)
	}
	if err != nil {
		n.t.Fatal(err)
	}
}

// TestNodeWithTLSRequired checks that commands and sandbox webhooks work over TLS, and that a running node reloads a
// renewed certificate.
func TestNodeWithTLSRequired(t *testing.T) {
	t.Parallel()
	n := newTestNode(t)
	n.createCertificates()
	n.addSettings("sandbox = true\ntls_required = true\n" +
		"tls_cert_file = \"" + n.file("node.pem") + "\"\ntls_ca_file = \"" + n.file("ca.crt") + "\"\n")
	n.start()
	defer n.shutdown()
	setenv(t, "STOCKD_TLS_CA_FILE", n.file("ca.crt"))
	status := func(scheme string) (code int, out, errs string) {
		return stockd(t, "status", "--url", scheme+"://"+n.addr[0], "--api-key-file", n.file("api"))
	}
	if code, out, errs := status("https"); code != 0 || !strings.Contains(out, "n1") {
		t.Errorf("exit code %d: %s %s", code, out, errs)
	}
	if code, _, errs := status("http"); code == 0 || !strings.Contains(errs, "encrypted") {
		t.Errorf("plain: exit code %d: %s", code, errs)
	}
	transport, err := transit.HTTP(n.file("ca.crt"))
	if err != nil {
		t.Fatal(err)
	}
	defer transport.CloseIdleConnections()
	n.ca = n.file("ca.crt")
	n.putOnSale("1000")
	held := n.mustCall("POST", "/v1/events/fest/holds",
		`{"buyer":{"documents":["X-1234"]},"items":[{"seat":"N-1-1","type":"adult"}]}`)
	order := n.mustCall("POST", "/v1/holds/"+held["id"].(string)+"/order", `{}`)
	path := "/v1/orders/" + order["id"].(string)
	page := n.mustCall("POST", path+"/payments", `{"provider":"sandbox","return_url":"/"}`)["pay_url"].(string)
	n.mustCall("POST", page[strings.Index(page, "/sandbox/"):], `{"action":"success"}`)
	paid := func() bool {
		state := n.mustCall("GET", path, "")["state"]
		return state == "paid" || state == "issued"
	}
	for late := time.After(time.Minute); !paid(); {
		select {
		case <-late:
			t.Fatal("timed out waiting for the sandbox's webhook")
		case <-time.After(50 * time.Millisecond):
		}
	}

	serial := func() string {
		conn, err := tls.Dial("tcp", n.addr[1], transport.TLSClientConfig)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		return conn.ConnectionState().PeerCertificates[0].SerialNumber.String()
	}
	before := serial()
	if code, _, errs := stockd(t, "keys", "certificate", n.file("ca.key"), "--out", n.file("node.pem"),
		"--force"); code != 0 {
		t.Fatal(errs)
	}
	for late := time.After(time.Minute); serial() == before; {
		select {
		case <-late:
			t.Fatal("timed out waiting for the node to load the renewed certificate")
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// TestServeRejectsInvalidTLSSettings checks that both --check and startup report certificate errors with a remedy.
func TestServeRejectsInvalidTLSSettings(t *testing.T) {
	t.Parallel()
	n := &testNode{t: t, dir: t.TempDir()}
	n.createCertificates()
	elsewhere := n.file("elsewhere.pem")
	if code, _, errs := stockd(t, "keys", "certificate", n.file("ca.key"), "10.0.0.12", "--out", elsewhere); code != 0 {
		t.Fatal(errs)
	}
	line := func(setting, file string) string { return setting + " = \"" + filepath.ToSlash(file) + "\"\n" }
	cert, ca := line("tls_cert_file", n.file("node.pem")), line("tls_ca_file", n.file("ca.crt"))
	for name, c := range map[string]struct {
		lines string
		code  int
		want  []string
	}{
		"no such file": {ca + line("tls_cert_file", "/nowhere/n1.pem"), 3, []string{"tls_cert_file", "/nowhere/n1.pem"}},
		"for another address": {ca + line("tls_cert_file", elsewhere), 2,
			[]string{"for 10.0.0.12, but not for 127.0.0.1", "stockd keys certificate"}},
		"unknown authority":        {cert, 2, []string{"tls_ca_file"}},
		"the authority's key":      {cert + line("tls_ca_file", n.file("ca.key")), 2, []string{"tls_ca_file", ".crt"}},
		"key without certificate":  {line("tls_key_file", n.file("node.pem")), 2, []string{"tls_key_file", "tls_cert_file"}},
		"required, no certificate": {"tls_required = true\n", 2, []string{"tls_required", "stockd keys certificate"}},
		"not PEM":                  {ca + line("tls_cert_file", write(t, "x", "current 1 AAAA\n")), 2, []string{"want PEM"}},
		"valid":                    {cert + ca + "tls_required = true\n", 3, []string{"postgres"}},
	} {
		config := nodeConfig(t, c.lines)
		for _, args := range [][]string{{"serve", "--check", "--config", config}, {"serve", "--config", config}} {
			if c.code == 3 && len(args) == 3 && name == "valid" {
				continue // it would wait for Postgres
			}
			code, _, errs := stockd(t, args...)
			if code != c.code {
				t.Errorf("%s: exit code %d, want %d\n%s", name, code, c.code, errs)
			}
			for _, want := range c.want {
				if !strings.Contains(strings.ToLower(errs), strings.ToLower(want)) {
					t.Errorf("%s: the output lacks %q:\n%s", name, want, errs)
				}
			}
		}
	}
}

// TestServeWarnsOnceAboutPlainHTTP checks that the warning appears once, and only for non-loopback addresses.
func TestServeWarnsOnceAboutPlainHTTP(t *testing.T) {
	t.Parallel()
	const warning = "reach this node without TLS"
	config := nodeConfig(t, "")
	if _, _, errs := stockd(t, "serve", "--check", "--config", config); strings.Contains(errs, warning) {
		t.Errorf("on loopback: %s", errs)
	}
	text, err := os.ReadFile(config)
	if err != nil {
		t.Fatal(err)
	}
	keys := write(t, "internal.key", "0123456789abcdef")
	beyond := strings.ReplaceAll(string(text), `addr = "127.0.0.1:171`, `addr = "192.0.2.1:171`)
	config = write(t, "stockd.toml", "internal_key_file = \""+keys+"\"\n"+beyond)
	if _, _, errs := stockd(t, "serve", "--check", "--config", config); strings.Count(errs, warning) != 1 {
		t.Errorf("on a non-loopback address: %s", errs)
	}
}
