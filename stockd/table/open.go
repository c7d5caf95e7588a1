package table

import (
	"bytes"
	"errors"
	"io"
)

// open detects the kind of file and finds the header.
func open(src Source, t *table) (document, error) {
	if src.Size() > BytesMax {
		return nil, tableError("the file has %d MB, at most %d are read: divide it", src.Size()>>20, BytesMax>>20)
	}
	head := make([]byte, min(256, src.Size()))
	if _, err := src.ReadAt(head, 0); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if bytes.HasPrefix(head, []byte("PK\x03\x04")) {
		return openWorkbook(src, t)
	}
	text := bytes.TrimLeft(bytes.TrimPrefix(head, []byte("\xef\xbb\xbf")), " \t\r\n")
	for _, f := range []struct{ begins, what string }{
		{"\xd0\xcf\x11\xe0", "an old or password-protected Excel workbook"},
		{"%PDF-", "a PDF"},
		{"{\\rtf", "rich text"},
		{"<", "a web page or XML"},
	} {
		if bytes.HasPrefix(text, []byte(f.begins)) {
			return nil, tableError("the file is %s: open it in a spreadsheet and %s", f.what, saveAsCSV)
		}
	}
	return openText(src, t)
}
