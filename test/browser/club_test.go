//go:build browser

package browser

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"
	"time"
)

// clubChart returns a chart with two rows of ten seats in two categories, including two wheelchair spaces with
// companion seats, and a standing area. Its IDs contain dashes and one name contains HTML.
func clubChart() []byte {
	seats := func(y float64) (list []map[string]any) {
		for i := range 10 {
			list = append(list, map[string]any{"name": fmt.Sprint(i + 1), "x": 20 + 10*i, "y": y})
		}
		return list
	}
	back := seats(45)
	for i, flag := range []string{"accessible", "companion", "accessible", "companion"} {
		back[i]["flags"] = []string{flag}
	}
	back[0]["companions"], back[2]["companions"] = []string{"R-B-2-2"}, []string{"R-B-2-4"}
	row := func(name string, seats []map[string]any) map[string]any {
		return map[string]any{"name": name, "blocks": []any{map[string]any{"seats": seats}}}
	}
	section := func(id, name, category string, rows ...any) map[string]any {
		return map[string]any{"id": id, "name": name, "category": category, "rows": rows}
	}
	chart, _ := json.Marshal(map[string]any{
		"format": "ticketrush-chart/1", "name": "Club", "width": 140, "height": 120, "focal": map[string]int{"x": 65, "y": 0},
		"categories": []any{map[string]string{"name": "Front", "color": "#7a5cff"},
			map[string]string{"name": "Back", "color": "#0b94a3"}, map[string]string{"name": "Floor", "color": "#d98200"}},
		"sections": []any{section("L-1", "Left-hand <b>box</b>", "Front", row("A", seats(30))),
			section("R", "R", "Back", row("B-2", back))},
		"areas": []any{map[string]any{"id": "PIT", "name": "Dance floor", "category": "Floor", "capacity": 50,
			"polygon": [][2]int{{20, 60}, {110, 60}, {110, 90}, {20, 90}}}},
	})
	return chart
}

// uploadChart uploads a chart and returns its ID.
func (p demoInfo) uploadChart(t testing.TB, chart []byte) string {
	t.Helper()
	var stored struct{ ID string }
	if err := json.Unmarshal([]byte(p.callAsOperator(t, "POST", "/v1/charts", string(chart))), &stored); err != nil {
		t.Fatal(err)
	}
	return stored.ID
}

// startClubShop puts an event with clubChart on sale and starts a shop for it. more adds or overrides fields of the
// event. It returns demo with Site set to that shop.
func startClubShop(t testing.TB, demo demoInfo, slug string, more map[string]any) demoInfo {
	t.Helper()
	price := func(category, kind string, face int) map[string]any {
		return map[string]any{"category": category, "type": kind, "face": face}
	}
	event := map[string]any{
		"slug": slug, "name": "Club night", "venue": "The Club", "currency": "EUR", "open": true,
		"chart":     demo.uploadChart(t, clubChart()),
		"starts_at": time.Now().UTC().AddDate(0, 1, 0).Format(time.RFC3339),
		"types":     []string{"adult", "child", "reduced"}, "hold_ttl_s": 600,
		"prices": []any{price("Front", "adult", 5000), price("Front", "child", 2000), price("Front", "reduced", 4000),
			price("Back", "adult", 3000), price("Back", "reduced", 2500),
			price("Floor", "adult", 1500), price("Floor", "child", 500)},
	}
	for name, value := range more {
		event[name] = value
	}
	body, _ := json.Marshal(event)
	demo.callAsOperator(t, "POST", "/v1/events", string(body))
	api, err := url.Parse(demo.Site)
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.Handle("/", startSiteProxy(t, "--room", "", "--event", slug))
	for _, path := range []string{"/v1/", "/sandbox/"} {
		mux.Handle(path, httputil.NewSingleHostReverseProxy(api))
	}
	site := httptest.NewServer(mux)
	t.Cleanup(func() { _ = site.Config.Close() }) // site.Close would wait for the stream of an open tab
	demo.Site = site.URL
	return demo
}
