package rest

import (
	"errors"
	"net/http"
	"slices"
)

// exportTypes maps export formats to their media types.
var exportTypes = map[string]string{
	"csv": "text/csv; charset=utf-8", "jsonl": "application/jsonl",
	"xlsx": "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
}

// Download writes a file download as an HTTP response. It delays the response header until the first write, so that an
// error before then can still be sent as a problem document.
type Download struct {
	w            http.ResponseWriter
	kind, format string
	started      bool
}

// NewDownload returns a writer for a download with the file name "<kind>.<format>".
func NewDownload(w http.ResponseWriter, kind, format string) *Download {
	return &Download{w: w, kind: kind, format: format}
}

func (l *Download) writeHeader() {
	if l.started {
		return
	}
	l.started = true
	h := l.w.Header()
	h.Set("Cache-Control", "no-store")
	h.Set("Content-Disposition", `attachment; filename="`+l.kind+"."+l.format+`"`)
	h.Set("Content-Type", exportTypes[l.format])
	l.w.WriteHeader(http.StatusOK)
}

// writeChunkSize is the size of each write. The write timeout applies per write, so a slow client stays connected as
// long as it reads one chunk in that time.
const writeChunkSize = 8 << 10

func (l *Download) Write(b []byte) (n int, err error) {
	l.writeHeader()
	for piece := range slices.Chunk(b, writeChunkSize) {
		written, err := l.w.Write(piece)
		if n += written; err != nil {
			return n, err
		}
	}
	return n, nil
}

// Finish sends the header if necessary and flushes the response.
func (l *Download) Finish() error {
	l.writeHeader()
	_, _ = l.w.Write(nil)
	err := http.NewResponseController(l.w).Flush()
	_, _ = l.w.Write(nil)
	if errors.Is(err, http.ErrNotSupported) {
		return nil
	}
	return err
}

// Started reports whether the response header was sent.
func (l *Download) Started() bool { return l.started }
