package finance

import (
	"context"
	"database/sql"
	"strconv"
	"strings"
	"time"

	"ticketrush/ledger/money"

	"ticketrush/ledger/db"
)

// sheet formats rows for spreadsheets: amounts in major units, times in the business's time zone, and names next to
// account numbers and slugs.
type sheet struct {
	kind  *exportKind
	zone  *time.Location
	names map[string]string // of accounts and events
}

// Cell types other than string and nil. Numbers are exact decimal strings.
type (
	amount    string
	number    string
	localTime time.Time // wall-clock time in the business's zone, stored as UTC
	date      time.Time
)

// newSheet loads the names of accounts and events.
func (d *Service) newSheet(ctx context.Context, tx *sql.Tx, k *exportKind, at time.Time) (*sheet, error) {
	zone, err := d.zone(ctx, tx, at)
	if err != nil {
		return nil, err
	}
	s := &sheet{kind: k, zone: zone, names: map[string]string{}}
	accounts, err := db.New(tx).AccountNames(ctx)
	if err != nil {
		return nil, err
	}
	for _, a := range accounts {
		s.names[a.Account] = a.Name
	}
	events, err := db.New(tx).EventNames(ctx)
	for _, e := range events {
		s.names[e.Slug] = e.Name
	}
	return s, err
}

// head returns the titles of the columns.
func (s *sheet) head() []string {
	var titles []string
	for _, c := range s.kind.columns {
		title := strings.ReplaceAll(strings.TrimSuffix(c.name, "_minor"), "_", " ")
		if c.format == asTime {
			title += " (" + s.zone.String() + ")"
		}
		titles = append(titles, title)
		if c.format == asNamed {
			titles = append(titles, title+" name")
		}
	}
	return titles
}

// cells appends the cells of a row.
func (s *sheet) cells(to []any, row [][]byte) []any {
	for i, c := range s.kind.columns {
		text := string(row[i])
		if row[i] == nil {
			to = append(to, nil)
			if c.format == asNamed {
				to = append(to, nil)
			}
			continue
		}
		switch c.format {
		case asNumber:
			to = append(to, number(text))
		case asMinor:
			to = append(to, majorUnits(text, string(row[s.kind.currencyAt])))
		case asTime:
			at, err := time.Parse("2006-01-02 15:04:05-07", text) // it also accepts a fraction
			if err != nil {
				to = append(to, text) // infinity
				continue
			}
			to = append(to, wallClock(at.In(s.zone)))
		case asDay:
			at, err := time.Parse(day, text)
			if err != nil {
				to = append(to, text)
				continue
			}
			to = append(to, date(at))
		case asNamed:
			to = append(to, text, s.names[text])
		default:
			to = append(to, text)
		}
	}
	return to
}

func wallClock(at time.Time) localTime {
	return localTime(time.Date(at.Year(), at.Month(), at.Day(), at.Hour(), at.Minute(), at.Second(), 0, time.UTC))
}

// majorUnits converts an amount from minor to major units. For an unknown currency it returns a string with the amount
// in minor units.
func majorUnits(minor, currency string) any {
	n, err := strconv.ParseInt(minor, 10, 64)
	if err != nil {
		return minor
	}
	text := money.Format(n, currency)
	if _, err := money.Exponent(currency); err != nil {
		return text
	}
	return amount(text)
}
