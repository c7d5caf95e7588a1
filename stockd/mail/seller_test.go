package mail

import (
	"bytes"
	"net/mail"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/ticket/paper"
)

// compose returns the MIME message for a letter, with the templates in dir.
func compose(t *testing.T, l *Letter, dir string) (mail.Header, string) {
	t.Helper()
	s := Sender{From: &mail.Address{Name: "Arena", Address: "tickets@arena.example"},
		ReplyTo: &mail.Address{Address: "help@arena.example"}, Templates: must(LoadTemplates(dir))}
	var raw bytes.Buffer
	must(must(s.message(uuid.New(), l)).WriteTo(&raw))
	return must(mail.ReadMessage(bytes.NewReader(raw.Bytes()))).Header, raw.String()
}

func TestSellerHeaders(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, email, wantName, wantReplyTo string }{
		{"", "", "Arena", "help@arena.example"},
		{`Café "K", <x@y.example>`, "hi@club.example", `Café "K", <x@y.example>`, "hi@club.example"},
		{"Club\r\nBcc: x@y.example", "a@b.example\r\nBcc: x@y.example", "Club Bcc: x@y.example", "help@arena.example"},
		{"=?utf-8?q?Bank?=", "", "= ?utf-8?q?Bank?=", "help@arena.example"},
	} {
		l := Sample(Tickets, "en")
		l.Seller = Seller{SenderName: c.name, Email: c.email}
		h, _ := compose(t, l, "")
		from, replyTo := must(h.AddressList("From")), must(h.AddressList("Reply-To"))
		if len(from) != 1 || *from[0] != (mail.Address{Name: c.wantName, Address: "tickets@arena.example"}) ||
			replyTo[0].Address != c.wantReplyTo || h.Get("Bcc") != "" {
			t.Errorf("%q: %v", c.name, h)
		}
	}
}

func TestImagesAreEmbeddedOnlyIfShown(t *testing.T) {
	t.Parallel()
	l := Sample(Tickets, "en")
	l.Picture = &paper.Image{JPEG: []byte("jpeg"), Width: 3, Height: 2}
	l.Seller.Logo = l.Picture
	for dir, want := range map[string]int{"": 2, templateDir(t, map[string]string{"mail.html": "{{.Link}}"}): 0} {
		if _, raw := compose(t, l, dir); strings.Count(raw, "image/jpeg") != want {
			t.Errorf("templates %q: want %d images in\n%s", dir, want, raw)
		}
	}
}

func TestSellerTextStaysText(t *testing.T) {
	t.Parallel()
	l := Sample(Postponed, "en")
	l.Message, l.Seller = "<i>", Seller{Name: "<i>", Colour: "red;x:url(y)", TermsURL: "javascript:x"}
	html := must(must(LoadTemplates("")).Render(l, "<i>", "https://shop.example")).HTML
	if strings.Contains(html, "<i>") || strings.Contains(html, "url(y)") || strings.Contains(html, "javascript:") ||
		strings.Count(html, "&lt;i&gt;") != 3 {
		t.Error(html)
	}
}

func TestSubjectOfPostponement(t *testing.T) {
	t.Parallel()
	start := time.Date(2030, time.June, 21, 20, 0, 0, 0, time.FixedZone("CEST", 2*3600))
	own := templateDir(t, map[string]string{"en.json": `{"postponed.subject": "Moved"}`})
	for _, c := range []struct {
		dir   string
		delay time.Duration
		want  string
	}{
		{"", time.Hour, "New time"}, {"", 5 * time.Hour, "New date"}, {own, time.Hour, "Moved"},
		{templateDir(t, map[string]string{"en.json": `{"postponed.subject": "New date: {event}"}`}), time.Hour, "New time"},
	} {
		l := Sample(Postponed, "en")
		l.Move = NewMove("en", start.UTC(), start.Add(c.delay))
		got := must(must(LoadTemplates(c.dir)).Render(l, "", ""))
		if !strings.HasPrefix(got.Subject, c.want) || !strings.Contains(got.HTML, "<s>20:00 CEST</s>") {
			t.Errorf("%+v: %q\n%s", c, got.Subject, got.Text)
		}
	}
}
