package rest

import (
	"errors"
	"net/http"
	"slices"
)

// exportTypes are the media types of exports, by format.
var exportTypes = map[string]string{
	"csv": "text/csv; charset=utf-8", "jsonl": "application/jsonl",
	"xlsx": "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
}

// Download writes an attachment. It sends the header with the first bytes, so that an earlier error can still become a
// problem document.
type Download struct {
	w            http.ResponseWriter
	kind, format string
	begun        bool
}

// NewDownload returns a writer for the attachment kind.format.
func NewDownload(w http.ResponseWriter, kind, format string) *Download {
	return &Download{w: w, kind: kind, format: format}
}

func (l *Download) begin() {
	if l.begun {
		return
	}
	l.begun = true
	h := l.w.Header()
	h.Set("Cache-Control", "no-store")
	h.Set("Content-Disposition", `attachment; filename="`+l.kind+"."+l.format+`"`)
	h.Set("Content-Type", exportTypes[l.format])
	l.w.WriteHeader(http.StatusOK)
}

// flowPiece is how much is written at a time: a client that takes so much within answerWriteMax is not stalled.
const flowPiece = 8 << 10

func (l *Download) Write(b []byte) (n int, err error) {
	l.begin()
	for piece := range slices.Chunk(b, flowPiece) {
		written, err := l.w.Write(piece)
		if n += written; err != nil {
			return n, err
		}
	}
	return n, nil
}

// Finish sends the header if necessary and flushes the response.
func (l *Download) Finish() error {
	l.begin()
	_, _ = l.w.Write(nil)
	err := http.NewResponseController(l.w).Flush()
	_, _ = l.w.Write(nil)
	if errors.Is(err, http.ErrNotSupported) {
		return nil
	}
	return err
}

// Started reports whether the response header was sent.
func (l *Download) Started() bool { return l.begun }
