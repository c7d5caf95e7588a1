package doctor_test

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"ticketrush/client"
	"ticketrush/pass"
	"ticketrush/stockd/internal/checkup"
	"ticketrush/stockd/internal/doctor"
	"ticketrush/test/freeport"
)

func TestHealthyDeploymentHasNoFindings(t *testing.T) {
	t.Parallel()
	d := newDeployment(t).withLedger()
	d.keys("authority", "--out", "ca.key")
	d.keys("certificate", "ca.key", "127.0.0.1", "--out", "node.pem")
	d.keys("rotate", "room", "--out", "rotated") // a rotation in progress is healthy
	d.write("stockd.toml", d.read("stockd.toml")+"tls_cert_file = \"node.pem\"\ntls_ca_file = \"ca.crt\"\n")
	d.node()
	d.node("STOCKD_ROOM_KEYS_FILE=rotated")
	d.node()
	for _, n := range d.nodes {
		n.awaitLog("members=3")
	}
	clustered := edgeConfig{global: d.clustered("room")}
	args := []string{"--strict", "--edge", d.edge(clustered).addrs[1], "--edge", "unix/" + d.edge(clustered).addrs[1],
		"SSL_CERT_FILE=ca.crt", "--site", "https://" + d.addrs[0],
		"STOCKD_POSTGRES=" + d.dsn(d.server.Addr()) + " default_transaction_read_only=on"} // any write would fail
	if r := d.report(args...); r.ExitCode != 0 || len(r.Findings) > 0 || len(r.Checked) != 7 {
		t.Errorf("want no finding about the ledger, three nodes, two edges and a site: %+v", r)
	}

	// Without the ledger, gossip still leads to all nodes.
	r := d.report(append(args, "STOCKD_POSTGRES="+d.dsn(freeport.Addr()))...)
	if r.ExitCode != 3 || len(r.Checked) != 6 || len(r.Findings) != 1 || r.Findings[0].Subjects[0] != "ledger" {
		t.Errorf("want the ledger as the only finding: %+v", r)
	}

	d.nodes[2].kill()
	r = d.report(args...)
	if !slices.ContainsFunc(r.Findings, func(f doctor.Finding) bool {
		return f.Level == "unreachable" && strings.HasPrefix(f.Subjects[0], "node n3")
	}) || len(r.Checked) != 6 {
		t.Errorf("want n3 as unreachable, and all others checked: %+v", r)
	}

	internal := &process{d: d, addrs: d.addrs[1:]}
	key := strings.TrimSpace(d.read("internal"))
	for key, status := range map[string]string{key: "200 ", pass.EdgeKey(key): "403 ", "": "401 "} {
		d.expect(internal.request(http.MethodGet, checkup.Path, client.KeyHeader, key), status)
	}
}

func TestMisbehavingServersDoNotStopTheCheck(t *testing.T) {
	t.Parallel()
	d := newDeployment(t)
	silent := listen(t, func(net.Conn) { <-t.Context().Done() })
	d.expect(d.doctor("--timeout", "100ms", "--edge", silent, "--site", "https://"+silent),
		"no response within 100ms", "unreachable (site)", "exit code 3")

	var contacted atomic.Bool
	other := listen(t, func(net.Conn) { contacted.Store(true) })
	redirect := httptest.NewServer(http.RedirectHandler("http://"+other, http.StatusFound))
	defer redirect.Close()
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "<html>")
	}))
	defer site.Close()
	d.expect(d.doctor("--edge", redirect.URL, "--edge", site.URL, "--edge", d.file("missing.sock")),
		"status 302", "not the expected JSON", "no such file", "unreachable: 3", "exit code 3")
	if contacted.Load() {
		t.Error("a redirect was followed")
	}
}

func TestInvalidInputIsRejected(t *testing.T) {
	t.Parallel()
	d := newDeployment(t)
	for want, args := range map[string][]string{
		"on a node with":       {},
		"--timeout 0s":         {"--timeout", "0s", "--edge", d.file("x")},
		"--edge-connections 0": {"--edge-connections", "0", "--edge", d.file("x")},
		"--edge: want":         {"--edge", "http://admin:" + password + "@" + freeport.Addr()},
		"contains credentials": {"--site", "http://admin:" + password + "@" + freeport.Addr()},
		"does not start with":  {"--site", "localhost"},
		"has no host":          {"--site", "https:///"},
		"is malformed":         {"--site", "http://%"},
		"missing.toml":         {"--config", "missing.toml"},
	} {
		d.expect(d.doctor(args...), want, "exit code 2")
	}
	// The doctor method fails if the output has the password.
	d.withLedger()
	for _, args := range [][]string{
		{"STOCKD_POSTGRES=password=two " + password + " sslmode=disable"},
		{"STOCKD_POSTGRES=postgres://user:" + password + "%zz@" + d.server.Addr() + "/x?sslmode=disable"},
	} {
		d.expect(d.doctor(args...), "connection string is not valid", "exit code 2")
	}
	d.expect(d.doctor("STOCKD_SECRETS_FILE=user=x password="+password), "secrets_file", "exit code 2")
}
