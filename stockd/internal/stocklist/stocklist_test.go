package stocklist

import (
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
	want := []Item{{3, "EU42", "Läufer", 100, "1139.50", "0.00", "0.00"}, {5, "007", "", 2, "5.00", "0.00", "0.95"}}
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
	want := []Item{{2, "4006381333931", "Pen", 1200, "1.15", "0.00", "26.41"},
		{3, "007", "", 2, "1139.50", "0.00", "26.41"}}
	if err != nil || !slices.Equal(items, want) {
		t.Errorf("got %+v, %v; want %+v", items, err, want)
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
