package rooms

import (
	"fmt"
	"io"
	"net/http"
	"strings"

	"ticketrush/client"
	"ticketrush/room"
	"ticketrush/room/draw"
)

func (r *Rooms) serveReceipt(w http.ResponseWriter, a *roomRequest) {
	var tid room.Tid
	if err := tid.UnmarshalText([]byte(a.URL.Query().Get("tid"))); err != nil {
		writeProblem(w, fmt.Errorf("%w: %w", client.ErrRoomRequest, err))
		return
	}
	var receipt *draw.Receipt
	h, err := a.runningHost()
	if err == nil {
		receipt, err = h.Receipt(a.Context(), tid)
	}
	writeResult(w, receipt, err)
}

// serveDraw streams the draw. It aborts the connection on a mid-stream error, so that the client detects the
// truncation.
func (r *Rooms) serveDraw(w http.ResponseWriter, a *roomRequest) {
	h, err := a.runningHost()
	out := &trackingWriter{to: w}
	if err == nil {
		err = h.Drawn(a.Context(), out)
	}
	switch {
	case err != nil && out.written:
		panic(http.ErrAbortHandler)
	case err != nil:
		writeResult(w, nil, err)
	}
}

// trackingWriter records whether Write was called.
type trackingWriter struct {
	to      io.Writer
	written bool
}

func (w *trackingWriter) Write(b []byte) (int, error) {
	w.written = true
	return w.to.Write(b)
}

// serveLog serves a part of the room's transparency log.
func (r *Rooms) serveLog(w http.ResponseWriter, a *roomRequest) {
	var part []byte
	h, err := a.runningHost()
	if err == nil {
		part, err = h.Log(a.Context(), strings.TrimPrefix(a.verb, "log/"))
	}
	if err != nil {
		writeResult(w, nil, err)
		return
	}
	write(w, http.StatusOK, "application/octet-stream", part)
}
