//go:build browser

package browser

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// firstRequestSite starts a room in front of a shop, and returns the URL for visitors.
type firstRequestSite func(t *testing.T, shop *recordingShop, maxActive int) string

// testFirstRequests checks that each kind of first request reaches the shop once, with its body.
func testFirstRequests(t *testing.T, chromium context.Context, prefix, room string, start firstRequestSite) {
	upload := strings.Repeat(rand.Text(), 300_000) // 7.8 MB
	file := writeFile(t, t.TempDir(), "upload.txt", upload)
	cart := prefix + "cart"
	requests := []struct {
		name, method, body string
		send               func(f *fan)
	}{
		{"link", http.MethodGet, "", func(f *fan) {
			f.do("follow the link", click("a"))
			f.until("enter the shop", inShop)
		}},
		{"upload", http.MethodPost, upload, func(f *fan) {
			f.do("send the form", chromedp.SetUploadFiles(chromedp.CSS("input"), []string{file}), click("button"))
			f.until("enter the shop", inShop)
		}},
		{"XHR", http.MethodPost, `{"seats":2}`, func(f *fan) {
			eval[bool](f, fmt.Sprintf(`new Promise((done) => {
				const xhr = new XMLHttpRequest();
				xhr.onloadend = () => done(true);
				xhr.open('POST', %q);
				xhr.setRequestHeader('Content-Type', 'application/json');
				xhr.send('{"seats":2}');
			})`, cart))
		}},
	}
	// Provisional passes take at most half of the slots, so a room with one slot is always above that cap.
	for _, c := range []struct {
		name      string
		maxActive int
		want      []string
	}{
		{"below the cap", 10, []string{"200 " + cart}},
		{"above the cap", 1, []string{"307 " + cart, "307 /.wr/v1/" + room + "/enter", "200 " + cart}},
	} {
		for _, request := range requests {
			t.Run(c.name+"/"+request.name, func(t *testing.T) {
				shop := startShop(t, prefix)
				f := newRecordedFan(t, chromium, "First request")
				f.do("open the home page", chromedp.Navigate(start(t, shop, c.maxActive)+"/"))
				request.send(f.fan)
				var got []string
				pollUntil(t, "the last response is recorded", func() bool {
					for _, r := range f.takeResponses(prefix) {
						got = append(got, fmt.Sprint(r.status, " ", r.path))
					}
					return len(got) > 0 && !strings.HasPrefix(got[len(got)-1], "307")
				})
				if !slices.Equal(got, c.want) {
					t.Errorf("responses %q, want %q", got, c.want)
				}
				reached := shop.takeRequests()
				if len(reached) != 1 || reached[0].method != request.method || reached[0].digest != digestOf(request.body) {
					t.Fatalf("the shop received %+v, want one %s with the whole body", reached, request.method)
				}
				if status := f.fetchStatus(cart); status != http.StatusOK {
					t.Fatalf("second request: status %d", status)
				}
				first, second := reached[0].header.Get("X-Wr-Tid"), shop.takeRequests()[0].header.Get("X-Wr-Tid")
				if first == "" || first != second {
					t.Errorf("the two requests are from the visitors %q and %q, want the same", first, second)
				}
			})
		}
	}
}

func TestAnySiteFirstRequests(t *testing.T) {
	t.Parallel()
	testFirstRequests(t, startChromium(t), "/buy/", "spring-tour",
		func(t *testing.T, shop *recordingShop, maxActive int) string {
			return startGuideEdge(t, shop.addr, maxActive, 5*time.Minute)
		})
}

func TestAnySiteWebSocketKeepsSlot(t *testing.T) {
	t.Parallel()
	const pass, grace = 10 * time.Second, 5 * time.Second
	site := startGuideEdge(t, startShop(t, "/buy/").addr, 1, pass)
	chromium := startChromium(t)
	first, second := newFan(t, chromium, "Socket", 0), newFan(t, chromium, "Behind the socket", 0)

	first.do("open the shop", chromedp.Navigate(site+"/buy/"))
	if !eval[bool](first, `new Promise((done) => {
		window.socket = new WebSocket('ws://' + location.host + '/buy/socket');
		socket.onopen = () => done(true);
		socket.onerror = () => done(false);
	})`) {
		t.Fatal("the WebSocket did not open")
	}
	second.do("open the shop", chromedp.Navigate(site+"/buy/"))
	second.until("wait in the queue", onWaitingPage)

	// The first visitor sends nothing, for longer than an idle visitor keeps a slot.
	repeatFor(2*pass+grace, func() {
		if !eval[bool](second, onWaitingPage) {
			t.Fatal("the second visitor left the queue while the WebSocket was open")
		}
	})
	if echo := eval[string](first, `new Promise((done) => {
		socket.onmessage = (e) => done(e.data);
		socket.send('hello');
	})`); echo != "hello" {
		t.Errorf("echo %q, want hello", echo)
	}
	if status := first.fetchStatus("/buy/cart"); status != http.StatusOK {
		t.Errorf("request with the expired pass cookie: status %d, want 200", status)
	}

	eval[bool](first, `(socket.close(), true)`)
	second.arrivesAt(site+"/buy/", inShop)
}
