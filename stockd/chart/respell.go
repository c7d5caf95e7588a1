package chart

import (
	"strings"

	"ticketrush/stockd/table"
)

// respelling contains name corrections that can be determined only after reading a whole seat list, and that require a
// second pass. A list with consistent names needs none.
type respelling struct {
	names map[[2]string]string // (column, spelling) → preferred spelling from a later line

	ascii, other  map[string]bool // per column, whether labels use ASCII or other digits
	otherInNumber bool            // a coordinate or a capacity has non-ASCII digits
}

func (s *respelling) needed() bool { return len(s.names) > 0 || s.convertsDigits() }

// convertsDigits reports whether non-ASCII digits in row and seat names should be converted to ASCII. Such digits are
// assumed to be accidental if the row or seat column also contains ASCII digits, or if numeric cells contain non-ASCII
// digits too.
func (s *respelling) convertsDigits() bool {
	return s.otherInNumber || s.ascii["row"] && s.other["row"] || s.ascii["seat"] && s.other["seat"]
}

func (s *respelling) seeNumber(text string) {
	s.otherInNumber = s.otherInNumber || table.Digits(text) != text
}

func (s *respelling) seeLabel(column, text string) {
	if s.ascii == nil {
		s.ascii, s.other = map[string]bool{}, map[string]bool{}
	}
	s.ascii[column] = s.ascii[column] || strings.ContainsAny(text, "0123456789")
	s.other[column] = s.other[column] || table.Digits(text) != text
}

// prefer records that a spelling such as "Stalls." should be replaced by a plainer one, such as "Stalls", that appears
// on a later line.
func (s *respelling) prefer(column, first, later string) {
	if first == later || nameKey(first) == folded(first) || nameKey(later) != folded(later) {
		return
	}
	if s.names == nil {
		s.names = map[[2]string]string{}
	}
	if key := [2]string{column, first}; s.names[key] == "" {
		s.names[key] = later
	}
}

// respelled returns name with the corrections from the first pass applied.
func (l *listReader) respelled(column, name string, loc *location) string {
	if plain := l.apply.names[[2]string{column, name}]; plain != "" {
		l.warnOnce(column+"="+name, loc, "%q was interpreted as %q", name, plain)
		name = plain
	}
	if plain := table.Digits(name); plain != name && l.apply.convertsDigits() {
		l.warnOnce("digits", loc, "%q was interpreted as %q; the digits of all names were converted alike", name, plain)
		name = plain
	}
	return name
}

// warnOfSimilar warns if name has the same looseKey as a different, earlier name. Row names are compared only within
// section.
func (l *listReader) warnOfSimilar(column, section, name string, loc *location) {
	exact := [2]string{column + "=" + section, name}
	if l.similar[exact] != "" {
		return
	}
	l.similar[exact] = name
	key := [2]string{column + "~" + section, looseKey(name)}
	if first := l.similar[key]; first != "" {
		l.report.warn(loc, "the %s %q was not merged with %q; if they are the same, spell them alike", column, name, first)
		return
	}
	l.similar[key] = name
}

func (l *listReader) warnOnce(key string, loc *location, format string, args ...any) {
	if !l.reported[key] {
		l.reported[key] = true
		l.report.warn(loc, format, args...)
	}
}
