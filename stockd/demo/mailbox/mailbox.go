// Package mailbox is the demo's mail server. It accepts messages over SMTP, keeps the latest in memory, and shows them
// on a web page. It never relays them.
package mailbox

import (
	"io"
	"log"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/emersion/go-smtp"
)

const (
	bytesMax = 16 << 20
	mailsMax = 500
	// perAddressMax limits the messages kept per recipient, so that a load test does not evict a real visitor's messages.
	perAddressMax = 20
)

// Box stores received messages. The zero value is an empty box. It is safe for concurrent use.
type Box struct {
	mu       sync.Mutex
	mails    []Mail // newest first; not yet parsed
	received int
}

// Server returns an SMTP server that delivers to the box.
func (b *Box) Server() *smtp.Server {
	s := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return &session{box: b}, nil }))
	s.Domain, s.EnableSMTPUTF8, s.MaxRecipients, s.MaxMessageBytes = "localhost", true, 1, bytesMax
	s.ReadTimeout, s.WriteTimeout, s.ErrorLog = time.Minute, time.Minute, log.New(io.Discard, "", 0)
	return s
}

func (b *Box) add(to string, raw []byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.received++
	kept, size, same := []Mail{{ID: b.received, To: to, At: time.Now(), Raw: raw}}, len(raw), 1
	for _, m := range b.mails {
		if m.To == to {
			if same++; same > perAddressMax {
				continue
			}
		}
		if size += len(m.Raw); size > bytesMax || len(kept) == mailsMax {
			break
		}
		kept = append(kept, m)
	}
	b.mails = kept
}

// Received returns the number of messages received, including evicted ones.
func (b *Box) Received() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.received
}

// Mails returns the messages for a recipient, newest first. If the recipient is empty, it returns all messages.
func (b *Box) Mails(to string) []Mail {
	to = strings.TrimSpace(to)
	return b.find(func(m Mail) bool { return to == "" || strings.EqualFold(m.To, to) })
}

func (b *Box) find(wanted func(Mail) bool) []Mail {
	b.mu.Lock()
	found := append([]Mail{}, b.mails...)
	b.mu.Unlock()
	found = slices.DeleteFunc(found, func(m Mail) bool { return !wanted(m) })
	for i := range found {
		if err := found[i].parse(); err != nil {
			found[i].Text = "This mail cannot be read: " + err.Error()
		}
	}
	return found
}

type session struct {
	box *Box
	to  string
}

func (*session) Mail(string, *smtp.MailOptions) error { return nil }
func (*session) Reset()                               {}
func (*session) Logout() error                        { return nil }

func (s *session) Rcpt(to string, _ *smtp.RcptOptions) error {
	s.to = to
	return nil
}

func (s *session) Data(r io.Reader) error {
	raw, err := io.ReadAll(r)
	if err == nil {
		s.box.add(s.to, raw)
	}
	return err
}
