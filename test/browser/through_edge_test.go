//go:build browser

package browser

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"

	"ticketrush/client"
	"ticketrush/client/shop"
)

func TestOrganiserThroughTheEdge(t *testing.T) {
	demo := startDemo(t, "--nodes", "1")
	t.Run("upload", func(t *testing.T) { testLargeUpload(t, demo) })
	t.Run("tickets left", func(t *testing.T) { testRestrictedSeatsNotCounted(t, demo) })
}

// testLargeUpload checks that the edge forwards a body above its size limit only with an API key.
func testLargeUpload(t *testing.T, demo demoInfo) {
	hall, seats := []byte("section,row,seat,category\n"), 0
	for ; len(hall) < 2*client.BodyMax; seats++ {
		hall = fmt.Appendf(hall, "Stand%d,%d,%d,Gold\n", seats/400+1, seats/20%20+1, seats%20+1)
	}
	var chart struct{ Seats int }
	for key, want := range map[string]int{demo.APIKey: 201, "": 413, "trk_unknown": 401} {
		status, _, err := shop.New(shop.Options{URL: demo.Site, Key: key}).Do(t.Context(), shop.Call{Body: hall,
			Method: http.MethodPost, Path: "/v1/charts", Header: map[string]string{"Content-Type": "text/csv"}, Into: &chart})
		if status != want {
			t.Errorf("status %d, want %d: %v", status, want, err)
		}
	}
	if chart.Seats != seats {
		t.Errorf("the hall has %d seats, want %d", chart.Seats, seats)
	}
}

// testRestrictedSeatsNotCounted checks that the waiting page counts an allocation's seats only while it is public.
func testRestrictedSeatsNotCounted(t *testing.T, demo demoInfo) {
	call := func(method, path, body string) {
		callAPI(t, demo, demo.APIKey, shop.Call{Method: method, Path: path, Body: []byte(body)})
	}
	call("POST", "/v1/rooms/demo/changes", `{"action":"pause","reason":"a test"}`)
	call("PUT", "/v1/events/arena/allocations/press", `{"access":"key"}`)
	call("POST", "/v1/events/arena/moves", `{"to":"press","sections":["201","202","203","204"]}`)
	call("PUT", "/v1/events/arena/allocations/club", `{"access":"code"}`)
	call("POST", "/v1/events/arena/moves", `{"to":"club","sections":["205","206","207","208"]}`)
	f := newFan(t, startChromium(t), "waiting", 0)
	f.do("line up", chromedp.Navigate(demo.Site+"/buy/"))
	f.expectText("#stock", "18,300") // rounded: the arena has 22,178 tickets, each allocation about 1,900
	call("PUT", "/v1/events/arena/allocations/press", `{"access":"everybody"}`)
	f.expectText("#stock", "20,000")
}
