package finance

import (
	"bytes"
	"encoding/csv"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"
)

// sampleSheet returns a sheet with a column of each type.
func sampleSheet(t *testing.T) *sheet {
	t.Helper()
	zone, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	k := exportKind{columns: []column{{"id", asNumber}, {"day", asDay}, {"note", asText}, {"event", asNamed},
		{"currency", asText}, {"amount_minor", asMinor}, {"sold_at", asTime}}}
	k.currencyAt = k.currencyColumn()
	return &sheet{kind: &k, zone: zone, names: map[string]string{"gala": "Frühlingsfest; Gala"}}
}

func TestCSVForALocale(t *testing.T) {
	t.Parallel()
	s := sampleSheet(t)
	for name, want := range map[string]string{
		"de-DE":       "7;30.10.2026;Empore süd;gala;\"Frühlingsfest; Gala\";EUR;-1234,50;31.10.2026 00:30:00",
		"de_CH.UTF-8": "7;30.10.2026;Empore süd;gala;\"Frühlingsfest; Gala\";EUR;-1234.50;31.10.2026 00:30:00",
		"fr":          "7;30/10/2026;Empore süd;gala;\"Frühlingsfest; Gala\";EUR;-1234,50;31/10/2026 00:30:00",
		"en-US":       "7,10/30/2026,Empore süd,gala,\"Frühlingsfest; Gala\",EUR,-1234.50,10/31/2026 00:30:00",
		"sv-SE":       "7;2026-10-30;Empore süd;gala;\"Frühlingsfest; Gala\";EUR;-1234,50;2026-10-31 00:30:00",
	} {
		l, err := findLocale(name)
		if err != nil {
			t.Fatal(err)
		}
		head, row := localRows(s, l)
		titles := strings.Join([]string{"id", "day", "note", "event", "event name", "currency", "amount",
			"sold at (Europe/Berlin)"}, l.comma)
		if got := string(head); got != "\ufeff"+titles+"\r\n" {
			t.Errorf("%s: titles %q", name, got)
		}
		got := string(row(nil, nil, cells("7", "2026-10-30", "Empore süd", "gala", "EUR", "-123450",
			"2026-10-30 23:30:00.123456+00")))
		if got != want+"\r\n" {
			t.Errorf("%s\n got %q\nwant %q", name, got, want)
		}
	}
	for _, name := range []string{"xx", "en", "german", ""} {
		if _, err := findLocale(name); !errors.Is(err, ErrExport) {
			t.Errorf("%q: %v", name, err)
		}
	}
}

// Strings that a spreadsheet would read as a formula, number or date are prefixed with an apostrophe.
func TestLocalCSVEscapesNonTextLookalikes(t *testing.T) {
	t.Parallel()
	s := sampleSheet(t)
	l, err := findLocale("de")
	if err != nil {
		t.Fatal(err)
	}
	_, row := localRows(s, l)
	for text, want := range map[string]string{
		"=1+1": "'=1+1", "+49 30 1": "'+49 30 1", "-cmd": "'-cmd", "@sum": "'@sum", "\t=1": "'\t=1", "＝1": "'＝1",
		"1-12": "'1-12", "00123": "'00123", "12e45678": "'12e45678", "3,50": "'3,50",
		"2400:27": "'2400:27", "1200": "1200",
		"N-1-9": "N-1-9", "3 Seats": "3 Seats", "a;\"b\"\r\nc": "a;\"b\"\r\nc", "": "",
	} {
		r := csv.NewReader(bytes.NewReader(row(nil, nil, cells("1", "2026-10-30", text, "gala", "EUR", "1", "NULL"))))
		r.Comma = ';'
		got, err := r.Read()
		if err != nil || strings.ReplaceAll(got[2], "\n", "\r\n") != want && got[2] != want {
			t.Errorf("%q is written as %q, want %q (%v)", text, got, want, err)
		}
	}
}

// TestWorkbook checks that numbers, dates and strings keep their types, and that rows beyond the limit go to the next
// sheet.
func TestWorkbook(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	b, err := newWorkbook(sampleSheet(t), "orders", &out)
	if err != nil {
		t.Fatal(err)
	}
	defer b.close()
	b.maxRows = 3
	for _, amount := range []string{"-123450", "5", "9007199254740993"} {
		if err := b.row(cells("7", "2026-10-30", "=1+1", "gala", "EUR", amount, "2026-10-30 23:30:00.5+00")); err != nil {
			t.Fatal(err)
		}
	}
	if err := b.row(cells("8", "2026-10-30", "NULL", "NULL", "KWD", "NULL", "infinity")); err != nil {
		t.Fatal(err)
	}
	if err := b.end(); err != nil {
		t.Fatal(err)
	}
	f, err := excelize.OpenReader(&out)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if got := f.GetSheetList(); !slices.Equal(got, []string{"orders", "orders 2"}) {
		t.Fatalf("sheets %q", got)
	}
	raw, err := f.GetRows("orders", excelize.Options{RawCellValue: true})
	if err != nil || len(raw) != 3 || !slices.Equal(raw[1],
		[]string{"7", "46325", "=1+1", "gala", "Frühlingsfest; Gala", "EUR", "-1234.5", "46326.020833333336"}) {
		t.Errorf("%q, %v", raw, err)
	}
	for cell, want := range map[string]excelize.CellType{"A2": excelize.CellTypeUnset, "C2": excelize.CellTypeInlineString,
		"G2": excelize.CellTypeUnset, "H2": excelize.CellTypeUnset} {
		if got, err := f.GetCellType("orders", cell); err != nil || got != want {
			t.Errorf("%s has the type %v, want %v (%v)", cell, got, want, err)
		}
	}
	if got, err := f.GetCellFormula("orders", "C2"); err != nil || got != "" {
		t.Errorf("a text became the formula %q, %v", got, err)
	}
	if got, err := f.GetCellValue("orders", "G2"); err != nil || got != "-1,234.50" {
		t.Errorf("an amount is shown as %q, %v", got, err)
	}
	more, err := f.GetRows("orders 2", excelize.Options{RawCellValue: true})
	if err != nil || len(more) != 3 || more[1][6] != "90071992547409.93" || more[2][0] != "8" {
		t.Errorf("%q, %v", more, err)
	}
}
