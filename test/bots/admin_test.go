package bots

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"ticketrush/client/shop"
)

func TestMetricSumsByPrefix(t *testing.T) {
	t.Parallel()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w,
			"# TYPE places counter\nplaces{room=\"a\",by=\"work\"} 3\nplaces{room=\"a\",by=\"free\"} 1.5\nplaces_all 7\n")
	}))
	defer s.Close()
	total, err := metric(t.Context(), shop.New(shop.Options{URL: s.URL}), `places{room="a"`)
	if err != nil || total != 4.5 {
		t.Errorf("the sum is %v, %v; want 4.5", total, err)
	}
}
