package problem

import (
	"encoding/json"
	"net/http"
	"strconv"
	"time"
)

// Problem is an error that is sent to the client as a problem document (RFC 9457). Its cause is only logged.
type Problem struct {
	Type   Type
	Detail string
	fields map[string]any
	retry  time.Duration // sent as Retry-After and X-Stockd-Retry-After-Ms
	header http.Header
	Cause  error
}

func (p *Problem) Error() string {
	text := p.Type.Name + ": " + p.Detail
	if p.Cause != nil {
		text += ": " + p.Cause.Error()
	}
	return text
}

func (p *Problem) Unwrap() error { return p.Cause }

// New returns a problem of the given type.
func New(k Type, detail string) *Problem { return &Problem{Type: k, Detail: detail} }

// With adds an extension field to the document.
func (p *Problem) With(name string, value any) *Problem {
	if p.fields == nil {
		p.fields = map[string]any{}
	}
	p.fields[name] = value
	return p
}

// WithCause sets the underlying error, which is logged but never sent.
func (p *Problem) WithCause(err error) *Problem {
	p.Cause = err
	return p
}

// WithRetryAfter sets the delay after which the client should retry.
func (p *Problem) WithRetryAfter(d time.Duration) *Problem {
	p.retry = d
	return p.With("retry_after_ms", d.Milliseconds())
}

// WithHeader sets a response header.
func (p *Problem) WithHeader(name, value string) *Problem {
	if p.header == nil {
		p.header = http.Header{}
	}
	p.header.Set(name, value)
	return p
}

// Write sends the problem as the response.
func (p *Problem) Write(w http.ResponseWriter) {
	body := map[string]any{"type": "/problems/" + p.Type.Name, "title": p.Type.Title, "status": p.Type.Status}
	for name, value := range p.fields {
		body[name] = value
	}
	if p.Detail != "" {
		body["detail"] = p.Detail
	}
	text, err := json.Marshal(body)
	if err != nil { // an unmarshalable field is a bug, but the client can still use the type
		text = []byte(`{"type":"/problems/` + p.Type.Name + `","title":"` + p.Type.Title + `","status":` +
			strconv.Itoa(p.Type.Status) + `}`)
	}
	h := w.Header()
	for name, values := range p.header {
		h[name] = values
	}
	if p.retry > 0 {
		h.Set("Retry-After", strconv.FormatInt(max(1, int64((p.retry+time.Second-1)/time.Second)), 10))
		h.Set("X-Stockd-Retry-After-Ms", strconv.FormatInt(p.retry.Milliseconds(), 10))
	}
	h.Set("Content-Type", "application/problem+json")
	h.Set("Cache-Control", "no-store")
	h.Set("Content-Length", strconv.Itoa(len(text)))
	h.Del("ETag")
	w.WriteHeader(p.Type.Status)
	w.Write(text)
}
