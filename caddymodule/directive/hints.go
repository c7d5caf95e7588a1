package directive

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

var (
	groupedDigits = regexp.MustCompile(`^[1-9]\d{0,2}([,.'_ ]\d{3})+$`)
	decimalComma  = regexp.MustCompile(`^\d+,\d+$`)
	abbreviated   = regexp.MustCompile(`^\d+(\.\d+)?[kKM]$`)
	nonDigit      = regexp.MustCompile(`\D`)
	rateWithUnit  = regexp.MustCompile(`(?i)^(\d+(?:\.\d+)?) ?(?:r?/ ?|per )([smh])(?:ec|econd|in|inute|r|our)?$`)
)

// NumberHint returns advice to append to the error for an invalid whole number, or "" if it has none.
func NumberHint(text string) string {
	switch {
	case groupedDigits.MatchString(text):
		return ", without commas or other separators: write " + nonDigit.ReplaceAllString(text, "")
	case abbreviated.MatchString(text):
		return ", in digits only"
	case strings.ContainsAny(text, ",."):
		return ", without commas or decimals"
	}
	return ""
}

// RateHint returns advice to append to the error for an invalid rate per second, or "" if it has none.
func RateHint(text string) string {
	if m := rateWithUnit.FindStringSubmatch(text); m != nil {
		n, _ := strconv.ParseFloat(m[1], 64)
		n /= map[string]float64{"s": 1, "m": 60, "h": 3600}[strings.ToLower(m[2])]
		if n == 0 {
			return ""
		}
		rounded, _ := strconv.ParseFloat(fmt.Sprintf("%.6g", n), 64)
		return ", in visitors per second and without a unit: write " + strconv.FormatFloat(rounded, 'f', -1, 64)
	}
	switch {
	case groupedDigits.MatchString(text), abbreviated.MatchString(text):
		return NumberHint(text)
	case decimalComma.MatchString(text):
		return ", with a decimal point: write " + strings.Replace(text, ",", ".", 1)
	case strings.Contains(text, "/"):
		return ", in visitors per second and without a unit"
	}
	return ""
}

// wantMoment describes the format of a time. If text is a date or a local time, the example is built from it.
func wantMoment(text string) string {
	for _, layout := range []string{time.DateTime, "2006-01-02 15:04", time.DateOnly} {
		if at, err := time.Parse(layout, strings.Replace(text, "T", " ", 1)); err == nil {
			return fmt.Sprintf("a time with its zone and without spaces: write %[1]sZ for UTC, or add your offset, "+
				"as in %[1]s+01:00", at.Format("2006-01-02T15:04:05"))
		}
	}
	return "a time with its zone, such as 2026-12-01T10:00:00+01:00"
}
