//go:build browser

package browser

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
)

// forEachQueueMode runs a subtest for each value of the queue option, and passes it that Caddyfile line.
func forEachQueueMode(t *testing.T, test func(t *testing.T, queue string)) {
	for _, queue := range []string{"queue when_full", "queue always"} {
		t.Run(queue, func(t *testing.T) { test(t, queue) })
	}
}

func TestAnySiteForwardAuthAdmitsOneOfFive(t *testing.T) {
	forEachProxy(t, func(t *testing.T, proxy forwardAuthProxy) {
		chromium := startChromium(t)
		forEachQueueMode(t, func(t *testing.T, queue string) {
			shop := startShop(t, "/shop/")
			site := proxy.startRecipe(t, shop, "max_active 3000", "max_active 1\ngrace 1s", "queue when_full", queue)
			outside := map[string]*fan{} // by the URI that each one requests
			for i := range 5 {
				outside[fmt.Sprintf("/shop/seats?visitor=%d&next=%%2Fa%%20b", i)] = newFan(t, chromium, fmt.Sprint("Fan ", i), 0)
			}
			for uri, f := range outside {
				eval[bool](f, fmt.Sprintf(`(location.href = %q, true)`, site.url+uri+"#row-7"))
			}
			for len(outside) > 0 {
				var reached []shopRequest
				pollUntil(t, "a visitor reaches the shop", func() bool {
					reached = shop.takeRequests()
					return len(reached) > 0
				})
				inside := outside[reached[0].uri]
				if inside == nil {
					t.Fatalf("the shop received %s, which no waiting visitor requested", reached[0].uri)
				}
				delete(outside, reached[0].uri)
				inside.arrivesAt(site.url+reached[0].uri+"#row-7", inShop)
				for uri, f := range outside {
					f.arrivesAt(site.url+uri+"#row-7", onWaitingPage)
					if status := f.fetchStatus("/shop/cart"); status != http.StatusTooManyRequests {
						t.Errorf("%s waits, and a request for data has status %d", f.name, status)
					}
				}
				if reached = append(reached, shop.takeRequests()...); len(reached) != 1 {
					t.Fatalf("the shop received %+v, want one request", reached)
				}
				if status := eval[int](inside, `fetch('/.wr/v1/main/leave', {method: 'POST', body: '{}',
					headers: {'Content-Type': 'application/json'}}).then((r) => r.status)`); status != http.StatusNoContent {
					t.Fatalf("leave: status %d", status)
				}
			}
		})
	})
}

func TestAnySiteForwardAuthFirstRequests(t *testing.T) {
	forEachProxy(t, func(t *testing.T, proxy forwardAuthProxy) {
		testFirstRequests(t, startChromium(t), "/shop/", "main", func(t *testing.T, shop *recordingShop, n int) string {
			return proxy.startRecipe(t, shop, "max_active 3000", fmt.Sprint("max_active ", n)).url
		})
	})
}

func TestAnySiteForwardAuthRenewsPass(t *testing.T) {
	forEachProxy(t, func(t *testing.T, proxy forwardAuthProxy) {
		forEachQueueMode(t, func(t *testing.T, queue string) {
			shop := startShop(t, "/shop/")
			site := proxy.startRecipe(t, shop, "pass 5m", "pass 15s", "queue when_full", queue)
			for base, prefix := range map[string]string{site.url: "wr_main_", site.tlsURL: "__Host-wr_main_"} {
				c := site.newClient(t, base)
				c.enter()
				c.cookie(prefix + "place")
				c.cookie("wr_main_pub")
				// present sends the pass, and returns the one that the site sees. A direct admission would show none.
				present := func() string {
					shop.takeRequests()
					if got := c.navigate("/shop/?cacheable", nil); got.status != http.StatusOK {
						t.Fatalf("%s: status %d for an active visitor", base, got.status)
					}
					pass := shop.takeRequests()[0].header.Get("X-Wr-Pass")
					if cookie := c.cookie(prefix + "pass"); pass != cookie {
						t.Fatalf("%s: the site sees the pass %q, and the visitor has %q", base, pass, cookie)
					}
					return pass
				}
				confirmed := present()
				pollUntil(t, "the pass is renewed", func() bool { return present() != confirmed })
			}
			got := site.newClient(t, site.url).navigate("/about?cacheable", nil)
			for _, name := range cachingHeaders {
				if values := got.header.Values(name); !slices.Equal(values, []string{shopCaching}) {
					t.Errorf("an unprotected page has %s: %q, want the site's", name, values)
				}
			}
		})
	})
}

