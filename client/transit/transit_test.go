package transit

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// newCertDir returns a directory with a certificate authority and a certificate that it has signed for names.
func newCertDir(t *testing.T, names ...string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	secret, public, _, err := NewAuthority(time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, dir, "ca.key", secret)
	writeFile(t, dir, "ca.crt", public)
	renew(t, dir, time.Hour, names...)
	return dir
}

func writeFile(t *testing.T, dir, name string, text []byte) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func renew(t *testing.T, dir string, validity time.Duration, names ...string) {
	t.Helper()
	text, _, err := Issue(filepath.Join(dir, "ca.key"), names, validity)
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, dir, "node.pem", text)
}

var discardLog = slog.New(slog.DiscardHandler)

// serve starts a server whose responses describe the connection.
func serve(t *testing.T, dir string, only bool) (addr string, connections *atomic.Int64) {
	t.Helper()
	certificate, err := OpenCertificate(filepath.Join(dir, "node.pem"), "", discardLog)
	if err != nil {
		t.Fatal(err)
	}
	inner, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	connections = new(atomic.Int64)
	server := &http.Server{
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			fmt.Fprintf(w, "%s, TLS %v, %d bytes", r.Proto, r.TLS != nil, len(body))
		}),
		ConnState: func(_ net.Conn, s http.ConnState) {
			if s == http.StateNew {
				connections.Add(1)
			}
		},
	}
	Mark(server, only)
	go func() { _ = server.Serve(certificate.Listen(inner)) }()
	t.Cleanup(func() { server.Close() })
	return inner.Addr().String(), connections
}

// newTLSClient returns a client that trusts the authority in the file ca.
func newTLSClient(t *testing.T, ca string) *http.Client {
	t.Helper()
	trust, err := OpenTrust(ca, discardLog)
	if err != nil {
		t.Fatal(err)
	}
	transport := &http.Transport{DialContext: (&Dialer{Within: time.Minute, Trust: trust}).DialContext}
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport}
}

func post(t *testing.T, c *http.Client, url string, size int) (status int, text string) {
	t.Helper()
	resp, err := c.Post(url, "text/plain", strings.NewReader(strings.Repeat("x", size)))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(body)
}

// One port serves TLS and plain HTTP/1.1, and many requests share one handshake.
func TestPortAcceptsTLSAndPlainHTTP(t *testing.T) {
	t.Parallel()
	dir := newCertDir(t, "127.0.0.1")
	addr, connections := serve(t, dir, false)
	secure, plain := newTLSClient(t, filepath.Join(dir, "ca.crt")), &http.Client{Transport: &http.Transport{}}
	defer plain.CloseIdleConnections()
	for i := range 20 {
		size := i * 10_000
		if _, text := post(t, secure, "http://"+addr, size); text != fmt.Sprintf("HTTP/1.1, TLS true, %d bytes", size) {
			t.Fatal(text)
		}
		if _, text := post(t, plain, "http://"+addr, size); text != fmt.Sprintf("HTTP/1.1, TLS false, %d bytes", size) {
			t.Fatal(text)
		}
	}
	if n := connections.Load(); n != 2 {
		t.Errorf("got %d connections, want 2", n)
	}
	only, _ := serve(t, dir, true)
	if status, text := post(t, plain, "http://"+only, 100_000); status != http.StatusMisdirectedRequest ||
		!strings.Contains(text, "https://") {
		t.Errorf("plain where TLS is required: %d %s", status, text)
	}
	if status, _ := post(t, secure, "http://"+only, 1); status != http.StatusOK {
		t.Error(status)
	}
}

// The response is streamed, and the handler detects a disconnected client.
func TestAStreamOverTLS(t *testing.T) {
	t.Parallel()
	dir := newCertDir(t, "127.0.0.1")
	certificate, err := OpenCertificate(filepath.Join(dir, "node.pem"), "", discardLog)
	if err != nil {
		t.Fatal(err)
	}
	inner, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	disconnected := make(chan struct{})
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, "first")
		w.(http.Flusher).Flush()
		<-r.Context().Done()
		close(disconnected)
	})}
	Mark(server, true)
	go func() { _ = server.Serve(certificate.Listen(inner)) }()
	defer server.Close()
	resp, err := newTLSClient(t, filepath.Join(dir, "ca.crt")).Get("http://" + inner.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	first := make([]byte, 5)
	if _, err := io.ReadFull(resp.Body, first); err != nil || string(first) != "first" {
		t.Errorf("%q %v", first, err)
	}
	resp.Body.Close()
	<-disconnected
}

