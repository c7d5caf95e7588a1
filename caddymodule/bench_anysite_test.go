package caddymodule

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// BenchmarkRenewAuto compares two sites of one room, with and without `renew auto`, for requests with a valid pass.
// They alternate as in BenchmarkEdge. `of-manual` is the median ratio of their throughput, and should be at least 0.97.
func BenchmarkRenewAuto(b *testing.B) {
	e := newEdge(b)
	manual := fmt.Sprintf("http://127.0.0.1:%d", freePort(b))
	site := "waiting_room /buy/* demo {\nrenew %s\n}\nrespond \"" + strings.Repeat("x", 1000) + "\""
	e.mustLoad("", fmt.Sprintf(site+"\n}\n%s {\n"+site, "auto", manual, "manual"))
	f := e.fan()
	f.enter()
	loads := newLoadGenerators(b, &benchCase{edge: e.http, bare: manual, status: 200,
		head: "GET /buy/seats HTTP/1.1\r\n" + fmt.Sprintf(browserHead, "text/html", "document") +
			"Cookie: wr_demo_place=" + f.cookie("wr_demo_place") + "; wr_demo_pass=" + f.cookie("wr_demo_pass") + "\r\n"})
	var ratios []float64
	for turn := 0; b.Loop(); turn++ {
		with, without := runAlternating(turn, loads[0].run, loads[1].run)
		ratios = append(ratios, with/without)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(ratios), "of-manual")
}

// BenchmarkDirectAdmission measures how much longer a first request takes than a request with a pass, at a standalone
// edge with its journal on disk. `extra-p99-ms` should be at most 50.
func BenchmarkDirectAdmission(b *testing.B) {
	s := newAnySite(b, "rate 100000;max_active 1000000;queue when_full")
	inside := s.inside()
	var extra []float64
	timed := func(f *fan) time.Duration {
		began := time.Now()
		wantSite(b, f.get("/buy/"))
		return time.Since(began)
	}
	for b.Loop() {
		extra = append(extra, (timed(s.browser())-timed(inside)).Seconds()*1000)
	}
	slices.Sort(extra)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(extra), "extra-p50-ms")
	b.ReportMetric(extra[len(extra)*99/100], "extra-p99-ms")
}

// BenchmarkCookielessFlood sends 200 requests a second without cookies to a room of 100 for 40 seconds, which is longer
// than a provisional pass lasts, while a browser arrives each second. `browsers-stopped` should be 0, `most-inside` at
// most 100, and `most-cookieless`, the slots that are not browsers', at most 50.
func BenchmarkCookielessFlood(b *testing.B) {
	s := newAnySite(b, "rate 50;max_active 100;queue when_full;renew auto")
	for b.Loop() {
		var flood sync.WaitGroup
		var reached atomic.Int64
		var browsers, stopped, limit, mostCookieless int
		tick := time.NewTicker(time.Second / 200)
		for n := range 40 * 200 {
			<-tick.C
			flood.Go(func() {
				if s.cookieless().navigate("/buy/").fromSite() {
					reached.Add(1)
				}
			})
			if n%200 != 100 {
				continue
			}
			if f := s.browser(); f.navigate("/buy/").fromSite() && f.get("/buy/style.css").fromSite() {
				browsers++
			} else {
				stopped++
			}
			inside := int(s.room("inside").(float64))
			limit, mostCookieless = max(limit, inside), max(mostCookieless, inside-browsers)
		}
		flood.Wait()
		b.ReportMetric(float64(stopped), "browsers-stopped")
		b.ReportMetric(float64(limit), "most-inside")
		b.ReportMetric(float64(mostCookieless), "most-cookieless")
		b.ReportMetric(float64(reached.Load()), "cookieless-served")
	}
}
