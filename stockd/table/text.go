package table

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"errors"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"ticketrush/stockd/textfile"
)

const (
	headBytes    = 64 << 10
	lineBytesMax = 256 << 10 // of a line, or of a row with line breaks in quoted cells

	saveAsCSV = "save it as CSV UTF-8, or as a workbook (.xlsx)"
)

// separators lists the candidate separators in order of preference.
var separators = []rune{',', ';', '\t', '|'}

// textDocument is a table in a delimited text file.
type textDocument struct {
	src     Source
	decode  encoding.Encoding // nil: UTF-8
	oldMac  bool              // lines end with a carriage return only
	comma   rune
	sepLine bool // the first line is sep=, for spreadsheets
}

func openText(src Source, t *table) (document, error) {
	d := &textDocument{src: src}
	if err := d.scan(); err != nil {
		return nil, err
	}
	candidates := separators
	if c, ok := d.declaredSeparator(); ok {
		d.sepLine, candidates = true, []rune{c}
	}
	var best *header
	var failed error  // the error, if any, with the best separator so far
	var tooWide error // a "too many cells" error with any separator
	for i, c := range candidates {
		attempt := *d
		attempt.comma = c
		r, err := attempt.records()
		if err != nil {
			return nil, err
		}
		h, err := findHeader(r, t.layouts)
		if r.(*textRecords).tooWide {
			tooWide = err
		}
		better := h.betterThan(best)
		if (err == nil) != (failed == nil) && !h.complete() && !best.complete() && h.matches() == best.matches() {
			better = err == nil // correct quotation marks look broken with a wrong separator
		}
		if better || i == 0 {
			best, failed, d.comma = h, err, c
		}
	}
	if tooWide != nil && !best.complete() {
		return nil, tooWide
	}
	if failed != nil {
		return nil, failed
	}
	t.header = best
	return d, best.validate()
}

// reader returns the text in UTF-8 with line feeds.
func (d *textDocument) reader() *bufio.Reader {
	var r io.Reader = io.NewSectionReader(d.src, 0, d.src.Size())
	if d.decode != nil {
		r = transform.NewReader(r, d.decode.NewDecoder())
	}
	if d.oldMac {
		r = lineFeeds{r}
	}
	b := bufio.NewReaderSize(r, int(min(lineBytesMax, 3*d.src.Size()+64))) // enough for a short file after decoding
	if head, _ := b.Peek(3); string(head) == "\xef\xbb\xbf" {
		_, _ = b.Discard(3)
	}
	return b
}

// lineFeeds replaces carriage returns by line feeds.
type lineFeeds struct{ io.Reader }

func (l lineFeeds) Read(p []byte) (int, error) {
	n, err := l.Reader.Read(p)
	for i, b := range p[:n] {
		if b == '\r' {
			p[i] = '\n'
		}
	}
	return n, err
}

// scan detects the encoding, checks the whole text, and rejects a table that is too long.
func (d *textDocument) scan() error {
	head := make([]byte, min(headBytes, d.src.Size()))
	if _, err := d.src.ReadAt(head, 0); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if order, ok := textfile.UTF16(head); ok {
		d.decode = unicode.UTF16(order, unicode.UseBOM)
	}
	start, _ := d.reader().Peek(headBytes)
	d.oldMac = bytes.IndexByte(start, '\n') < 0 && bytes.IndexByte(start, '\r') >= 0
	r := d.reader()
	letters := false // non-ASCII UTF-8 was seen
	for no := 1; ; no++ {
		line, err := r.ReadSlice('\n')
		switch {
		case errors.Is(err, bufio.ErrBufferFull):
			return lineError(no, "has more than %d bytes, so the file is not a table", lineBytesMax)
		case err != nil && !errors.Is(err, io.EOF):
			return err
		case no > LinesMax && len(line) > 0:
			return tableError("the table has more than %d lines: divide it", LinesMax)
		case bytes.IndexByte(line, 0) >= 0:
			return lineError(no, "has NUL bytes, so the file is not text: "+saveAsCSV)
		}
		if d.decode == charmap.Windows1252 || !utf8.Valid(line) {
			if letters || !isWindows1252(line) {
				return lineError(no, "has letters in an unknown encoding: "+saveAsCSV)
			}
			d.decode = charmap.Windows1252
		} else if !letters {
			letters = !isASCII(line)
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
	}
}

// declaredSeparator returns the separator from an initial line such as "sep=;", which Excel recognizes.
func (d *textDocument) declaredSeparator() (rune, bool) {
	line, _ := d.reader().ReadString('\n')
	line = strings.Trim(line, "\"\r\n")
	if len(line) == 5 && strings.EqualFold(line[:4], "sep=") {
		return rune(line[4]), true
	}
	return 0, false
}

func (d *textDocument) separator() rune { return d.comma }

func (d *textDocument) convertSerial(text string) string { return text }

func (d *textDocument) records() (records, error) {
	r := d.reader()
	skipped := 0
	if d.sepLine {
		if _, err := r.ReadString('\n'); err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		skipped = 1
	}
	in := &boundedReader{r: r, limit: lineBytesMax}
	c := csv.NewReader(in)
	c.Comma = d.comma
	c.FieldsPerRecord = -1
	c.ReuseRecord = true
	c.TrimLeadingSpace = d.comma != '\t'
	return &textRecords{csv: c, in: in, skipped: skipped}, nil
}

// errLong means that a row is too long, usually because of an unclosed quotation mark.
var errLong = errors.New("the row is too long")

// boundedReader returns errLong after limit bytes of a row or an XML token.
type boundedReader struct {
	r     io.Reader
	limit int
	read  int // since the last row or token
}

func (b *boundedReader) Read(p []byte) (int, error) {
	if b.read > b.limit {
		return 0, errLong
	}
	n, err := b.r.Read(p)
	b.read += n
	return n, err
}

type textRecords struct {
	csv     *csv.Reader
	in      *boundedReader
	skipped int
	line    int
	tooWide bool // the last row has too many cells
}

func (r *textRecords) next() (int, []string, error) {
	r.in.read = 0
	cells, err := r.csv.Read()
	var parse *csv.ParseError
	switch {
	case err == nil:
		line, _ := r.csv.FieldPos(0)
		r.line = line + r.skipped
		if r.tooWide = len(cells) > columnsMax; r.tooWide {
			return 0, nil, lineError(r.line, "has more than %d cells: delete the columns that are not needed", columnsMax)
		}
		return r.line, cells, nil
	case errors.Is(err, io.EOF):
		return 0, nil, io.EOF
	case errors.Is(err, errLong):
		return 0, nil, lineError(r.line+1, "a quotation mark opens a text that does not end: double it or delete it")
	case errors.As(err, &parse):
		return 0, nil, lineError(parse.StartLine+r.skipped, "a quotation mark is inside a cell or is not closed: "+
			"put quotation marks around the whole text and double those in it")
	}
	return 0, nil, err
}
