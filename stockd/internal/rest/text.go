package rest

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"ticketrush/stockd/internal/rest/problem"
)

// Text is free text in a request body. It marshals exactly as it was sent, so that a retry keeps its fingerprint.
// String returns the normalized form that the ledger stores.
type Text string

// String returns the text in Unicode normalization form NFC.
func (t Text) String() string { return norm.NFC.String(string(t)) }

// Length returns the number of code points after normalization, which is the unit of the API's length limits.
func (t Text) Length() int { return utf8.RuneCountInString(t.String()) }

// ComposeAll returns the NFC form of each text.
func ComposeAll(texts []Text) []string {
	var out []string
	for _, t := range texts {
		out = append(out, t.String())
	}
	return out
}

// SameText reports whether a and b are equal after NFC normalization. Older charts and events were stored unnormalized.
func SameText(a, b string) bool { return a == b || norm.NFC.String(a) == norm.NFC.String(b) }

// IndexText returns the index of name in list, or -1. It prefers an exact match to a match after Unicode normalization.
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

// InvalidTextError reports strings that cannot be stored in an otherwise valid body. The body was still decoded, with
// U+FFFD in place of invalid characters.
type InvalidTextError struct{ *problem.Problem }

func (b *InvalidTextError) Unwrap() error { return b.Problem }

// CheckText returns an error message if the JSON string s cannot be stored, and otherwise "". The raw parameter is the
// same string before JSON decoding.
func CheckText(s string, raw []byte) string {
	switch {
	case strings.Contains(s, "\x00"):
		return "The text contains a NUL character (\\u0000), which cannot be stored. Remove it."
	case !utf8.Valid(raw):
		return "The text is not UTF-8. Save the file as UTF-8, or set your program to send UTF-8."
	case strings.ContainsRune(s, utf8.RuneError) && !bytes.ContainsRune(raw, utf8.RuneError) &&
		!bytes.Contains(bytes.ToLower(raw), []byte(`\ufffd`)):
		return "The text contains half of a surrogate pair. Send both halves, or the character itself."
	}
	return ""
}
