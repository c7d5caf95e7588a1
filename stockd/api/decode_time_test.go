package api

import (
	"net/http/httputil"
	"strings"
	"testing"
)

func TestBodiesAcceptLocalTimes(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	c.checks[0] = httputil.NewSingleHostReverseProxy(c.nodes[0]) // the OpenAPI document has only RFC 3339
	ops := bearerKey(opsKey)
	chart := c.do(0, "POST", "/v1/charts", string(chartText()), ops).string("id")
	create := func(fields string) result {
		return c.do(0, "POST", "/v1/events", `{"slug":"gala","name":"2033-07-24 20:00","chart":"`+chart+`","currency":"EUR",`+
			`"prices":[{"category":"A","type":"adult","face":5000}],`+fields+`}`, ops)
	}
	wantText := func(r result, status int, texts ...string) {
		t.Helper()
		for _, text := range texts {
			if r.status != status || !strings.Contains(string(r.text), text) {
				t.Errorf("%d %s, want %d with %s", r.status, r.text, status, text)
			}
		}
	}
	wantText(create(`"starts_at":"2033-07-24 20:00"`), 422, "/starts_at", "time zone")
	wantText(create(`"starts_at":"2033-10-30 02:30","time_zone":"Europe/Berlin"`), 422, "the clocks")
	wantText(create(`"starts_at":"2033-07-24 20:00","ends_at":"2033-07-24T23:00","time_zone":"Europe/Berlin"`), 201,
		`"starts_at":"2033-07-24T18:00:00Z"`, `"ends_at":"2033-07-24T21:00:00Z"`, `"name":"2033-07-24 20:00"`)

	const path = "/v1/events/gala"
	wantText(c.do(0, "PATCH", path, `{"sales_until":"2033-07-24 19:00","opens_at":"2033-01-10 10:00"}`, ops,
		header("If-Match", `"1"`)), 200, `"sales_until":"2033-07-24T17:00:00Z"`, `"opens_at":"2033-01-10T09:00:00Z"`)
	wantText(c.do(0, "POST", path+"/codes",
		`{"name":"early","count":1,"terms":{"presale":true,"valid_until":"2033-01-10 10:00"}}`, ops), 201, "2033-01-10T")
	c.do(0, "PUT", path+"/allocations/press", `{"access":"key"}`, ops)
	wantText(c.do(0, "POST", path+"/moves", `{"to":"press","rows":["N-1"],"at":"2033-01-10 10:00"}`, ops), 201,
		"2033-01-10T09:00:00Z")
	wantText(c.do(0, "POST", path+"/postponement", `{"starts_at":"2033-12-24 20:00"}`, ops), 200,
		`"starts_at":"2033-12-24T19:00:00Z"`)
}
