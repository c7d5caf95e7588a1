package api

import (
	"strings"
	"testing"

	"ticketrush/stockd/internal/rest"
)

func TestUploadsWaitForCapacity(t *testing.T) {
	w := newWorld(t)
	u := w.server.Uploads
	u.QueueTime = 0
	large := `{"x":"` + strings.Repeat("x", rest.SmallBodySize) + `"}`
	for name, occupy := range map[string]func() (release func()){
		"parsers": func() func() {
			u.Parsers.TryAcquire(rest.UploadsParsed)
			return func() { u.Parsers.Release(rest.UploadsParsed) }
		},
		"bytes": func() func() {
			u.Bytes.TryAcquire(rest.UploadBytesMax)
			return func() { u.Bytes.Release(rest.UploadBytesMax) }
		},
	} {
		t.Run(name, func(t *testing.T) {
			defer occupy()()
			for _, route := range []string{"POST /v1/charts", "POST /v1/events/demo/guests", "POST /v1/events/demo/codes",
				"PATCH /v1/events/demo"} {
				method, path, _ := strings.Cut(route, " ")
				r := w.do(method, path, large, bearerKey(opsKey), header("If-Match", "*")).want(t, 503, "overloaded")
				if r.header.Get("Retry-After") == "" {
					t.Errorf("%s: no Retry-After", route)
				}
			}
			w.do("POST", "/v1/charts", `{}`, bearerKey(opsKey)).want(t, 422, "invalid") // small JSON does not wait
		})
	}
	u.QueueTime = rest.UploadQueueTime
	w.do("POST", "/v1/charts", large, bearerKey(opsKey)).want(t, 422, "invalid")
	if !u.Parsers.TryAcquire(rest.UploadsParsed) || !u.Bytes.TryAcquire(rest.UploadBytesMax) {
		t.Error("a rejected upload did not release its capacity")
	}
}
