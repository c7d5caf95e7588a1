package mailbox

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/emersion/go-message/mail"
)

// Mail is a received message.
type Mail struct {
	ID      int         `json:"id"`
	To      string      `json:"to"` // envelope recipient
	At      time.Time   `json:"at"`
	Subject string      `json:"subject"`
	Text    string      `json:"text"`
	HTML    string      `json:"html"`
	Files   []File      `json:"files"`
	Header  mail.Header `json:"-"`
	Raw     []byte      `json:"-"`
}

// File is an attachment.
type File struct {
	Name string `json:"name"`
	Type string `json:"type"`
	URL  string `json:"url"`
	Body []byte `json:"-"`
}

func (m *Mail) parse() error {
	r, err := mail.CreateReader(bytes.NewReader(m.Raw))
	if err != nil {
		return err
	}
	m.Header, m.Files = r.Header, []File{}
	if m.Subject, err = r.Header.Subject(); err != nil {
		return err
	}
	for {
		part, err := r.NextPart()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		body, err := io.ReadAll(part.Body)
		if err != nil {
			return err
		}
		kind, _, _ := strings.Cut(part.Header.Get("Content-Type"), ";")
		switch attached, ok := part.Header.(*mail.AttachmentHeader); {
		case kind == "image/jpeg" && !ok: // an inline image, which follows the HTML that refers to it
			m.HTML = strings.ReplaceAll(m.HTML, `"cid:`+strings.Trim(part.Header.Get("Content-Id"), "<>")+`"`,
				`"data:image/jpeg;base64,`+base64.StdEncoding.EncodeToString(body)+`"`)
		case ok:
			name, _ := attached.Filename() // the name is optional
			m.Files = append(m.Files, File{name, kind, fmt.Sprintf("/mails/%d/%d", m.ID, len(m.Files)), body})
		case kind == "text/html":
			m.HTML = string(body)
		default:
			m.Text = string(body)
		}
	}
}