// A new certificate takes effect without a restart, and an unusable file is ignored.
func TestRenewedCertificateIsReloaded(t *testing.T) {
	t.Parallel()
	dir := newCertDir(t, "127.0.0.1")
	addr, _ := serve(t, dir, false)
	serial := func() string {
		//nolint:gosec // it looks at the certificate
		conn, err := tls.Dial("tcp", addr, &tls.Config{InsecureSkipVerify: true})
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		return conn.ConnectionState().PeerCertificates[0].SerialNumber.String()
	}
	await := func(what string, ok func() bool) {
		t.Helper()
		for late := time.After(time.Minute); !ok(); {
			select {
			case <-late:
				t.Fatal(what)
			case <-time.After(20 * time.Millisecond):
			}
		}
	}
	first := serial()
	renew(t, dir, time.Hour, "127.0.0.1")
	await("the renewed certificate was not loaded", func() bool { return serial() != first })

	var log bytes.Buffer
	path := filepath.Join(dir, "node.pem")
	certificate, err := OpenCertificate(path, "", slog.New(slog.NewTextHandler(&log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, dir, "node.pem", []byte("half a fi"))
	await("the invalid file was not logged", func() bool {
		return certificate.Ends().After(time.Now()) && log.Len() > 0
	})
	if !strings.Contains(log.String(), "the old ones stay in use") || strings.Count(log.String(), "\n") != 1 {
		t.Error(log.String())
	}
}

// Each failed handshake is a dial error that names the remedy, and nothing is sent in plain text.
func TestFailedHandshakeIsDialError(t *testing.T) {
	t.Parallel()
	dir, other := newCertDir(t, "127.0.0.1", "n1.example.org"), newCertDir(t, "10.0.0.1")
	good, _ := serve(t, dir, false)
	misnamed, _ := serve(t, other, false)
	received := make(chan []byte, 1)
	plain, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Close()
	go func() {
		conn, err := plain.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		first := make([]byte, 1)
		_, _ = io.ReadFull(conn, first)
		received <- first
		fmt.Fprint(conn, "HTTP/1.1 400 Bad Request\r\n\r\n")
	}()
	for _, c := range []struct{ ca, addr, want string }{
		{other, good, "is not in " + filepath.Join(other, "ca.crt")},
		{"", good, "name the authority's certificate"},
		{other, misnamed, "the certificate is for 10.0.0.1, but not for 127.0.0.1"},
		{dir, plain.Addr().String(), "does not speak TLS"},
	} {
		file := c.ca
		if file != "" {
			file = filepath.Join(c.ca, "ca.crt")
		}
		trust, err := OpenTrust(file, discardLog)
		if err != nil {
			t.Fatal(err)
		}
		var log bytes.Buffer
		d := &Dialer{Within: time.Minute, Trust: trust, Log: slog.New(slog.NewTextHandler(&log, nil))}
		conn, err := d.DialContext(context.Background(), "tcp", c.addr)
		var op *net.OpError
		if err == nil {
			conn.Close()
			t.Errorf("%s: connected", c.want)
		} else if !errors.As(err, &op) || op.Op != "dial" || !strings.Contains(err.Error(), c.want) ||
			log.Len() == 0 {
			t.Errorf("%v\nwant: %s", err, c.want)
		}
	}
	if first := <-received; first[0] != handshakeByte {
		t.Errorf("the plain HTTP server received %q, want a TLS handshake", first)
	}
}

// Certificates are accepted as editors and tools save them, and unusable files give an error that names the cause.
func TestCertificateFileVariants(t *testing.T) {
	t.Parallel()
	dir, other := newCertDir(t, "127.0.0.1"), newCertDir(t, "127.0.0.1")
	text, err := os.ReadFile(filepath.Join(dir, "node.pem"))
	if err != nil {
		t.Fatal(err)
	}
	block, key := pem.Decode(text)
	certificate := pem.EncodeToMemory(block)
	foreign, err := os.ReadFile(filepath.Join(other, "node.pem"))
	if err != nil {
		t.Fatal(err)
	}
	authority, err := os.ReadFile(filepath.Join(dir, "ca.crt"))
	if err != nil {
		t.Fatal(err)
	}
	expired, _, err := Issue(filepath.Join(dir, "ca.key"), []string{"127.0.0.1"}, -time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	_, foreignKey := pem.Decode(foreign)
	join := func(parts ...[]byte) []byte { return bytes.Join(parts, nil) }
	windows := []byte("\xef\xbb\xbf" + strings.ReplaceAll(string(text), "\n", "\r\n"))
	wide := []byte("\xff\xfe" + strings.Join(strings.Split(string(text), ""), "\x00") + "\x00")
	for name, c := range map[string]struct {
		cert, key []byte
		want      string
	}{
		"one file":                {text, nil, ""},
		"CRLF and a BOM":          {windows, nil, ""},
		"UTF-16":                  {wide, nil, ""},
		"indented":                {[]byte("  " + strings.ReplaceAll(string(text), "\n", "\n  ")), nil, ""},
		"two files":               {certificate, key, ""},
		"two files, swapped":      {key, certificate, ""},
		"the authority first":     {join(authority, certificate), key, ""},
		"mismatched key":          {certificate, foreignKey, "do not belong together"},
		"no key":                  {certificate, nil, "tls_key_file"},
		"no certificate":          {key, nil, "no certificate"},
		"expired":                 {expired, nil, "the certificate expired on 2"},
		"not PEM":                 {[]byte("current 1 AAAA\n"), nil, "want PEM"},
		"binary":                  {block.Bytes, nil, "DER"},
		"a key with a passphrase": {certificate, pem.EncodeToMemory(&pem.Block{Type: "ENCRYPTED PRIVATE KEY"}), "passphrase"},
	} {
		own := t.TempDir()
		certFile, keyFile := writeFile(t, own, "cert.pem", c.cert), ""
		if c.key != nil {
			keyFile = writeFile(t, own, "key.pem", c.key)
		}
		opened, err := OpenCertificate(certFile, keyFile, discardLog)
		if c.want != "" {
			if err == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), own) {
				t.Errorf("%s: %v", name, err)
			}
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		trust, err := OpenTrust(filepath.Join(dir, "ca.crt"), discardLog)
		if err != nil {
			t.Fatal(err)
		}
		if err := opened.Check(trust, "127.0.0.1:7301"); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if err := opened.Check(trust, "127.0.0.1:7301", "10.0.0.2:7301"); err == nil ||
			!strings.Contains(err.Error(), "not for 10.0.0.2") {
			t.Errorf("%s: at another address: %v", name, err)
		}
	}
	if _, err := OpenTrust(filepath.Join(dir, "ca.key"), discardLog); err == nil ||
		!strings.Contains(err.Error(), ".crt") {
		t.Errorf("OpenTrust with the authority's private key: %v", err)
	}
}

func TestNamesOfCertificates(t *testing.T) {
	t.Parallel()
	dir := newCertDir(t, "https://n1.example.org:7301", "[::1]:7301", "::1", "10.0.0.11")
	names, err := Names(filepath.Join(dir, "node.pem"))
	if got := strings.Join(names, " "); err != nil || got != "n1.example.org ::1 ::1 10.0.0.11" {
		t.Errorf("%s %v", got, err)
	}
	for _, bad := range []string{"", "0.0.0.0", "ftp://10.0.0.11", "a b", "10.0.0.11/24", "ünter.example"} {
		_, _, err := Issue(filepath.Join(dir, "ca.key"), []string{bad}, time.Hour)
		if err == nil || !strings.Contains(err.Error(), fmt.Sprintf("%q", bad)) {
			t.Errorf("%q: %v", bad, err)
		}
	}
}
