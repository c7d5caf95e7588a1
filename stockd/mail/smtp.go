package mail

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"regexp"
	"strings"
	"time"

	gomail "github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"
)

// Encryption modes of the SMTP connection.
const (
	StartTLS    = "starttls"
	ImplicitTLS = "implicit"
	NoTLS       = "none"
)

// sendTimeout limits the total time to connect, render and send one mail.
const sendTimeout = time.Minute

// Server describes the SMTP server to which all mails are submitted.
type Server struct {
	Addr           string         // host:port
	TLS            string         // anything but ImplicitTLS and NoTLS requires STARTTLS
	Roots          *x509.CertPool // if nil, the system roots are used
	User, Password string         // if empty, no authentication is used
	EHLOName       string         // defaults to the host name
	Connections    int            // concurrent connections of an Outbox; defaults to 4
}

// connection is a reusable SMTP connection. It manages the socket itself, because go-mail neither closes it after a
// failed greeting nor honours context cancellation.
type connection struct {
	server  *Server
	socket  net.Conn // nil if closed
	client  *gomail.Client
	session *smtp.Client
}

// open connects and authenticates, unless the existing connection still responds to NOOP.
func (c *connection) open(ctx context.Context) (err error) {
	if c.socket != nil && c.withContext(ctx, func() error { return c.session.Noop() }) == nil {
		return nil
	}
	host, _, err := net.SplitHostPort(c.server.Addr)
	if err != nil {
		return err
	}
	if c.socket, err = new(net.Dialer).DialContext(ctx, "tcp", c.server.Addr); err != nil {
		return err
	}
	secure := &tls.Config{ServerName: host, RootCAs: c.server.Roots, MinVersion: tls.VersionTLS12}
	wire, policy := c.socket, gomail.TLSMandatory
	switch c.server.TLS {
	case ImplicitTLS:
		wire, policy = tls.Client(wire, secure), gomail.NoTLS
	case NoTLS:
		policy = gomail.NoTLS
	}
	options := []gomail.Option{gomail.WithTLSConfig(secure), gomail.WithTLSPolicy(policy), gomail.WithTimeout(sendTimeout),
		gomail.WithoutNoop(), gomail.WithoutRset(),
		gomail.WithDialContextFunc(func(context.Context, string, string) (net.Conn, error) { return wire, nil })}
	if c.server.EHLOName != "" {
		options = append(options, gomail.WithHELO(c.server.EHLOName))
	}
	if c.server.User != "" {
		options = append(options, gomail.WithUsername(c.server.User), gomail.WithPassword(c.server.Password),
			gomail.WithOpportunisticSMTPAuth(gomail.SMTPAuthPlain, gomail.SMTPAuthLogin))
	}
	return c.withContext(ctx, func() (err error) {
		if c.client, err = gomail.NewClient(host, options...); err == nil {
			c.session, err = c.client.DialToSMTPClientWithContext(ctx)
		}
		return err
	})
}

// send returns nil once the server has accepted the message. Its errors may quote the recipient: see verdictOf.
func (c *connection) send(ctx context.Context, message *gomail.Msg) error {
	return c.withContext(ctx, func() error { return c.client.SendWithSMTPClient(c.session, message) })
}

// withContext runs an SMTP exchange and aborts it if ctx is cancelled. It closes the connection after any error.
func (c *connection) withContext(ctx context.Context, exchange func() error) error {
	socket := c.socket
	defer context.AfterFunc(ctx, func() { _ = socket.Close() })()
	err := exchange()
	if err == nil {
		return nil
	}
	_, c.socket = socket.Close(), nil
	if ctx.Err() != nil {
		return errTimeout
	}
	return err
}

var errTimeout = errors.New("the mail server did not answer in time")

func (c *connection) close() {
	if c.socket == nil {
		return
	}
	_ = c.socket.SetDeadline(time.Now().Add(time.Second / 4))
	_ = c.session.Quit() // best effort
	_, c.socket = c.socket.Close(), nil
}

var addressLike = regexp.MustCompile(`\S+@\S+|[[:cntrl:]]`)

// redactError formats an error for the ledger and the log: one line of valid UTF-8, at most 300 characters long,
// without e-mail addresses.
func redactError(err error) string {
	return fmt.Sprintf("%.300s", addressLike.ReplaceAllString(strings.ToValidUTF8(err.Error(), "?"), "…"))
}
