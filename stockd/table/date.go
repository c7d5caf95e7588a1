package table

import (
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// datePattern matches a date with or without a time of day, as spreadsheets write them.
var datePattern = regexp.MustCompile(`^(\d{1,4})([-./])(\d{1,2})([-./])(\d{1,4})` +
	`(?:(?:T|,? +)(\d{1,2}):(\d{2})(?::(\d{2})(?:[.,](\d{1,9}))?)?` +
	`(?: ?([AaPp])\.?[Mm]\.?)?(?: ?(Z|UTC|GMT|[+-]\d{2}:?(?:\d{2})?))?)?$`)

// serial matches a spreadsheet's date serial number between about 2009 and 2064.
var serial = regexp.MustCompile(`^[45]\d{4}(?:[.,]\d+)?$`)

const wantTime = "is not a time: write it as 2026-06-03 10:00:00"

// date is a parsed date and time of day. The swap field is set if day and month may be transposed.
type date struct {
	year, month, day int
	swap             bool
	dayFirst         bool // certain, because the first number is above 12
	monthFirst       bool
	clock            [4]int         // hour, minute, second, nanosecond
	zone             *time.Location // nil if the text names no time zone
}

// parseDate parses a date without the context of its column. The second result is an error message, or empty on
// success.
func parseDate(text string) (d date, why string) {
	m := datePattern.FindStringSubmatch(numericDate(Digits(strings.TrimPrefix(text, dateMark))))
	if m == nil || m[2] != m[4] {
		return d, wantTime
	}
	first, _ := strconv.Atoi(m[1])
	second, _ := strconv.Atoi(m[3])
	third, _ := strconv.Atoi(m[5])
	switch {
	case len(m[1]) == 4 && len(m[5]) <= 2:
		d.year, d.month, d.day = first, second, third
	case len(m[1]) <= 2 && (len(m[5]) == 4 || len(m[5]) == 2 && m[2] != "-"):
		d.year, d.month, d.day = third, second, first
		if len(m[5]) == 2 {
			d.year += 2000
		}
		if m[2] != "." { // 6/3/2026: Americans write the month first
			d.dayFirst, d.monthFirst = first > 12, second > 12
			d.swap = first <= 12 && second <= 12 && first != second
			if d.monthFirst {
				d.month, d.day = first, second
			}
		}
	default:
		return d, wantTime
	}
	day := time.Date(d.year, time.Month(d.month), d.day, 0, 0, 0, 0, time.UTC)
	if day.Day() != d.day || int(day.Month()) != d.month {
		return d, "is a day that does not exist"
	}
	if m[6] != "" && !d.readClock(m[6:]) {
		return d, wantTime
	}
	return d, ""
}

var (
	dayMonth  = regexp.MustCompile(`^(\d{1,2})[-. ]{1,2}` + month + `\p{L}*[-. ]{1,2}(\d{4}|\d{2})\b`)
	monthDay  = regexp.MustCompile(`^` + month + `\p{L}*[. ]{1,2}(\d{1,2}),? (\d{4})\b`)
	monthKeys = map[string]string{
		"jan": "1", "feb": "2", "mar": "3", "mär": "3", "mrz": "3", "apr": "4", "mai": "5", "may": "5", "jun": "6",
		"jul": "7", "aug": "8", "sep": "9", "okt": "10", "oct": "10", "nov": "11", "dez": "12", "dec": "12",
	}
)

// numericDate rewrites a date with a month name, such as 3-Jun-26 or June 3, 2026, as day.month.year.
func numericDate(text string) string {
	if !strings.ContainsFunc(text[:min(len(text), 5)], unicode.IsLetter) {
		return text
	}
	day, name, year := 1, 2, 3
	m := dayMonth.FindStringSubmatch(text)
	if m == nil {
		day, name = 2, 1
		m = monthDay.FindStringSubmatch(text)
	}
	if m == nil {
		return text
	}
	return m[day] + "." + monthKeys[strings.ToLower(m[name])] + "." + m[year] + text[len(m[0]):]
}

// readClock sets the time of day from the regexp submatches in m: hour, minute, second, fraction of a second, AM/PM
// letter and time zone. It reports whether they are valid.
func (d *date) readClock(m []string) bool {
	hour, _ := strconv.Atoi(m[0])
	minute, _ := strconv.Atoi(m[1])
	second, _ := strconv.Atoi("0" + m[2])
	nanos, _ := strconv.Atoi((m[3] + "000000000")[:9])
	if m[4] != "" {
		if hour < 1 || hour > 12 {
			return false
		}
		hour %= 12
		if strings.EqualFold(m[4], "p") {
			hour += 12
		}
	}
	if hour > 23 || minute > 59 || second > 59 {
		return false
	}
	d.clock = [4]int{hour, minute, second, nanos}
	switch zone := m[5]; {
	case zone == "":
	case zone[0] == '+' || zone[0] == '-':
		digits := strings.Replace(zone[1:], ":", "", 1) + "00"
		hours, _ := strconv.Atoi(digits[:2])
		minutes, _ := strconv.Atoi(digits[2:4])
		east := (hours*60 + minutes) * 60
		if zone[0] == '-' {
			east = -east
		}
		d.zone = time.FixedZone("", east)
	default:
		d.zone = time.UTC
	}
	return true
}

// time parses a date from column i. For an ambiguous date such as 6/3/2026, the table's other dates determine whether
// the day or the month comes first.
func (t *table) time(i int, text string, zone *time.Location) (at time.Time, why string) {
	if text == "" {
		return at, "is empty: a time is needed"
	}
	if why := corruption(text); why != "" && why != isDated {
		return at, why
	}
	d, why := parseDate(t.document.convertSerial(text))
	if why != "" && serial.MatchString(text) {
		why = "is a spreadsheet's date serial number: format the column as a date and save the file again"
	}
	if why != "" {
		return at, why
	}
	if d.swap {
		style := t.style(i)
		if style.dayFirst == style.monthFirst {
			return at, "can be read with the day or the month first: write it as 2026-06-03 10:00:00, " +
				"or fetch the file again and do not save it with a spreadsheet"
		}
		if style.monthFirst {
			d.month, d.day = d.day, d.month
		}
	}
	if d.zone != nil {
		zone = d.zone
	}
	c := d.clock
	return time.Date(d.year, time.Month(d.month), d.day, c[0], c[1], c[2], c[3], zone), ""
}
