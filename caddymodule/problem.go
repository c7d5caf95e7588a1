package caddymodule

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/caddyserver/caddy/v2/modules/caddyhttp"

	"ticketrush/caddymodule/line"
	"ticketrush/room"
	"ticketrush/room/host"
)

// problem is an RFC 9457 document with the members that a waiting client needs.
type problem struct {
	Type       string `json:"type"`
	Title      string `json:"title"`
	Status     int    `json:"status"`
	Detail     string `json:"detail,omitempty"`
	Rank       string `json:"rank,omitempty"`
	Position   int64  `json:"position,omitempty"`
	WaitS      int64  `json:"wait_s,omitempty"`
	NextPollMs int64  `json:"next_poll_ms,omitempty"`
	Join       string `json:"join,omitempty"`
	Challenge  string `json:"challenge,omitempty"` // to be signed by the browser to which the place is bound
}

// write answers with the problem. Personal answers are never stored by a cache.
func (p problem) write(w http.ResponseWriter) {
	h := w.Header()
	h.Set("Content-Type", "application/problem+json")
	h.Set("Cache-Control", "no-store, private")
	h.Set("X-Content-Type-Options", "nosniff")
	if p.Status == http.StatusUnauthorized {
		h.Set("WWW-Authenticate", "WaitingRoom")
	}
	if p.NextPollMs > 0 && h.Get("Retry-After") == "" {
		setRetryAfter(h, time.Duration(p.NextPollMs)*time.Millisecond)
	}
	body, err := json.Marshal(p)
	if err != nil {
		http.Error(w, p.Title, p.Status)
		return
	}
	h.Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(p.Status)
	_, _ = w.Write(body)
}

// refuse answers a request for the site: by the site's own handle_errors where that has an answer, else with the
// problem.
func (p problem) refuse(w http.ResponseWriter, r *http.Request) {
	server, _ := r.Context().Value(caddyhttp.ServerCtxKey).(*caddyhttp.Server)
	if server == nil || server.Errors == nil || len(server.Errors.Routes) == 0 {
		p.write(w)
		return
	}
	if p.NextPollMs > 0 {
		setRetryAfter(w.Header(), time.Duration(p.NextPollMs)*time.Millisecond)
	}
	w.Header().Set("Cache-Control", "no-store, private")
	late := &lateWriter{ResponseWriterWrapper: caddyhttp.ResponseWriterWrapper{ResponseWriter: w}}
	chain := server.Errors.Routes.Compile(caddyhttp.HandlerFunc(func(http.ResponseWriter,
		*http.Request) error {
		return nil
	}))
	err := chain.ServeHTTP(late, server.Errors.WithError(r, caddyhttp.Error(p.Status, errors.New(p.Title))))
	switch {
	case late.sent:
	case err == nil && late.status != 0 && late.status != p.Status: // as a redirect
		w.WriteHeader(late.status)
	default: // Caddy ends routes that have no answer with the error's status alone
		p.write(w)
	}
}

// lateWriter sends its headers with the body's first bytes: an answer without any is none.
type lateWriter struct {
	caddyhttp.ResponseWriterWrapper
	status int
	sent   bool
}

// WriteHeader keeps the status.
func (w *lateWriter) WriteHeader(status int) {
	if w.status == 0 {
		w.status = status
	}
}

// Write sends status and headers before the first bytes.
func (w *lateWriter) Write(b []byte) (int, error) {
	if !w.sent {
		w.sent = true
		if w.status != 0 {
			w.ResponseWriterWrapper.WriteHeader(w.status)
		}
	}
	return w.ResponseWriterWrapper.Write(b)
}

// ReadFrom is Write for files.
func (w *lateWriter) ReadFrom(r io.Reader) (int64, error) {
	return io.Copy(struct{ io.Writer }{w}, r)
}

// setRetryAfter rounds up to whole seconds, as the header wants.
func setRetryAfter(h http.Header, d time.Duration) {
	h.Set("Retry-After", strconv.FormatInt(int64((d+time.Second-1)/time.Second), 10))
}

func writeJSON(w http.ResponseWriter, status int, v any) {
	body, err := json.Marshal(v)
	if err != nil {
		problem{Type: "about:blank", Title: "Internal error", Status: http.StatusInternalServerError}.write(w)
		return
	}
	h := w.Header()
	h.Set("Content-Type", "application/json")
	h.Set("Cache-Control", "no-store, private")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	_, _ = w.Write(body)
}

// refusal turns a room's error into the problem that a client gets.
func (h *Handler) refusal(w http.ResponseWriter, err error) {
	if p, _, ok := handoverRefusal(err); ok {
		p.write(w)
		return
	}
	p := problem{Type: "/problems/admission-required", Title: "Your pass is missing or has expired",
		Status: http.StatusUnauthorized, Join: h.base + "/join"}
	switch {
	case errors.Is(err, host.ErrNotReady), errors.Is(err, room.ErrAway),
		errors.Is(err, context.DeadlineExceeded), line.Unfit(err):
		h.notReady(w)
		return
	case errors.Is(err, room.ErrClosed):
		p = problem{Type: "/problems/room-ended", Title: "The line is closed", Status: http.StatusForbidden,
			Detail: "The sale has ended, or its lobby is not open yet."}
	case errors.Is(err, errOtherBrowser):
		p = otherBrowser(h.base)
	case errors.Is(err, room.ErrFlooded):
		p = problem{Type: "/problems/too-many-joins", Title: "Too many people are joining at once",
			Status: http.StatusServiceUnavailable,
			Detail: "Try again in a moment.", NextPollMs: 2000}
	case errors.Is(err, room.ErrBanned):
		p = problem{Type: "/problems/admission-revoked", Title: "The site ended your admission", Status: http.StatusForbidden,
			Detail: "Contact the organiser and quote your reference: the first eight digits of your place's id."}
	case errors.Is(err, room.ErrOldPass):
		p.Title = "This pass was renewed elsewhere: claim again"
	case errors.Is(err, room.ErrStay):
		p = problem{Type: "/problems/longest-stay", Title: "You have used all your extra time", Status: http.StatusConflict,
			Detail: "The pass is valid until it expires. After that, claim again: " +
				"while others wait, your place is at the end of the line."}
	case err != nil:
		p.Detail = fmt.Sprint(err)
	}
	p.write(w)
}

// refuseProof answers a claim that does not come from the place's browser. The page says the same in words to somebody
// without JavaScript.
func (h *Handler) refuseProof(w http.ResponseWriter, r *http.Request, v *visit, in *input, err error) {
	if in.form {
		w.Header().Set("Cache-Control", "no-store, private")
		http.Redirect(w, r, h.safeReturn(in.back), http.StatusSeeOther)
		return
	}
	p := problem{Type: "/problems/proof-required", Title: "Sign the challenge with the key of your browser",
		Status: http.StatusUnauthorized, Detail: err.Error() + "."}
	switch {
	case errors.Is(err, errOtherBrowser):
		p = otherBrowser(h.base)
	case errors.Is(err, errProofWrong):
		p.Type, p.Title, p.Status = "/problems/proof-invalid", "The signature is wrong", http.StatusForbidden
	}
	p.Challenge = h.challenge(v)
	p.write(w)
}

// otherBrowser is the answer to a cookie of another browser's place.
func otherBrowser(base string) problem {
	return problem{
		Type: "/problems/place-of-another-browser", Title: "This place belongs to another browser",
		Status: http.StatusForbidden, Join: base + "/join",
		Detail: "Its key never leaves the browser that joined. Continue there, or join again with {\"anew\": true}, at " +
			"the end of the line.",
	}
}
