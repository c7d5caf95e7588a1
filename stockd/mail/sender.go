package mail

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"net/mail"
	"slices"
	"strings"
	"unicode"

	"github.com/google/uuid"
	gomail "github.com/wneessen/go-mail"
	"golang.org/x/net/idna"

	"ticketrush/stockd/ticket/paper"
)

// Sender holds a deployment's mail settings and builds its messages.
type Sender struct {
	Server    Server
	From      *mail.Address
	ReplyTo   *mail.Address // if nil, replies go to From
	Shop      string        // base URL of links, such as https://tickets.example.org
	Templates *Templates
}

// ErrAddress means that a string is not a single valid e-mail address.
var ErrAddress = errors.New("this is not an e-mail address")

// ParseAddress parses one address, with an optional display name, and converts its domain to ASCII.
func ParseAddress(text string) (*mail.Address, error) {
	text = strings.TrimSpace(text)
	a, err := mail.ParseAddress(text)
	if err != nil || strings.ContainsFunc(text, unicode.IsControl) {
		return nil, ErrAddress
	}
	at := strings.LastIndexByte(a.Address, '@') + 1
	domain, err := idna.Lookup.ToASCII(a.Address[at:])
	if a.Address = a.Address[:at] + domain; err != nil || len(a.Address) > 254 {
		return nil, ErrAddress
	}
	return a, nil
}

// message renders an email as a MIME message. The Message-ID is derived from id, although a server may replace it.
func (s *Sender) message(id uuid.UUID, l *Letter) (*gomail.Msg, error) {
	to, err := ParseAddress(l.To)
	if err != nil {
		return nil, err
	}
	from := s.from(l)
	content, err := s.Templates.Render(l, from.Name, s.Shop)
	if err != nil {
		return nil, err
	}
	m := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	m.FromMailAddress(from)
	m.ToMailAddress(to)
	m.ReplyToMailAddress(s.replyTo(l))
	m.Subject(escapeEncodedWords(content.Subject))
	m.SetMessageIDWithValue(id.String() + s.From.Address[strings.LastIndexByte(s.From.Address, '@'):])
	m.SetGenHeader("Auto-Submitted", "auto-generated")
	m.SetGenHeader(gomail.HeaderContentLang, string(l.Language))
	m.SetBodyString(gomail.TypeTextPlain, content.Text)
	m.AddAlternativeString(gomail.TypeTextHTML, content.HTML)
	embed := func(name string, img *paper.Image) {
		if img != nil && strings.Contains(content.HTML, "cid:"+name) {
			m.EmbedReadSeeker(name, bytes.NewReader(img.JPEG), gomail.WithFileContentType("image/jpeg"))
		}
	}
	embed(logoFile, l.Seller.Logo)
	embed(pictureFile, l.Picture)
	for _, f := range l.Files {
		m.AttachReadSeeker(f.Name, bytes.NewReader(f.Body), gomail.WithFileContentType(gomail.ContentType(f.Type)))
	}
	return m, nil
}

// escapeEncodedWords encodes a header value that contains "=?". Otherwise go-mail would pass it through unchanged, and
// mail clients would decode it as an RFC 2047 encoded word.
func escapeEncodedWords(text string) string {
	if !strings.Contains(text, "=?") {
		return text
	}
	var words []string
	for letters := range slices.Chunk([]rune(text), 9) {
		words = append(words, "=?UTF-8?b?"+base64.StdEncoding.EncodeToString([]byte(string(letters)))+"?=")
	}
	return strings.Join(words, " ")
}

// Send sends an email immediately, bypassing the outbox. Its error includes the server's response, which may contain
// the recipient's address.
func (s *Sender) Send(ctx context.Context, l *Letter) error {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	message, err := s.message(uuid.New(), l)
	if err != nil {
		return err
	}
	c := &connection{server: &s.Server}
	if err := c.open(ctx); err != nil {
		return err
	}
	defer c.close()
	return c.send(ctx, message)
}

// Remedy returns advice on which settings to check after an error from Send.
func Remedy(err error) string {
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return "set mail_server to the name on its certificate, or set mail_ca_file to its certificate authority"
	}
	if _, ok := errors.AsType[*gomail.SendError](err); ok {
		return "check the recipient, and that mail_user may send as mail_from"
	}
	if strings.Contains(err.Error(), "AUTH") {
		return "check mail_user and its password"
	}
	return "check mail_server, and mail_tls: starttls for port 587, implicit for 465"
}
