package mail

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net"
	"net/http/httptest"
	"net/mail"
	"sync/atomic"
	"testing"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"ticketrush/stockd/demo/mailbox"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// relay is an SMTP server on loopback with a matching Sender. With TLS it requires authentication.
type relay struct {
	mailbox.Box
	sender   *Sender
	server   *smtp.Server
	sessions atomic.Int32
	ehloName atomic.Value
}

// newRelay starts a relay. If at is not nil, it is called before each response to HELO, MAIL, RCPT and DATA.
func newRelay(t testing.TB, mode string, at func(step string) error) *relay {
	t.Helper()
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	r := &relay{sender: &Sender{Server: Server{Addr: l.Addr().String(), TLS: mode}, Shop: "https://shop.example",
		From: &mail.Address{Name: "Aréna", Address: "tickets@shop.example"}, Templates: must(LoadTemplates(""))}}
	r.server = r.Server()
	if at == nil {
		at = func(string) error { return nil }
	}
	box := r.server.Backend
	r.server.Backend = smtp.BackendFunc(func(c *smtp.Conn) (smtp.Session, error) {
		r.sessions.Add(1)
		r.ehloName.Store(c.Hostname())
		return &session{Session: must(box.NewSession(c)), at: at, authenticated: mode == NoTLS}, at("HELO")
	})
	if mode != NoTLS {
		web := httptest.NewTLSServer(nil) // for its certificate
		web.Close()
		s := &r.sender.Server
		s.Roots, s.User, s.Password = x509.NewCertPool(), "shop", "sésame"
		s.Roots.AddCert(web.Certificate())
		r.server.TLSConfig = &tls.Config{Certificates: web.TLS.Certificates}
	}
	if mode == ImplicitTLS {
		l = tls.NewListener(l, r.server.TLSConfig)
	}
	go func() { _ = r.server.Serve(l) }()
	t.Cleanup(func() { _ = l.Close() })
	return r
}

type session struct {
	smtp.Session
	at            func(step string) error
	authenticated bool
}

func (*session) AuthMechanisms() []string { return []string{sasl.Plain} }

func (v *session) Auth(string) (sasl.Server, error) {
	return sasl.NewPlainServer(func(_, user, password string) error {
		if v.authenticated = user == "shop" && password == "sésame"; !v.authenticated {
			return smtp.ErrAuthFailed
		}
		return nil
	}), nil
}

func (v *session) Mail(string, *smtp.MailOptions) error {
	if !v.authenticated {
		return smtp.ErrAuthRequired
	}
	return v.at("MAIL")
}

func (v *session) Rcpt(to string, o *smtp.RcptOptions) error {
	_ = v.Session.Rcpt(to, o)
	return v.at("RCPT")
}

func (v *session) Data(r io.Reader) error {
	if err := v.at("DATA"); err != nil {
		return err
	}
	return v.Session.Data(r)
}
