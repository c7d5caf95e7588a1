package finance

import (
	"archive/zip"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/xuri/excelize/v2"
)

// sheetRows is the maximum number of rows per sheet. Further rows start a new sheet.
const sheetRows = excelize.TotalRows

// numberDigits is the precision of spreadsheet numbers. Longer numbers are written as strings.
const numberDigits = 15

// Built-in number formats of spreadsheets. The date formats follow the user's regional settings.
const (
	formatWhole, formatCents, formatDate, formatMoment = 3, 4, 14, 22
	formatMills                                        = "#,##0.000"
)

// workbook writes rows to an xlsx file. Excelize buffers the rows in a temporary file, so memory use does not grow with
// their number.
type workbook struct {
	sheet   *sheet
	titles  []string
	kind    string
	file    *excelize.File
	out     io.Writer
	stream  *excelize.StreamWriter
	sheets  int
	at      int // the last row written
	maxRows int // limit of rows in a sheet
	cells   []any

	bold, date, timeStyle int
	amounts               map[int]int // styles by decimals
}

func newWorkbook(s *sheet, kind string, out io.Writer) (*workbook, error) {
	b, err := titledWorkbook(s.head(), kind, out)
	if err == nil {
		b.sheet = s
	}
	return b, err
}

// titledWorkbook returns an empty workbook with the given column titles.
func titledWorkbook(titles []string, kind string, out io.Writer) (*workbook, error) {
	b := &workbook{titles: titles, kind: kind, file: excelize.NewFile(), out: out, maxRows: sheetRows,
		amounts: map[int]int{}}
	b.file.SetZipWriter(func(io.Writer) excelize.ZipWriter { return zip.NewWriter(out) }) // unbuffered
	mills := formatMills
	for to, style := range map[*int]*excelize.Style{
		&b.bold: {Font: &excelize.Font{Bold: true}}, &b.date: {NumFmt: formatDate}, &b.timeStyle: {NumFmt: formatMoment},
	} {
		var err error
		if *to, err = b.file.NewStyle(style); err != nil {
			return nil, err
		}
	}
	for decimals, style := range []*excelize.Style{{NumFmt: formatWhole}, nil,
		{NumFmt: formatCents}, {CustomNumFmt: &mills}} {
		if style == nil {
			continue
		}
		id, err := b.file.NewStyle(style)
		if err != nil {
			return nil, err
		}
		b.amounts[decimals] = id
	}
	return b, nil
}

// next starts a sheet with a fixed header row. The first row of data sets the widths of the columns.
func (b *workbook) next(first []any) error {
	if b.stream != nil {
		if err := b.stream.Flush(); err != nil {
			return err
		}
	}
	b.sheets++
	name := b.kind
	var err error
	if b.sheets == 1 {
		err = b.file.SetSheetName("Sheet1", name)
	} else {
		name = fmt.Sprintf("%s %d", b.kind, b.sheets)
		_, err = b.file.NewSheet(name)
	}
	if err != nil {
		return err
	}
	if b.stream, err = b.file.NewStreamWriter(name); err != nil {
		return err
	}
	var titles []any
	for i, title := range b.titles {
		width := len(title)
		if i < len(first) {
			text, _ := first[i].(string)
			width = max(width, len(text))
		}
		if err := b.stream.SetColWidth(i+1, i+1, float64(min(max(width, 10), 50)+2)); err != nil {
			return err
		}
		titles = append(titles, excelize.Cell{StyleID: b.bold, Value: title})
	}
	if err := b.stream.SetPanes(&excelize.Panes{Freeze: true, YSplit: 1, TopLeftCell: "A2",
		ActivePane: "bottomLeft"}); err != nil {
		return err
	}
	b.at = 1
	return b.stream.SetRow("A1", titles)
}

func (b *workbook) row(from [][]byte) error { return b.add(b.sheet.cells(b.cells[:0], from)) }

// add writes a row. It modifies the cells slice.
func (b *workbook) add(cells []any) error {
	b.cells = cells
	if b.stream == nil || b.at == b.maxRows {
		if err := b.next(b.cells); err != nil {
			return err
		}
	}
	b.at++
	for i, c := range b.cells {
		switch c := c.(type) {
		case amount:
			_, fraction, _ := strings.Cut(string(c), ".")
			b.cells[i] = excelize.Cell{StyleID: b.amounts[len(fraction)], Value: exactNumber(string(c))}
		case number:
			b.cells[i] = exactNumber(string(c))
		case localTime:
			b.cells[i] = excelize.Cell{StyleID: b.timeStyle, Value: time.Time(c)}
		case date:
			b.cells[i] = excelize.Cell{StyleID: b.date, Value: time.Time(c)}
		}
	}
	return b.stream.SetRow("A"+strconv.Itoa(b.at), b.cells)
}

// exactNumber converts text to a number if a spreadsheet can keep all its digits, and otherwise returns the text
// unchanged.
func exactNumber(text string) any {
	n, err := strconv.ParseFloat(text, 64)
	if digits := strings.TrimLeft(strings.Replace(text, ".", "", 1), "-0"); err != nil || len(digits) > numberDigits {
		return text
	}
	return n
}

func (b *workbook) end() error {
	if b.stream == nil {
		if err := b.next(nil); err != nil {
			return err
		}
	}
	if err := b.stream.Flush(); err != nil {
		return err
	}
	return b.file.Write(b.out)
}

func (b *workbook) close() { _ = b.file.Close() } // only removes temporary files, so an error is harmless