// forgedHeaders returns the headers that only the edge or the proxy may set. Each value contains "forged".
func forgedHeaders() http.Header {
	header := http.Header{"X-Forwarded-Uri": {"/forged"}, "X-Original-Uri": {"/forged/too"}}
	for _, name := range strings.Fields(`X-Wr-Room X-Wr-Tid X-Wr-Class X-Wr-Risk X-Wr-Pass X-Wr-Referrer
		X-Forwarded-For X-Forwarded-Host X-Forwarded-Proto X-Forwarded-Port X-Forwarded-Prefix X-Forwarded-Server
		X-Forwarded-Method X-Original-Method`) {
		header.Set(name, "forged")
	}
	return header
}

func TestAnySiteForwardAuthIgnoresForgedRequests(t *testing.T) {
	forEachProxy(t, func(t *testing.T, proxy forwardAuthProxy) {
		forEachQueueMode(t, func(t *testing.T, queue string) {
			shop := startShop(t, "/shop/")
			site := proxy.startRecipe(t, shop, "max_active 3000", "max_active 1", "queue when_full", queue)
			inside := site.newClient(t, site.url)
			inside.enter()
			shop.takeRequests()

			for uri, c := range map[string]*proxyClient{"/shop/": inside, "/about": site.newClient(t, site.url)} {
				header := forgedHeaders()
				if c == inside {
					header.Set("X_Wr_Tid", "forged") // PHP and CGI read it as X-Wr-Tid
				}
				if got := c.navigate(uri, header); got.status != http.StatusOK {
					t.Errorf("%s with forged headers: status %d, want 200", uri, got.status)
				}
				for _, r := range shop.takeRequests() {
					for name, values := range r.header {
						if strings.Contains(strings.Join(values, ","), "forged") {
							t.Errorf("%s reached the site with %s: %q", uri, name, values)
						}
					}
					if room := r.header.Get("X-Wr-Room"); (room == "main") != (c == inside) {
						t.Errorf("%s reached the site with X-Wr-Room %q", uri, room)
					}
				}
			}

			mustWait := func(uri string, header http.Header) {
				got := site.newClient(t, site.url).navigate(uri, header)
				if got.status != http.StatusUnauthorized || !strings.Contains(got.body, `id="wr-room"`) {
					t.Errorf("%s with %v: status %d, want 401 and the waiting page", uri, header, got.status)
				}
				if reached := shop.takeRequests(); len(reached) > 0 {
					t.Errorf("%s with %v reached the site as %s", uri, header, reached[0].uri)
				}
			}
			mustWait("/shop/", forgedHeaders())
			for name, values := range forgedHeaders() {
				mustWait("/shop/", http.Header{name: values})
			}
			mustWait("/shop/", http.Header{"X-Forwarded-Method": {"OPTIONS"}, "X-Original-Method": {"OPTIONS"}})
			mustWait("/shop/", http.Header{"Connection": {"X-Forwarded-Uri, X-Forwarded-Method"}})
			for _, uri := range strings.Fields(`//shop/ /SHOP/ /%73hop/ /x/../shop/ /./shop/ /x/%2e%2e/shop/ /shop%2Fcart
				/shop%2fcart /%2Fshop/ /x%2F..%2Fshop/ /.wr/../shop/`) {
				mustWait(uri, nil)
			}
			if log := site.edgeLog(); strings.Contains(log, "misconfigured") {
				t.Error("a visitor made the edge report a misconfiguration")
			}
		})
	})
}

func TestAnySiteMisconfiguredForwardAuthAdmitsNobody(t *testing.T) {
	forEachProxy(t, func(t *testing.T, proxy forwardAuthProxy) {
		for header, config := range proxy.misconfigured {
			t.Run(header, func(t *testing.T) {
				forEachQueueMode(t, func(t *testing.T, queue string) {
					shop := startShop(t, "/shop/")
					site := proxy.start(t, shop, config, "waiting_room /shop/* main", "waiting_room main",
						"max_active 3000", "max_active 1", "queue when_full", queue, "respond 404", "respond 204")
					for range 5 {
						if got := site.newClient(t, site.url).navigate("/shop/", nil); got.status != http.StatusUnauthorized {
							t.Errorf("status %d, want 401", got.status)
						}
					}
					if reached := shop.takeRequests(); len(reached) > 0 {
						t.Errorf("%d requests reached the shop", len(reached))
					}
					if !strings.Contains(site.edgeLog(), "point forward auth at /.wr/v1/main/check") {
						t.Error("the edge did not log the fix")
					}
				})
			})
		}
	})
}
