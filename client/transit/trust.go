package transit

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"
)

// Trust is the set of certificate authorities that a client accepts.
type Trust struct {
	file  string
	roots *watched[*x509.CertPool]
}

// OpenTrust reads certificate authorities from a PEM file. An empty name selects the system's authorities.
func OpenTrust(file string, log *slog.Logger) (*Trust, error) {
	t := &Trust{file: file}
	var err error
	if file != "" {
		t.roots, err = watch(log, func() (*x509.CertPool, error) { return readRoots(x509.NewCertPool(), file) }, file)
	}
	return t, err
}

// HTTP returns a copy of http.DefaultTransport that trusts the authorities in a file and those of the system, for
// programs that call nodes and other servers.
func HTTP(caFile string) (*http.Transport, error) {
	pool, err := x509.SystemCertPool()
	if err != nil {
		pool = x509.NewCertPool()
	}
	if pool, err = readRoots(pool, caFile); err != nil {
		return nil, err
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig = &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}
	return transport, nil
}

func readRoots(pool *x509.CertPool, file string) (*x509.CertPool, error) {
	all, err := readPEM(file)
	if err != nil {
		return nil, err
	}
	if len(all.keys) > 0 {
		return nil, fmt.Errorf("%s has a private key, which only its owner may have; "+
			"name the authority's certificate, the .crt file that `stockd keys authority` has written", file)
	}
	good := 0
	for _, c := range all.certificates {
		if err = checkValidity(c, file); err == nil {
			pool.AddCert(c)
			good++
		}
	}
	if good == 0 {
		return nil, fmt.Errorf("%w; make a new authority, and certificates by it, with `stockd keys authority`", err)
	}
	return pool, nil
}

func (t *Trust) pool() *x509.CertPool {
	if t.roots == nil {
		return nil // selects the system's authorities
	}
	return t.roots.get()
}

// Dialer connects to nodes, using TLS for those that support it. It is safe for concurrent use.
type Dialer struct {
	// Within is the timeout for connecting, without the handshake.
	Within time.Duration
	// Trust holds the accepted authorities. Nil disables TLS.
	Trust *Trust
	// Speaks reports whether the node at addr supports TLS. Nil means that all nodes do.
	Speaks func(addr string) bool
	// Log receives each distinct handshake error once.
	Log *slog.Logger

	logged sync.Map // address → last logged error
}

// handshakeTimeout is longer than a dial timeout, because a handshake needs CPU time on a busy node.
const handshakeTimeout = 5 * time.Second

// DialContext dials a node, for use as http.Transport.DialContext. Request URLs must use the http scheme, because the
// dialer adds TLS below the HTTP layer. HTTP/2 is not used.
func (d *Dialer) DialContext(ctx context.Context, network, addr string) (net.Conn, error) {
	raw, err := (&net.Dialer{Timeout: d.Within, KeepAlive: 15 * time.Second}).DialContext(ctx, network, addr)
	if err != nil || d.Trust == nil || d.Speaks != nil && !d.Speaks(addr) {
		return raw, err
	}
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, errors.Join(err, raw.Close())
	}
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	conn := tls.Client(raw, &tls.Config{RootCAs: d.Trust.pool(), ServerName: host, MinVersion: tls.VersionTLS12})
	if err := conn.HandshakeContext(ctx); err != nil {
		raw.Close()
		err = d.Trust.explain(err, host)
		if told, _ := d.logged.Swap(addr, err.Error()); told != err.Error() && d.Log != nil && ctx.Err() == nil {
			d.Log.Warn("no encrypted connection to a node", "addr", addr, "error", err)
		}
		return nil, &net.OpError{Op: "dial", Net: network, Addr: raw.RemoteAddr(), Err: err}
	}
	d.logged.Delete(addr)
	return conn, nil
}

// explain adds advice on how to fix a TLS handshake error.
func (t *Trust) explain(err error, host string) error {
	var unknown x509.UnknownAuthorityError
	var name x509.HostnameError
	var invalid x509.CertificateInvalidError
	var record tls.RecordHeaderError
	switch {
	case errors.As(err, &unknown):
		whom := "this system does not know; name the authority's certificate (tls_ca_file; `ca` in a Caddyfile)"
		if t.file != "" {
			whom = "is not in " + t.file + "; give all machines the same file"
		}
		return fmt.Errorf("the certificate is signed by an authority that %s: %w", whom, err)
	case errors.As(err, &name):
		return fmt.Errorf("the certificate is for %s, but not for %s; make one with both: stockd keys certificate: %w",
			strings.Join(namesOf(name.Certificate), ", "), host, err)
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return fmt.Errorf("the certificate is valid from %s to %s; renew it, or set this machine's clock: %w",
			formatTime(invalid.Cert.NotBefore), formatTime(invalid.Cert.NotAfter), err)
	case errors.As(err, &record):
		return fmt.Errorf("the other side does not speak TLS; give the node a certificate (tls_cert_file): %w", err)
	}
	return err
}
