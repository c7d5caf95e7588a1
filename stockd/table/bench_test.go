package table_test

import (
	"fmt"
	"strings"
	"testing"

	"ticketrush/internal/bound"
	"ticketrush/stockd/table"
)

// BenchmarkWorkbook reads the largest workbooks: a hall's seats, and payments with three ids in each row.
func BenchmarkWorkbook(b *testing.B) {
	const row = `<c t="s"><v>%d</v></c><c s="2"><v>53.2</v></c><c s="1"><v>46176.416666666664</v></c>` +
		`<c t="s"><v>%d</v></c><c t="s"><v>%d</v></c>`
	for name, c := range map[string]struct{ rows, ids int }{
		"seats": {table.WorkbookRowsMax - 1, 100}, "payments": {45_000, 135_000},
	} {
		b.Run(name, func(b *testing.B) {
			list := []string{textCells("id", "gross", "at", "charge", "payment")}
			for i := range c.rows {
				list = append(list, fmt.Sprintf(row, 3*i%c.ids, (3*i+1)%c.ids, (3*i+2)%c.ids))
			}
			var shared strings.Builder
			for i := range c.ids {
				fmt.Fprintf(&shared, "<si><t>txn_1MqLiJLkdIwHu7ixU%d</t></si>", i)
			}
			file := newWorkbook(b, []sheet{{name: "S", rows: list}}, map[string]string{
				"xl/sharedStrings.xml": "<sst " + sheetML + ">" + shared.String() + "</sst>",
			})
			peakMB := 0.0
			for b.Loop() {
				heap := newHeapSampler(10_000)
				n := 0
				_, err := table.Read(file, payments, func(r *table.Row) {
					if heap.sample(n); r.Text("id") != fmt.Sprintf("txn_1MqLiJLkdIwHu7ixU%d", 3*n%c.ids) {
						r.Fail("id", "was misread")
					}
					n++
				})
				if err != nil || n != c.rows {
					b.Fatal(n, err)
				}
				peakMB = max(peakMB, heap.megabytes())
			}
			bound.AtMost(b, "MB of heap for the largest workbook of "+name, peakMB, 100)
		})
	}
}
