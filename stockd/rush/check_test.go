package rush

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"ticketrush/internal/testkit/edgetest"
)

func TestMain(m *testing.M) {
	edgetest.RunIfEdge()
	os.Exit(m.Run())
}

// rushThrough runs a rush in which every fan buys once, and returns the names of the failed checks.
func rushThrough(t *testing.T, url string, settle time.Duration) (broken string) {
	t.Helper()
	c := smallConfig(url)
	c.Fans, c.Visits, c.SellOut, c.Abandon, c.Fight, c.settle = 15, 1, false, -1, -1, settle
	s, err := Run(t.Context(), c, nil)
	if err != nil {
		t.Fatal(err)
	}
	if s.SeatsPaid == 0 {
		t.Fatal("no fan has paid")
	}
	for _, check := range s.Verdict {
		if !check.OK {
			broken += check.Name + ": " + check.Detail + "\n"
		}
	}
	return broken
}

func startCachingEdge(t *testing.T, shopURL string) string {
	t.Helper()
	return edgetest.Start(t, "stock_counts /v1/events/*/availability 30s\nreverse_proxy "+shopURL).URL
}

// The edge's cached availability predates the purchases. It shows no held seats, so it looks final. For the second
// rush, it also predates the sales of the first.
func TestVerdictIgnoresTheEdgesCache(t *testing.T) {
	t.Parallel()
	_, shopURL := newShop(t, 500)
	edge := startCachingEdge(t, shopURL)
	for _, name := range []string{"first", "second"} {
		if broken := rushThrough(t, edge, time.Second); broken != "" {
			t.Errorf("the %s rush failed:\n%s", name, broken)
		}
	}
}

func TestVerdictReportsWrongCountsBehindTheEdgesCache(t *testing.T) {
	t.Parallel()
	for fault, want := range map[string]string{
		"sell beyond capacity": "nothing oversold",
		"count no sales":       "seats sold = seats paid = tickets issued: 0 sold",
	} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			_, shopURL := newShop(t, 500, fault)
			if broken := rushThrough(t, startCachingEdge(t, shopURL), time.Second); !strings.Contains(broken, want) {
				t.Errorf("failed checks:\n%swant %q", broken, want)
			}
		})
	}
}

// A CDN may ignore the query, and a node may have missed an owner's report.
func TestVerdictWaitsForLateCounts(t *testing.T) {
	t.Parallel()
	_, shopURL := newShop(t, 500)
	target, _ := url.Parse(shopURL)
	proxy := httputil.NewSingleHostReverseProxy(target)
	var checking atomic.Bool
	var lateReads atomic.Int32
	cache := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/v1/orders/") && r.UserAgent() != userAgent {
			checking.Store(true)
		}
		if strings.HasSuffix(r.URL.Path, "/availability") && checking.Load() && lateReads.Add(1) <= 2 {
			w.Write([]byte(`{"totals":{"capacity":500,"free":500}}`))
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(cache.Close)
	if broken := rushThrough(t, cache.URL, time.Minute); broken != "" {
		t.Errorf("the rush failed:\n%s", broken)
	}
}
