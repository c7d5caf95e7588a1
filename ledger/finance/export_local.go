package finance

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// locale is the CSV dialect that a spreadsheet expects when it opens a file. Locales with a decimal comma separate
// fields with semicolons.
type locale struct {
	point, comma string
	date         string // layout
}

// locales is keyed by language, or by language and country where a country differs.
var locales = func() map[string]locale {
	m := map[string]locale{"de-ch": {".", ";", "02.01.2006"}, "de-li": {".", ";", "02.01.2006"}}
	for names, layout := range map[string]string{
		"cs de fi nb no pl ru sk tr uk hr sl bg ro et lv": "02.01.2006", "es fr it pt el ca vi id": "02/01/2006",
		"da nl pt-pt": "02-01-2006", "sv lt fr-ca": "2006-01-02", "nl-be": "02/01/2006",
	} {
		for _, name := range strings.Fields(names) {
			m[name] = locale{",", ";", layout}
		}
	}
	for names, layout := range map[string]string{
		"en-us": "01/02/2006", "en-gb en-ie en-au en-nz en-in es-mx": "02/01/2006",
		"en-ca zh ko": "2006-01-02", "ja": "2006/01/02",
	} {
		for _, name := range strings.Fields(names) {
			m[name] = locale{".", ",", layout}
		}
	}
	return m
}()

// findLocale returns the locale with a name such as de-DE, de_DE.UTF-8 or de.
func findLocale(name string) (locale, error) {
	tag, _, _ := strings.Cut(strings.ToLower(strings.ReplaceAll(name, "_", "-")), ".")
	if l, ok := locales[tag]; ok {
		return l, nil
	}
	language, _, _ := strings.Cut(tag, "-")
	if l, ok := locales[language]; ok {
		return l, nil
	}
	var known []string
	for n := range locales {
		known = append(known, n)
	}
	slices.Sort(known)
	return locale{}, fmt.Errorf("%w: there is no locale %q; there are %s, and others of these languages", ErrExport,
		name, strings.Join(known, ", "))
}

// notText matches strings that a spreadsheet would read as a formula, number or date, and that need a leading
// apostrophe. Japanese versions also start formulas with full-width signs. Whole numbers look the same either way, and
// are exempt.
var (
	notText     = regexp.MustCompile(`^(?:[=+\-@\t\r＝＋－＠]|[0-9][0-9.,:/ eE+-]*$)`)
	wholeNumber = regexp.MustCompile(`^[1-9][0-9]{0,14}$`)
)

// localRows returns a writer of rows for a locale.
func localRows(s *sheet, l locale) (head []byte, row rowWriter) {
	var cells []any
	return l.head(s.head()), func(b []byte, _ *exportKind, from [][]byte) []byte {
		cells = s.cells(cells[:0], from)
		return l.appendRow(b, cells)
	}
}

// head returns the CSV header line. It starts with a byte order mark, which Excel needs to read UTF-8.
func (l locale) head(titles []string) []byte {
	head := []byte("\ufeff")
	for i, title := range titles {
		if i > 0 {
			head = append(head, l.comma...)
		}
		head = appendText(head, title)
	}
	return append(head, '\r', '\n')
}

func (l locale) appendRow(b []byte, cells []any) []byte {
	for i, c := range cells {
		if i > 0 {
			b = append(b, l.comma...)
		}
		switch c := c.(type) {
		case string:
			b = appendText(b, c)
		case amount:
			b = append(b, strings.Replace(string(c), ".", l.point, 1)...)
		case number:
			b = append(b, strings.Replace(string(c), ".", l.point, 1)...)
		case localTime:
			b = time.Time(c).AppendFormat(b, l.date+" 15:04:05")
		case date:
			b = time.Time(c).AppendFormat(b, l.date)
		}
	}
	return append(b, '\r', '\n')
}

// appendText appends a string, escaped so that a spreadsheet does not read it as a formula, number or date.
func appendText(b []byte, text string) []byte {
	return appendQuoted(b, []byte(text), notText.MatchString(text) && !wholeNumber.MatchString(text))
}
