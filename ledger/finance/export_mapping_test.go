package finance

import (
	"bytes"
	"maps"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"
)

func TestReadAccountMap(t *testing.T) {
	t.Parallel()
	m, warnings, err := ReadAccountMap(strings.NewReader("Chart of accounts 2026\r\n\r\nAccount;Maps to;Name;Note\r\n" +
		"2400;0990;Z\xfcge\r\n2400:07;'0991\r\n2300;1770\r\n2300:07:00;1771\r\n'2300:5,50 %;1772\r\n1100:Stripe;A-1\r\n"))
	if err != nil || len(warnings) != 1 || m.names["0990"] != "Züge" {
		t.Fatalf("got %+v, warnings %q, %v", m, warnings, err)
	}
	for account, want := range map[string]string{"2400:1": "0990", "2400:7": "0991", "2300": "1770", "2300:19": "1770",
		"2300:7": "1771", "2300:5.5": "1772", "1100:stripe": "A-1", "1100:desk": "", "1200": ""} {
		if got := m.target(account); got != want {
			t.Errorf("the target of %s is %q, want %q", account, got, want)
		}
	}
}

func TestReadAccountMapRejectsRows(t *testing.T) {
	t.Parallel()
	for row, want := range map[string]string{
		"2300:19.0,1":                      "is already mapped in line 2",
		"2300:190,1":                       "tax rate from 0 to 100",
		"2300:100.5,1":                     "tax rate from 0 to 100",
		"2300:-7,1":                        "tax rate from 0 to 100",
		"2300:7.1234,1":                    "tax rate from 0 to 100",
		"2400:gala,1":                      "number of an event",
		"2200:,1":                          "provider or organiser",
		"1200:1,1":                         "has no subaccounts",
		"9999,1":                           "is not an account of the ledger",
		",1":                               "is empty",
		"1200,":                            "enter your account for 1200",
		"1200,#REF!":                       "spreadsheet error",
		"1200," + strings.Repeat("1", 101): "at most 100 characters",
	} {
		_, _, err := ReadAccountMap(strings.NewReader("account,target\n2300:19,1776\n" + row + "\n"))
		if err == nil || !strings.HasPrefix(err.Error(), "line 3") || !strings.Contains(err.Error(), want) {
			t.Errorf("%.20s: got %v, want line 3 and %q", row, err, want)
		}
	}
	for file, want := range map[string]string{"account,target\n": "no rows", "account\n1200\n": "no column target",
		"account,target\n1000,\n1100,\n":           "the column target is empty",
		strings.Repeat("\n", AccountMapBytesMax+1): "larger than 2 MB"} {
		if _, _, err := ReadAccountMap(strings.NewReader(file)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.20q: got %v, want %q", file, err, want)
		}
	}
}

func TestAccountMapKeepsLeadingZerosOfWorkbook(t *testing.T) {
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	f := excelize.NewFile()
	defer f.Close()
	for cell, row := range map[string][]any{"A1": {"account", "target"}, "A2": {1000, 420}, "A3": {1200, "0043"},
		"A4": {2500, 44}} {
		must(f.SetSheetRow("Sheet1", cell, &row))
	}
	format := "00000"
	padded, err := f.NewStyle(&excelize.Style{CustomNumFmt: &format})
	must(err)
	must(f.SetCellStyle("Sheet1", "B2", "B2", padded))
	file, err := f.WriteToBuffer()
	must(err)
	m, _, err := ReadAccountMap(bytes.NewReader(file.Bytes()))
	must(err)
	if want := map[string]string{"1000": "00420", "1200": "0043", "2500": "44"}; !maps.Equal(m.targets, want) {
		t.Errorf("got %v, want %v", m.targets, want)
	}
}
