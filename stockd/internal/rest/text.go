package api

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// text is written by a person, in a body. As JSON it stays as it was sent, so that a repeated request keeps its
// fingerprint. The ledger gets its composed form.
type text string

// String is the composed form (NFC), in which texts are stored.
func (t text) String() string { return norm.NFC.String(string(t)) }

// letters counts what the limits of the contract count.
func (t text) letters() int { return utf8.RuneCountInString(t.String()) }

// composed is the composed form of each text.
func composed(texts []text) []string {
	var out []string
	for _, t := range texts {
		out = append(out, t.String())
	}
	return out
}

// sameText reports whether two texts differ in nothing but the form of their letters. Old charts and events have
// other forms than NFC.
func sameText(a, b string) bool { return a == b || norm.NFC.String(a) == norm.NFC.String(b) }

// indexText finds a text in a list, as it is written or else in another form of its letters; -1: it is not there.
func indexText(list []string, name string) int {
	other := -1
	for i, s := range list {
		if s == name {
			return i
		}
		if other < 0 && sameText(s, name) {
			other = i
		}
	}
	return other
}

// brokenText is an otherwise valid body with texts that cannot be stored. The body was read, with U+FFFD in their
// place.
type brokenText struct{ *problem }

func (b *brokenText) Unwrap() error { return b.problem }

// textFault says why a string of a JSON body cannot be stored; empty when it can. raw is the string as it was sent.
func textFault(s string, raw []byte) string {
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
