package seller

import (
	"fmt"
	"net/mail"
	"net/url"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// Limits in characters, after normalization.
const (
	nameMax         = 200
	senderNameMax   = 80
	addressMax      = 400
	addressLinesMax = 8
	emailMax        = 254
	urlMax          = 2000
	pageMax         = 100_000
)

// FieldError gives the reason why a value is invalid, as a message for the organiser.
type FieldError struct {
	Field  string // the API's name, such as sender_name or terms/url
	Reason string
}

type validator struct{ errs []FieldError }

func (v *validator) reject(field, format string, args ...any) {
	v.errs = append(v.errs, FieldError{field, fmt.Sprintf(format, args...)})
}

// Validate returns the details in the form in which they are stored, and an error for each invalid value.
func Validate(in Details) (Details, []FieldError) {
	var v validator
	out := Details{
		Name: v.name(in.Name), Address: v.address(in.Address), Email: v.email(in.Email),
		SenderName: v.senderName(in.SenderName), Colour: v.colour(in.Colour), ConsentRequired: in.ConsentRequired,
		Pages: Pages{v.page("terms", in.Terms), v.page("privacy", in.Privacy), v.page("imprint", in.Imprint)},
	}
	if out.SenderName == "" && resemblesAddress(out.Name) {
		v.reject("sender_name", "The name contains @, < or >, so mails cannot use it. Enter a sender name without them.")
	}
	if out.ConsentRequired && !out.HasTerms() {
		v.reject("consent_required", "There are no terms to accept. Add terms, or do not require consent.")
	}
	return out, v.errs
}

// text normalizes a value and checks its length.
func (v *validator) text(field, value string, limit int) string {
	value = normalize(value)
	if n := utf8.RuneCountInString(value); n > limit {
		v.reject(field, "The text has %d characters; the limit is %d. Shorten it.", n, limit)
	}
	return value
}

// line is like text for a value of one line.
func (v *validator) line(field, value string, limit int) string {
	value = v.text(field, value, limit)
	if strings.Contains(value, "\n") {
		v.reject(field, "The text contains a line break. Write it on one line.")
	}
	return strings.Join(strings.Fields(value), " ")
}

func (v *validator) name(value string) string {
	if value = v.line("name", value, nameMax); value == "" {
		v.reject("name", "Enter the legal name of the company or person that sells the tickets.")
	}
	return value
}

func (v *validator) address(value string) string {
	var lines []string
	for line := range strings.Lines(v.text("address", value, addressMax)) {
		if words := strings.Fields(line); len(words) > 0 {
			lines = append(lines, strings.Join(words, " "))
		}
	}
	if len(lines) > addressLinesMax {
		v.reject("address", "The address has %d lines; the limit is %d. Move the rest to the imprint.", len(lines),
			addressLinesMax)
	}
	return strings.Join(lines, "\n")
}

func (v *validator) email(value string) string {
	if value = normalize(value); value == "" {
		return ""
	}
	a, err := mail.ParseAddress(value)
	if _, domain, _ := strings.Cut(value, "@"); err != nil || a.Address != value || len(value) > emailMax ||
		!strings.Contains(domain, ".") {
		v.reject("email", "Enter one e-mail address without a name, such as tickets@example.org.")
	}
	return value
}

func (v *validator) senderName(value string) string {
	value = v.line("sender_name", value, senderNameMax)
	if resemblesAddress(value) {
		v.reject("sender_name", "A sender name must not contain @, <, > or =?, because mail programs could show it as "+
			"another address. Enter only a name.")
	}
	return value
}

// resemblesAddress reports whether a mail program could display name as an address. It folds look-alike characters, and
// includes the start of an encoded word (RFC 2047), which can hide any text.
func resemblesAddress(name string) bool {
	name = norm.NFKC.String(name)
	return strings.ContainsAny(name, "@<>") || strings.Contains(name, "=?")
}

func (v *validator) colour(value string) string {
	if value = strings.TrimSpace(value); value == "" {
		return ""
	}
	c, ok := parseColour(value)
	if !ok {
		v.reject("colour", "Enter a hex colour, such as #1f6feb.")
	}
	return c.String()
}

// loneURL matches a text that is nothing but a URL.
var loneURL = regexp.MustCompile(`^(?i:https?://|javascript:|data:)\S*$`)

func (v *validator) page(field string, p Page) Page {
	p = Page{Text: v.text(field+"/text", p.Text, pageMax), URL: v.text(field+"/url", p.URL, urlMax)}
	switch {
	case p.Text != "" && p.URL != "":
		v.reject(field, "Give either a text or a link, not both.")
	case loneURL.MatchString(p.Text):
		v.reject(field+"/text", "The text is only an address. Enter it as a link, which must begin with https://.")
	case p.URL != "":
		p.URL = v.link(field+"/url", p.URL)
	}
	return p
}

func (v *validator) link(field, value string) string {
	u, err := url.Parse(value)
	switch {
	case !strings.HasPrefix(strings.ToLower(value), "https://"):
		v.reject(field, "A link must begin with https://.")
	case err != nil || u.Hostname() == "" || strings.ContainsFunc(value, unicode.IsSpace) ||
		strings.ContainsAny(value, `\<>"`):
		v.reject(field, "The link is not a valid address. Copy it from the browser's address bar.")
	case u.User != nil:
		v.reject(field, "A link must not contain a user name or password. Remove the part up to the @.")
	default:
		return "https" + value[len("https"):]
	}
	return value
}

var (
	// wordBreaks replaces the line breaks and the bullets in the Symbol font that word processors put on the clipboard.
	wordBreaks = strings.NewReplacer("\r\n", "\n", "\r", "\n", "\v", "\n", "\u0085", "\n", "\u2028", "\n",
		"\f", "\n\n", "\u2029", "\n\n", "\uf0b7", "•", "\uf0a7", "•", "\x1e", "\u2011", "\t", " ")
	trailingSpace = regexp.MustCompile(`[ \x{a0}]+\n`)
	blankLines    = regexp.MustCompile(`\n{3,}`)
)

// normalize returns pasted text in NFC, with \n for line breaks and at most one blank line in a row. It drops control
// characters, and the invisible characters that can hide or reorder text.
func normalize(text string) string {
	text = strings.Map(func(r rune) rune {
		if r != '\n' && unicode.IsControl(r) || strings.ContainsRune("\u00ad\u200b\u2060\ufeff", r) ||
			'\u202a' <= r && r <= '\u202e' || '\u2066' <= r && r <= '\u2069' {
			return -1
		}
		return r
	}, wordBreaks.Replace(text))
	text = blankLines.ReplaceAllString(trailingSpace.ReplaceAllString(text, "\n"), "\n\n")
	return norm.NFC.String(strings.TrimSpace(text))
}
