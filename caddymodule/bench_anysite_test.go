package caddymodule

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"ticketrush/internal/bound"
)

// BenchmarkRenewAuto compares two sites of one room, with and without `renew auto`, for requests with a valid pass.
// They alternate as in BenchmarkEdge. `of-manual` is the median ratio of their throughput.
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
	for b.Loop() {
		for turn := range 3 * edgeTurns { // the bound is close to 1
			with, without := runAlternating(turn, loads[0].run, loads[1].run)
			ratios = append(ratios, with/without)
		}
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(bound.Median(ratios), "of-manual")
	bound.AtLeast(b, "throughput with renew auto over renew manual", bound.Median(ratios), 0.97)
}

// BenchmarkDirectAdmission measures how much longer a first request takes than a request with a pass, at a standalone
// edge with its journal on disk. An iteration has 2,000 of each.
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
		for range 2000 {
			extra = append(extra, (timed(s.browser())-timed(inside)).Seconds()*1000)
		}
	}
	slices.Sort(extra)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(bound.Median(extra), "extra-p50-ms")
	bound.AtMost(b, "extra ms of a direct admission, p99", extra[len(extra)*99/100], 50)
}

// BenchmarkCookielessFlood sends 200 requests a second without cookies to a room of 100 for 40 seconds, which is longer
// than a provisional pass lasts, while a browser arrives each second.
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
		bound.AtMost(b, "browsers that were queued", float64(stopped), 0)
		bound.AtMost(b, "most slots in use", float64(limit), 100)
		bound.AtMost(b, "most slots of requests without cookies", float64(mostCookieless), 50)
		b.ReportMetric(float64(reached.Load()), "cookieless-served")
	}
}
