package stocklist

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"
)

func TestReadAcceptsSpreadsheetNotation(t *testing.T) {
	t.Parallel()
	items, warnings, err := Read([]byte("Autumn drop\r\nSKU;Name;Qty;Price;Tax;Shelf\r\nEU42;L\xe4ufer;100;1.139,5;;A\r\n"+
		"\r\n007;;2,0;5,000;0,95;B\r\nTotal;;102;1.144,5;;\r\n"), "EUR")
	want := []Item{{3, "EU42", "Läufer", 100, "1139.50", "0.00", "0.00", "", "", nil},
		{5, "007", "", 2, "5.00", "0.00", "0.95", "", "", nil}}
	if err != nil || !slices.Equal(items, want) {
		t.Errorf("got %+v, %v; want %+v", items, err, want)
	}
	if all := strings.Join(warnings, "\n"); !strings.Contains(all, "Shelf") || !strings.Contains(all, "total") {
		t.Errorf("warnings: %s", all)
	}
}

func TestReadAcceptsWorkbook(t *testing.T) {
	t.Parallel()
	book := excelize.NewFile()
	defer book.Close()
	for i, row := range [][]any{{"SKU", "Name", "Quantity", "Price", "Tax"},
		{4006381333931, "Pen", 1200, 1.15, 139 * 0.19}, {"007", nil, 2.0, 1139.5, math.Nextafter(26.41, 27)}} {
		if err := book.SetSheetRow("Sheet1", fmt.Sprint("A", i+1), &row); err != nil {
			t.Fatal(err)
		}
	}
	file, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	items, _, err := Read(file.Bytes(), "EUR")
	want := []Item{{2, "4006381333931", "Pen", 1200, "1.15", "0.00", "26.41", "", "", nil},
		{3, "007", "", 2, "1139.50", "0.00", "26.41", "", "", nil}}
	if err != nil || !slices.Equal(items, want) {
		t.Errorf("got %+v, %v; want %+v", items, err, want)
	}
}

func TestReadAcceptsTaxRates(t *testing.T) {
	t.Parallel()
	book := excelize.NewFile()
	defer book.Close()
	percent, err := book.NewStyle(&excelize.Style{NumFmt: 10})
	err = errors.Join(err, book.SetSheetRow("Sheet1", "A1", &[]any{"SKU", "Qty", "Price", "VAT rate", "Fee tax rate"}),
		book.SetSheetRow("Sheet1", "A2", &[]any{"A", 1, 5, 0.07, 19}), book.SetCellStyle("Sheet1", "D2", "D2", percent))
	workbook, writeErr := book.WriteToBuffer()
	if err := errors.Join(err, writeErr); err != nil {
		t.Fatal(err)
	}
	const header = "sku;quantity;price;tax rate;tax included\nA;1;5;"
	for file, want := range map[string]string{
		workbook.String(): "0.00 7 19 false", "sku,quantity,price,Tax %\nA,1,5,19\n": "0.00 19  false",
		header + "7,5 %;Yes": "0.00 7.5  true", header + "0,25%;": "0.00 0.25  false",
		header + "190;": "line 2", header + "-7;": "line 2", header + "0,19;": "write 19% or 0.19%",
		header + "19;maybe": "must be yes or no",
	} {
		items, _, err := Read([]byte(file), "EUR")
		got := fmt.Sprint(err)
		for _, i := range items {
			got = fmt.Sprintln(i.Tax, i.TaxRate, i.FeeTaxRate, i.TaxIncluded != nil && *i.TaxIncluded)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%.70q: got %q, want %q", file, got, want)
		}
	}
}

func TestReadRejectsEmptyList(t *testing.T) {
	t.Parallel()
	if _, _, err := Read([]byte("sku,quantity,price\n"), "EUR"); err == nil || !strings.Contains(err.Error(), "no SKUs") {
		t.Error(err)
	}
}

func TestReadNamesTheLine(t *testing.T) {
	t.Parallel()
	var many strings.Builder
	for i := range 64 {
		fmt.Fprintf(&many, "S%d,1,5\n", i)
	}
	for rows, want := range map[string]string{
		"B,many,5\n": "line 3", "B,1.5,5\n": "line 3", "B,1,\n": "line 3", "B,1,-5\n": "line 3", "B,1,5.0001\n": "line 3",
		many.String(): "line 66",
	} {
		if _, _, err := Read([]byte("sku,quantity,price\nA,1,5\n"+rows), "EUR"); err == nil ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("%.20q: got %v, want an error in %s", rows, err, want)
		}
	}
}
