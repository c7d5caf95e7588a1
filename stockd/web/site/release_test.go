package site

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestReleaseRejectsOtherSites(t *testing.T) {
	t.Parallel()
	h := Handler(Config{Room: "demo"})
	for site, want := range map[string]string{"same-origin": "release", "cross-site": ""} {
		r := httptest.NewRequest(http.MethodPost, "/release", nil)
		r.Header.Set("Sec-Fetch-Site", site)
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		if got := w.Header().Get("Wr-Command"); got != want {
			t.Errorf("%s: Wr-Command is %q, want %q", site, got, want)
		}
	}
}

func TestPaidPageReleasesOnlyTheCurrentPaidOrder(t *testing.T) {
	t.Parallel()
	const order = "ord_" + someID
	for _, c := range []struct{ state, checkout, want string }{
		{"paid", order, "release"},
		{"issued", order, "release"},
		{"issued", "ord_other", ""},
		{"issued", "", ""},
		{"pending_payment", order, ""},
		{"stuck", order, ""},
		{"cancelled", order, ""},
	} {
		api := stubAPI(t, map[string]string{"/v1/orders/" + order: `{"id":"` + order + `","state":"` + c.state + `"}`}, nil)
		r := httptest.NewRequest(http.MethodGet, "/paid?order="+order, nil)
		if c.checkout != "" {
			r.AddCookie(&http.Cookie{Name: checkoutCookie, Value: c.checkout})
		}
		w := httptest.NewRecorder()
		Handler(Config{API: api}).ServeHTTP(w, r)
		got, cleared := w.Header().Get("Wr-Command"), w.Header().Get("Set-Cookie") != ""
		if got != c.want || cleared != (c.want != "") {
			t.Errorf("%+v: Wr-Command is %q, cookie cleared: %t", c, got, cleared)
		}
	}
}
