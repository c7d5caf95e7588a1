// Package textfile reads hand-edited text files, such as settings, keys, JSON and lists, in the encodings that editors
// and shells use. Callers get UTF-8 without a byte order mark, or an error that explains how to save the file.
package textfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

const mark = "\xef\xbb\xbf"

// BytesMax is the size of the largest file that Read accepts.
const BytesMax = 64 << 20

// ReadBytes returns the unchanged content of a file of at most limit bytes. It also bounds pipes and devices.
func ReadBytes(path string, limit int64) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	if info.Size() <= limit {
		content := bytes.NewBuffer(make([]byte, 0, info.Size()+bytes.MinRead))
		if n, err := content.ReadFrom(io.LimitReader(file, limit+1)); err != nil || n <= limit {
			return content.Bytes(), err
		}
	}
	return nil, fmt.Errorf("%s has more than %d MB: check that it is the right file, or make it smaller", path, limit>>20)
}

// Read reads a text file and converts it to UTF-8 with [Decode]. Its errors name the file.
func Read(path string) ([]byte, error) { return ReadLimited(path, BytesMax) }

// ReadLimited is like Read for a file of at most limit bytes.
func ReadLimited(path string, limit int64) ([]byte, error) {
	text, err := ReadBytes(path, limit)
	if err != nil {
		return nil, err
	}
	if text, err = Decode(text); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// Decode converts text to UTF-8 with LF line endings and no byte order mark (BOM). It accepts UTF-8, and UTF-16 with or
// without a BOM. Its errors name the line and the remedy. They quote no content, because the file may hold secrets.
func Decode(text []byte) ([]byte, error) {
	if what := foreign(text); what != "" {
		return nil, fmt.Errorf("the file is %s", what)
	}
	if order, ok := UTF16(text); ok {
		decoded, err := unicode.UTF16(order, unicode.UseBOM).NewDecoder().Bytes(text)
		if err != nil {
			return nil, fmt.Errorf("the file is damaged UTF-16: save it as UTF-8: %w", err)
		}
		text = decoded
	}
	text = bytes.TrimPrefix(text, []byte(mark))
	if i := invalid(text); i >= 0 {
		line := 1 + bytes.Count(text[:i], []byte("\n"))
		return nil, fmt.Errorf("line %d has a letter that is not UTF-8 (byte 0x%02x): save the file as UTF-8", line, text[i])
	}
	if i := bytes.IndexByte(text, 0); i >= 0 {
		return nil, errors.New("the file is not a text: it has zero bytes")
	}
	if bytes.IndexByte(text, '\r') >= 0 {
		text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
		if bytes.IndexByte(text, '\n') < 0 {
			text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
		}
	}
	return text, nil
}

// Lines reads a list line by line, from a file, a spreadsheet export or a barcode scanner. It accepts UTF-8, and UTF-16
// with a byte order mark, with any line endings. It trims spaces, quotation marks and separators from each line.
func Lines(r io.Reader) *bufio.Scanner {
	lines := bufio.NewScanner(transform.NewReader(r, unicode.BOMOverride(transform.Nop)))
	returned := false // the last line ended with a carriage return: skip a line feed
	lines.Split(func(data []byte, atEnd bool) (int, []byte, error) {
		skip := 0 // not returned on its own: at the end of the input, a nil token stops the scan
		if returned && len(data) > 0 {
			if returned = false; data[0] == '\n' {
				skip, data = 1, data[1:]
			}
		}
		end := bytes.IndexAny(data, "\r\n")
		switch {
		case end >= 0:
			returned = data[end] == '\r'
			return skip + end + 1, content(data[:end]), nil
		case atEnd && len(data) > 0:
			return skip + len(data), content(data), nil
		}
		return skip, nil, nil
	})
	return lines
}

// content returns a copy of a line without surrounding spaces, quotation marks and separators. It never returns nil,
// because bufio.Scanner would skip a nil token.
func content(line []byte) []byte {
	return append([]byte{}, bytes.Trim(line, " \t\u00a0\";,")...)
}

// UTF16 reports whether a file is UTF-16, given its first bytes, and returns its byte order. A file counts as UTF-16 if
// it has a byte order mark, or if most of its odd or even bytes are zero.
func UTF16(head []byte) (unicode.Endianness, bool) {
	switch {
	case bytes.HasPrefix(head, []byte("\xff\xfe")):
		return unicode.LittleEndian, true
	case bytes.HasPrefix(head, []byte("\xfe\xff")):
		return unicode.BigEndian, true
	}
	head = head[:min(len(head), 64)&^1]
	var zeros [2]int
	for i, b := range head {
		if b == 0 {
			zeros[i%2]++
		}
	}
	switch half := len(head) / 2; {
	case half == 0:
		return unicode.LittleEndian, false
	case zeros[0] == 0 && zeros[1] > half/2:
		return unicode.LittleEndian, true
	case zeros[1] == 0 && zeros[0] > half/2:
		return unicode.BigEndian, true
	}
	return unicode.LittleEndian, false
}

// foreign detects a format other than plain text, and returns its name and how to convert it. It returns "" for plain
// text.
func foreign(text []byte) string {
	for _, f := range []struct{ begins, what string }{
		{"{\\rtf", "rich text: save it as plain text (TextEdit: Format, Make Plain Text)"},
		{"PK\x03\x04", "a workbook, document or archive: save it as plain text in UTF-8"},
		{"\xd0\xcf\x11\xe0", "a document of Office: save it as plain text in UTF-8"},
		{"%PDF-", "a PDF: save it as plain text in UTF-8"},
	} {
		if bytes.HasPrefix(text, []byte(f.begins)) {
			return f.what
		}
	}
	return ""
}

// invalid returns the index of the first byte that is not UTF-8, or -1.
func invalid(text []byte) int {
	if utf8.Valid(text) {
		return -1
	}
	for i := 0; i < len(text); {
		r, n := utf8.DecodeRune(text[i:])
		if r == utf8.RuneError && n == 1 {
			return i
		}
		i += n
	}
	return -1
}
