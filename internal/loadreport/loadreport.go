// Package loadreport has the parts that the reports of `stockd rush` and `stockd rehearse` share: the style sheet, line
// charts in SVG, and number formats.
package loadreport

import (
	_ "embed"
	"html/template"
	"strconv"
	"time"
)

//go:embed parts.html
var parts string

// MustParse parses a report's template. It may use the templates "style" and "chart", and the function n, which is
// [FormatInt].
func MustParse(text string) *template.Template {
	t := template.New("report").Funcs(template.FuncMap{"n": FormatInt})
	return template.Must(template.Must(t.Parse(parts)).Parse(text))
}

// Round rounds a duration to about three significant digits.
func Round(d time.Duration) time.Duration {
	switch {
	case d >= 10*time.Second:
		return d.Round(100 * time.Millisecond)
	case d >= 100*time.Millisecond:
		return d.Round(time.Millisecond)
	}
	return d.Round(10 * time.Microsecond)
}

// FormatInt formats n with thousands separators.
func FormatInt(n int) string {
	if n < 0 {
		return "-" + FormatInt(-n)
	}
	text := strconv.Itoa(n)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}
