package transit

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"sync/atomic"
	"time"
)

// Certificate is a node's TLS certificate, which is reloaded when its files change.
type Certificate struct {
	pair   *watched[*tls.Certificate]
	config *tls.Config
}

// OpenCertificate reads a certificate and its private key from PEM files. keyFile may be empty if certFile has both.
func OpenCertificate(certFile, keyFile string, log *slog.Logger) (*Certificate, error) {
	files := []string{certFile}
	if keyFile != "" && keyFile != certFile {
		files = append(files, keyFile)
	}
	pair, err := watch(log, func() (*tls.Certificate, error) { return readCertificate(files...) }, files...)
	if errors.Is(err, errNoKey) {
		return nil, fmt.Errorf("%w; name its file as tls_key_file", err)
	}
	if err != nil {
		return nil, fmt.Errorf("%w; `stockd keys certificate` renews one, or makes a new one", err)
	}
	c := &Certificate{pair: pair}
	c.config = &tls.Config{
		MinVersion: tls.VersionTLS12, NextProtos: []string{"http/1.1"},
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return pair.get(), nil },
	}
	return c, nil
}

// Ends returns the certificate's expiry time.
func (c *Certificate) Ends() time.Time { return c.pair.get().Leaf.NotAfter }

// Check verifies that a client with trust t would accept the certificate at each host:port address. It joins the errors
// of all addresses that fail.
func (c *Certificate) Check(t *Trust, addrs ...string) error {
	pair := c.pair.get()
	intermediates := x509.NewCertPool()
	for _, der := range pair.Certificate[1:] {
		if other, err := x509.ParseCertificate(der); err == nil {
			intermediates.AddCert(other)
		}
	}
	var errs []error
	for _, addr := range addrs {
		host, _, err := net.SplitHostPort(addr)
		if err == nil {
			_, err = pair.Leaf.Verify(x509.VerifyOptions{DNSName: host, Roots: t.pool(), Intermediates: intermediates})
		}
		if err != nil {
			errs = append(errs, t.explain(err, host))
		}
	}
	return errors.Join(errs...)
}

// Listen wraps a listener so that it accepts both TLS and plain connections. Call Mark for the server that uses it.
func (c *Certificate) Listen(inner net.Listener) net.Listener { return &listener{inner, c.config} }

type listener struct {
	net.Listener
	config *tls.Config
}

// Accept does not wait for the handshake: the first Read does it.
func (l *listener) Accept() (net.Conn, error) {
	raw, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &conn{Conn: raw, config: l.config}, nil
}

// conn detects from the first byte whether a connection uses TLS. Close sends no TLS close alert, so that it never
// blocks on a slow client; HTTP delimits its responses itself.
type conn struct {
	net.Conn
	config *tls.Config
	begun  bool // the protocol is decided; only one goroutine does the first I/O
	tls    atomic.Pointer[tls.Conn]
	state  tls.ConnectionState // after the handshake
}

// handshakeByte is the first byte of every TLS connection. No plain HTTP request starts with it.
const handshakeByte = 0x16

// Read does the handshake first, within the server's deadline for request headers.
func (c *conn) Read(b []byte) (int, error) {
	if secure := c.tls.Load(); secure != nil {
		return secure.Read(b)
	}
	n, err := c.Conn.Read(b)
	if c.begun || n == 0 {
		return n, err
	}
	c.begun = true
	if b[0] != handshakeByte {
		return n, err
	}
	secure := tls.Server(&replayConn{c.Conn, io.MultiReader(bytes.NewReader(bytes.Clone(b[:n])), c.Conn)}, c.config)
	if err := secure.HandshakeContext(context.Background()); err != nil { // the connection has a deadline
		return 0, err
	}
	c.state = secure.ConnectionState()
	c.tls.Store(secure)
	return secure.Read(b)
}

// Write sends plain text if nothing has been read yet, which happens when the server rejects a connection.
func (c *conn) Write(b []byte) (int, error) {
	if secure := c.tls.Load(); secure != nil {
		return secure.Write(b)
	}
	if !c.begun {
		c.begun = true
	}
	return c.Conn.Write(b)
}

// CloseWrite shuts down the sending side of the connection.
func (c *conn) CloseWrite() error {
	if tcp, ok := c.Conn.(*net.TCPConn); ok {
		return tcp.CloseWrite()
	}
	return nil
}

// replayConn is a connection that first returns bytes that were already read from it.
type replayConn struct {
	net.Conn
	all io.Reader
}

func (u *replayConn) Read(b []byte) (int, error) { return u.all.Read(b) }

type connKey struct{}

// Mark makes the server set Request.TLS for requests that arrive over TLS. If the "only" parameter is true, the server
// also rejects plain HTTP requests. Call Mark after setting server.Handler.
func Mark(server *http.Server, only bool) {
	server.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
		for {
			if ours, ok := c.(*conn); ok {
				return context.WithValue(ctx, connKey{}, ours)
			}
			wrapped, ok := c.(interface{ NetConn() net.Conn })
			if !ok {
				return ctx
			}
			c = wrapped.NetConn()
		}
	}
	handler := server.Handler
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if c, ok := r.Context().Value(connKey{}).(*conn); ok && c.tls.Load() != nil {
			r.TLS = &c.state
		} else if only {
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusMisdirectedRequest)
			_, _ = io.WriteString(w, `{"type":"about:blank","status":421,`+
				`"title":"This node accepts encrypted connections only","detail":"Call it with https:// (tls_required)."}`)
			return
		}
		handler.ServeHTTP(w, r)
	})
}
