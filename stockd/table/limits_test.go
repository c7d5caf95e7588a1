package table_test

import (
	"bytes"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"ticketrush/internal/testkit"
	"ticketrush/stockd/table"
)

// repeatedFile is a file with any number of equal lines below a header. It generates them on demand.
type repeatedFile struct {
	header, line string
	lines        int64
	read         int64 // total bytes read
}

func (l *repeatedFile) Size() int64 { return int64(len(l.header)) + l.lines*int64(len(l.line)) }

func (l *repeatedFile) ReadAt(p []byte, at int64) (int, error) {
	n := 0
	for n < len(p) && at < l.Size() {
		part := l.header
		from := at
		if at >= int64(len(l.header)) {
			part, from = l.line, (at-int64(len(l.header)))%int64(len(l.line))
		}
		c := copy(p[n:], part[from:])
		n += c
		at += int64(c)
	}
	l.read += int64(n)
	if n < len(p) {
		return n, fmt.Errorf("read beyond the end")
	}
	return n, nil
}

// heapSampler samples the heap every few rows and records its peak growth.
type heapSampler struct {
	every        int
	before, peak uint64
}

func newHeapSampler(every int) *heapSampler {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return &heapSampler{every: every, before: m.HeapAlloc, peak: m.HeapAlloc}
}

func (p *heapSampler) sample(row int) {
	if row%p.every == 0 {
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		p.peak = max(p.peak, m.HeapAlloc)
	}
}

func (p *heapSampler) megabytes() float64 { return float64(p.peak-p.before) / 1e6 }

// TestMillionRows checks that a million rows, and rows with the longest cells, are read in bounded memory, even though
// their ambiguous dates require a second pass.
func TestMillionRows(t *testing.T) {
	testkit.SkipIfShort(t, "is slow")
	for name, c := range map[string]struct {
		id    string
		lines int64
		every int
	}{"a million": {"txn_1MqJxyz", 1_000_000, 10_000}, "long texts": {strings.Repeat("ü", 120_000), 100, 1}} {
		t.Run(name, func(t *testing.T) {
			file := &repeatedFile{header: "id;at;gross\ntxn_0;6/13/2026 10:00;1,00\n", lines: c.lines}
			file.line = c.id + ";6/3/2026 10:00;1.234,50\n"
			rows := 0
			heap := newHeapSampler(c.every)
			_, err := table.Read(file, payments, func(r *table.Row) {
				rows++
				heap.sample(rows)
				gross, _ := r.Decimal("gross")
				at, _ := r.Time("at", time.UTC)
				if rows > 1 && (gross != "1234.50" || at.Month() != time.June || r.Text("id") != c.id) {
					r.Fail("", "was misread")
				}
			})
			if err != nil || int64(rows) != c.lines+1 {
				t.Fatalf("%d rows, %v", rows, err)
			}
			if t.Logf("the heap grew by %.1f MB", heap.megabytes()); heap.megabytes() > 20 {
				t.Error("want at most 20 MB")
			}
		})
	}
}

func TestOversizedTablesAreRejectedEarly(t *testing.T) {
	t.Parallel()
	const lines = "id,at,gross\n"
	for _, c := range []struct {
		file *repeatedFile
		want string
		read int64
	}{
		{
			&repeatedFile{header: lines, line: "txn_1,2026-06-03,1.00\n", lines: 50 << 20},
			"the file has 1100 MB, at most 1024 are read: divide it",
			0,
		},
		{
			&repeatedFile{header: lines, line: "a,b,c\n", lines: 100 << 20},
			"the table has more than 2000000 lines: divide it",
			13 << 20,
		},
		{
			&repeatedFile{header: lines, line: strings.Repeat("a", 1000), lines: 100 << 10},
			"line 2: has more than 262144 bytes, so the file is not a table",
			2 << 20,
		},
		{
			&repeatedFile{header: lines + "\"", line: "txn_1,2026-06-03,1.00\n", lines: 1 << 20},
			"line 2: a quotation mark opens a text that does not end: double it or delete it",
			30 << 20,
		},
	} {
		_, err := table.Read(c.file, payments, func(*table.Row) {})
		if err == nil || err.Error() != c.want || c.file.read > c.read {
			t.Errorf("%d bytes read: %v, want %d: %s", c.file.read, err, c.read, c.want)
		}
	}
}

// countingReader counts the bytes that are read from a file.
type countingReader struct {
	*bytes.Reader
	read int
}

func (c *countingReader) ReadAt(p []byte, at int64) (int, error) {
	n, err := c.Reader.ReadAt(p, at)
	c.read += n
	return n, err
}

// A workbook with too many rows is rejected without reading all of it, even if another sheet is short.
func TestTooManyRowsAreRejectedEarly(t *testing.T) {
	t.Parallel()
	const row = "<row><c><v>1</v></c></row>"
	file := &countingReader{Reader: newWorkbook(t, []sheet{{name: "S"},
		{name: "Short", rows: []string{textCells("id", "gross", "at")}}},
		map[string]string{
			"xl/worksheets/sheet1.xml": "<worksheet " + sheetML + "><sheetData>" +
				strings.Repeat(row, 5*table.WorkbookRowsMax) + "</sheetData></worksheet>",
		})}
	_, err := table.Read(file, payments, func(*table.Row) {})
	const want = "a sheet has more than 200000 rows: save the table as CSV UTF-8"
	if err == nil || err.Error() != want || file.read > int(file.Size())/2 {
		t.Errorf("%d of %d bytes read: %v", file.read, file.Size(), err)
	}
}

func FuzzRead(f *testing.F) {
	for _, seed := range []string{
		"id,gross,at\n1,2.50,2026-06-03\n", "sep=;\r\nid;gross;at\r\n1;2,50;03.06.2026 10:00\r\n",
		"id\tgross\tat\n\"1\t2", "id|gross|at\r1|1.234|6/3/2026\r",
		"\xff\xfei\x00d\x00", "S\xfcd,gross,at,id\n", "PK\x03\x04",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		_, err := table.Read(bytes.NewReader(file), payments, func(r *table.Row) {
			if number, ok := r.Decimal("gross"); ok && strings.Trim(number, "-.0123456789") != "" {
				t.Errorf("Decimal returned %q, which is not a plain number", number)
			}
			r.Time("at", time.UTC)
			r.Label("id")
		})
		if err != nil && err.Error() == "" {
			t.Error("the error message is empty")
		}
	})
}
