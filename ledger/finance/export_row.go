package finance

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"

	"ticketrush/ledger/money"
)

// rowWriter appends one row to a buffer. A nil cell is NULL.
type rowWriter func(b []byte, k *exportKind, cells [][]byte) []byte

// appendCSV appends a row as in RFC 4180.
func appendCSV(b []byte, k *exportKind, cells [][]byte) []byte {
	for i, c := range k.columns {
		if i > 0 {
			b = append(b, ',')
		}
		switch cell := cells[i]; c.format {
		case asText, asDay, asNamed:
			b = appendCell(b, cell)
		case asNumber, asFlag:
			b = append(b, cell...)
		case asMinor:
			b = append(append(b, cell...), ',')
			b = appendAmount(b, cell, cells[k.currencyAt])
		case asTime:
			b = appendTime(b, cell)
		}
	}
	return append(b, '\r', '\n')
}

// appendCell appends a string as a CSV field. To prevent formula injection, it prefixes an apostrophe if a spreadsheet
// would read the string as a formula.
func appendCell(b, cell []byte) []byte {
	return appendQuoted(b, cell, len(cell) > 0 && strings.IndexByte("=+-@\t\r", cell[0]) >= 0)
}

// needQuotes lists the characters that make a CSV field need quotes. It includes all common separators, because a
// spreadsheet may split on a different separator than the file uses.
const needQuotes = ",;\t|\"\r\n"

// appendQuoted appends a string as a CSV field, quoted if necessary and optionally prefixed with an apostrophe.
func appendQuoted(b, cell []byte, apostrophe bool) []byte {
	quoted := bytes.ContainsAny(cell, needQuotes)
	if quoted {
		b, cell = append(b, '"'), bytes.ReplaceAll(cell, []byte(`"`), []byte(`""`))
	}
	if apostrophe {
		b = append(b, '\'')
	}
	if b = append(b, cell...); quoted {
		b = append(b, '"')
	}
	return b
}

// appendAmount appends an amount, converted from minor to major units.
func appendAmount(b, minor, currency []byte) []byte {
	n, err := strconv.ParseInt(string(minor), 10, 64)
	if err != nil {
		return b // NULL
	}
	return money.Append(b, n, string(currency))
}

// appendTime converts a time in UTC from Postgres, 2006-01-02 15:04:05.999999+00, to RFC 3339.
func appendTime(b, cell []byte) []byte {
	cell = bytes.TrimSuffix(cell, []byte("+00"))
	if len(cell) < len("2006-01-02 15") {
		return append(b, cell...) // NULL, or infinity
	}
	at := len(b) + len("2006-01-02")
	b = append(append(b, cell...), 'Z')
	b[at] = 'T'
	return b
}

// appendJSON appends a row as an object on one line. Amounts in major units are strings, so that readers do not
// convert them to floats.
func appendJSON(b []byte, k *exportKind, cells [][]byte) []byte {
	b = append(b, '{')
	for i, c := range k.columns {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(append(append(b, '"'), c.name...), '"', ':')
		switch cell := cells[i]; {
		case cell == nil:
			b = append(b, "null"...)
		case c.format <= asNamed:
			text, _ := json.Marshal(string(cell)) // marshalling a string cannot fail
			b = append(b, text...)
		case c.format == asTime:
			b = append(appendTime(append(b, '"'), cell), '"')
		default:
			b = append(b, cell...)
		}
		if c.format == asMinor && cells[i] != nil {
			b = append(append(append(b, `,"`...), strings.TrimSuffix(c.name, "_minor")...), `":"`...)
			b = append(appendAmount(b, cells[i], cells[k.currencyAt]), '"')
		}
	}
	return append(b, '}', '\n')
}

// csvHeader returns the header line of a CSV export.
func csvHeader(k *exportKind) []byte {
	var names []string
	for _, c := range k.columns {
		names = append(names, c.name)
		if c.format == asMinor {
			names = append(names, strings.TrimSuffix(c.name, "_minor"))
		}
	}
	return []byte(strings.Join(names, ",") + "\r\n")
}
