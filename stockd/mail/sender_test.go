package mail

import (
	"context"
	"errors"
	"strings"
	"testing"

	"ticketrush/stockd/locale"
)

func TestEncryptionAndAuthentication(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		server string
		change func(*Server)
		remedy string // empty if delivery succeeds
	}{
		"starttls":             {StartTLS, func(*Server) {}, ""},
		"implicit":             {ImplicitTLS, func(*Server) {}, ""},
		"none":                 {NoTLS, func(*Server) {}, ""},
		"no starttls offered":  {NoTLS, func(s *Server) { s.TLS = "" }, "mail_tls"},
		"wrong kind of TLS":    {StartTLS, func(s *Server) { s.TLS = ImplicitTLS }, "mail_tls"},
		"unknown authority":    {StartTLS, func(s *Server) { s.Roots = nil }, "mail_ca_file"},
		"unknown CA, implicit": {ImplicitTLS, func(s *Server) { s.Roots = nil }, "mail_ca_file"},
		"wrong password":       {StartTLS, func(s *Server) { s.Password = "x" }, "password"},
		"no user":              {StartTLS, func(s *Server) { s.User = "" }, "mail_user"},
	} {
		r := newRelay(t, c.server, nil)
		c.change(&r.sender.Server)
		err := r.sender.Send(t.Context(), Sample(Tickets, locale.English))
		if arrives := c.remedy == ""; arrives != (err == nil) || arrives != (r.Received() == 1) ||
			err != nil && !strings.Contains(Remedy(err), c.remedy) {
			t.Errorf("%s: %v, %d mails", name, err, r.Received())
		}
	}
}

func TestHangingServerIsAnOutage(t *testing.T) {
	t.Parallel()
	for _, step := range []string{"HELO", "MAIL", "RCPT", "DATA"} {
		ctx, cancel := context.WithCancel(t.Context())
		r := newRelay(t, NoTLS, func(at string) error {
			if at == step {
				cancel()
				<-t.Context().Done()
			}
			return nil
		})
		err := r.sender.Send(ctx, Sample(Tickets, locale.English))
		if v := verdictOf(err); !errors.Is(err, errTimeout) || v.state != Queued || !v.outage {
			t.Errorf("%s: %v, %+v", step, err, v)
		}
	}
}

func TestBuyerInputIsEscaped(t *testing.T) {
	t.Parallel()
	r, l := newRelay(t, NoTLS, nil), Sample(Cancelled, locale.English)
	for _, text := range []string{
		"<img src=x> {number} {{.Link}}\r\nBcc: eve@example.org\r\n\r\n.\r\nQUIT", "=?utf-8?q?a=0D=0Ab?=",
		strings.Repeat("夜", 200),
	} {
		l.Event, l.Name, l.Venue, l.Reason, l.To = text, text, text, text, "ada+x@bücher.example"
		if err := r.sender.Send(t.Context(), l); err != nil {
			t.Fatal(err)
		}
		m := r.Mails("ada+x@xn--bcher-kva.example")[0]
		if m.Subject != "Cancelled: "+strings.Join(strings.Fields(text), " ") || m.Header.Has("Bcc") ||
			m.Header.Has("Reply-To") || strings.Contains(m.HTML, "<img") || !strings.Contains(m.Text, text) {
			t.Errorf("%q:\n%.1500s", m.Subject, m.Raw)
		}
		for line := range strings.Lines(string(m.Raw)) {
			if len(line) > 998 {
				t.Errorf("got a line of %d bytes, want at most 998", len(line))
			}
		}
	}
	for _, l.To = range []string{"", "a@example.org\r\nBcc: b@example.org", "a@example.org, b@example.org", "a@b> X=1"} {
		if err := r.sender.Send(t.Context(), l); !errors.Is(err, ErrAddress) {
			t.Errorf("%q: %v", l.To, err)
		}
	}
}
