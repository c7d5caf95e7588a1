package rest

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"ticketrush/stockd/internal/rest/problem"
)

// Text is written by a person, in a body. As JSON it stays as it was sent, so that a repeated request keeps its
// fingerprint. The ledger gets its composed form.
type Text string

// String is the composed form (NFC), in which texts are stored.
func (t Text) String() string { return norm.NFC.String(string(t)) }

// Length returns the length in characters, as the limits of the contract count them.
func (t Text) Length() int { return utf8.RuneCountInString(t.String()) }

// ComposeAll returns the NFC form of each text.
func ComposeAll(texts []Text) []string {
	var out []string
	for _, t := range texts {
		out = append(out, t.String())
	}
	return out
}

// SameText reports whether two texts differ in nothing but the form of their letters. Old charts and events have
// other forms than NFC.
func SameText(a, b string) bool { return a == b || norm.NFC.String(a) == norm.NFC.String(b) }

// IndexText finds a text in a list, as it is written or else in another form of its letters; -1: it is not there.
func IndexText(list []string, name string) int {
	other := -1
	for i, s := range list {
		if s == name {
			return i
		}
		if other < 0 && SameText(s, name) {
			other = i
		}
	}
	return other
}

// InvalidTextError is an otherwise valid body with texts that cannot be stored. The body was read, with U+FFFD in their
// place.
type InvalidTextError struct{ *problem.Problem }

func (b *InvalidTextError) Unwrap() error { return b.Problem }

// CheckText says why a string of a JSON body cannot be stored; empty when it can. raw is the string as it was sent.
func CheckText(s string, raw []byte) string {
	switch {
	case strings.Contains(s, "\x00"):
		return "The text has a NUL character (\\u0000), which cannot be stored. Leave it out."
	case !utf8.Valid(raw):
		return "The text is not UTF-8. Save the file as UTF-8, or set your program to send UTF-8."
	case strings.ContainsRune(s, utf8.RuneError) && !bytes.ContainsRune(raw, utf8.RuneError) &&
		!bytes.Contains(bytes.ToLower(raw), []byte(`\ufffd`)):
		return "The text has half of a surrogate pair, which is no character. Send both halves, or the character " +
			"itself."
	}
	return ""
}
