package table

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

var (
	signs    = strings.NewReplacer("−", "-", "–", "-", "‒", "-", "﹣", "-", "－", "-", "＋", "+", "．", ".", "，", ",")
	grouped  = regexp.MustCompile(`^\d{1,3}(?:[ '’]\d{3})+(?:[.,]\d*)?$`)
	ungroup  = strings.NewReplacer(" ", "", "'", "", "’", "")
	exponent = regexp.MustCompile(`^\d([.,]\d+)?[eE][+-]?\d{1,3}$`)
)

const wantNumber = "is not a number: write it as 1234.50"

// Digits replaces full-width, Arabic-Indic and Persian digits with ASCII digits.
func Digits(text string) string {
	return strings.Map(func(r rune) rune {
		for _, zero := range [...]rune{'０', '\u0660', '\u06f0'} {
			if r >= zero && r <= zero+9 {
				return '0' + r - zero
			}
		}
		return r
	}, text)
}

// number is a parsed number.
type number struct {
	negative bool
	whole    string
	fraction string
	mark     byte // '.' or ',' if it could be a thousands or a decimal separator; else 0
	decimal  byte // the decimal separator, if it is unambiguous; else 0
}

// parseNumber parses a number without the context of its column. The second result is an error message, or empty on
// success.
func parseNumber(text string) (n number, why string) {
	text = signs.Replace(Digits(text))
	text, n.negative = strings.CutPrefix(text, "-")
	if !n.negative {
		text = strings.TrimPrefix(text, "+")
	}
	text = strings.TrimSpace(text)
	if exponent.MatchString(text) {
		return n.scientific(text)
	}
	divided := grouped.MatchString(text)
	if divided {
		text = ungroup.Replace(text)
	}
	last := strings.LastIndexAny(text, ".,")
	if last < 0 {
		n.whole = text
	} else {
		n.whole, n.fraction = text[:last], text[last+1:]
		before := strings.IndexAny(n.whole, ".,")
		switch {
		case before < 0 && !divided && len(n.fraction) == 3 && len(n.whole) >= 1 && len(n.whole) <= 3 && n.whole[0] != '0':
			n.mark = text[last]
		case before < 0:
			n.decimal = text[last]
		case divided || !isGrouped(n.whole, n.whole[before]):
			return n, wantNumber
		case n.whole[before] != text[last]: // 1.234,50
			n.decimal = text[last]
			n.whole = strings.ReplaceAll(n.whole, n.whole[before:before+1], "")
		case len(n.fraction) == 3: // 1.234.567
			n.decimal = '.' + ',' - text[last]
			n.whole, n.fraction = strings.ReplaceAll(n.whole, text[last:last+1], "")+n.fraction, ""
		default:
			return n, wantNumber
		}
	}
	if n.whole == "" && n.fraction != "" {
		n.whole = "0"
	}
	if !isDigits(n.whole) || n.fraction != "" && !isDigits(n.fraction) {
		return n, wantNumber
	}
	return n, ""
}

func (n number) scientific(text string) (number, string) {
	value, err := strconv.ParseFloat(strings.Replace(text, ",", ".", 1), 64)
	if err != nil {
		return n, wantNumber
	}
	n.whole, n.fraction, _ = strings.Cut(strconv.FormatFloat(value, 'f', -1, 64), ".")
	return n, ""
}

// Decimal normalises a number such as "1234.50", "50,00" or "1.234,50" to a form with a decimal point and no thousands
// separators. It returns an error for an ambiguous number such as "1.234".
func Decimal(text string) (string, error) {
	n, why := parseNumber(strings.TrimSpace(text))
	switch {
	case why != "":
		return "", fmt.Errorf("%q %s", text, why)
	case n.mark != 0:
		return "", fmt.Errorf("%q can be read with thousands or with decimals: write thousands without a mark, %s", text,
			n.whole+n.fraction)
	}
	return n.String(), nil
}

// isGrouped reports whether the separator divides a number's integer part into groups of three digits.
func isGrouped(whole string, mark byte) bool {
	groups := strings.Split(whole, string(mark))
	for i, g := range groups {
		if !isDigits(g) || len(g) > 3 || i > 0 && len(g) != 3 {
			return false
		}
	}
	return true
}

func (n number) String() string {
	text := n.whole
	if n.fraction != "" {
		text += "." + n.fraction
	}
	if n.negative {
		text = "-" + text
	}
	return text
}

// decimal parses a number from column i. Whether the separator in 1.234 is a thousands or a decimal separator is
// decided by these rules, in order:
//
//   - The column's other numbers show the notation.
//   - Comma-separated files use a decimal point, and semicolon-separated files a decimal comma.
//   - It is a decimal separator if the usual parameter is true, meaning that such amounts have three decimals.
//
// Numbers in a workbook always use a decimal point.
func (t *table) decimal(i int, text string, usual bool) (value, why string) {
	if text == "" {
		return "", "is empty: a number is needed"
	}
	if why := corruption(text); why != "" {
		return "", why
	}
	n, why := parseNumber(text)
	if why != "" || n.mark == 0 {
		return n.String(), why
	}
	style := t.style(i)
	point, comma := style.point, style.comma
	switch separator := t.document.separator(); {
	case separator == 0:
		point = n.mark == '.'
	case !point && !comma && Digits(text) == text: // the style is learned from ASCII digits only
		point = n.mark == '.' && separator == ','
		comma = n.mark == ',' && separator == ';'
	}
	if point == comma && usual {
		return n.String(), ""
	}
	if point == comma {
		return "", fmt.Sprintf("can be read with thousands or with decimals: write %[1]s%[2]s or %[1]s%[3]c%[2]s0",
			n.whole, n.fraction, n.mark)
	}
	if point != (n.mark == '.') {
		n.whole, n.fraction = n.whole+n.fraction, ""
	}
	return n.String(), ""
}
