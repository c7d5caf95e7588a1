package rest

import (
	"regexp"
	"slices"

	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
)

// ValueOr returns *p, or the given default if p is nil.
func ValueOr[T any](p *T, otherwise T) T {
	if p == nil {
		return otherwise
	}
	return *p
}

// CheckLength returns the text in Unicode normalization form NFC. It adds an error to f unless the length in characters
// is in the range [lo, hi].
func (t Text) CheckLength(pointer string, lo, hi int, f *problem.FieldErrors) string {
	if n := t.Length(); n < lo || n > hi {
		f.Add(pointer, "Must have %d to %d characters.", lo, hi)
	}
	return t.String()
}

// IsSlug reports whether text is a valid slug for an event or organiser.
func IsSlug(text string) bool { return slugPattern.MatchString(text) }

// OperatorSeries is the invoice series of events without an organiser. Other series have their organiser's name.
const OperatorSeries = "house"

// CheckOrganiser rejects OperatorSeries as the name of a new organiser, who would otherwise share the operator's
// invoice series and issuer details. An existing organiser with that name may keep it.
func (s *Shared) CheckOrganiser(by Key, name string, f *problem.FieldErrors) {
	if name == OperatorSeries && by.Organiser != name &&
		!slices.ContainsFunc(s.Node.Catalog().Events(), func(e *node.Event) bool { return e.Organiser == name }) {
		f.Add("/organiser", "%q is the operator's invoice series. Choose another name, or omit the organiser.", name)
	}
}

// amountMax is the largest amount of money in a request, in minor units.
const amountMax = 1_000_000_000_000

// NameMax is the maximum length of a name, in characters.
const NameMax = 200

var slugPattern = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,62}$`)

// RoomNamePattern matches the name of a waiting room, or the empty string.
var RoomNamePattern = regexp.MustCompile(`^([a-z0-9][a-z0-9-]{0,31})?$`)

// StringValue returns *s, or "" if s is nil.
func StringValue(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}
