//go:build browser

package browser

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/tracing"
	"github.com/chromedp/chromedp"

	"ticketrush/internal/bound"
)

// Performance budgets on a slow phone.
const (
	usableMax = 2500 // ms
	shiftMax  = 0.05
	frameMax  = 10 // ms
)

// throttle emulates a CPU four times slower and a network with 1.6 Mbit/s and 150 ms of latency.
func (f *fan) throttle() {
	f.t.Helper()
	f.do("slow down", command(emulation.SetCPUThrottlingRate, emulation.SetCPUThrottlingRateParams{Rate: 4}))
	f.setNetwork(network.Conditions{Latency: 150, DownloadThroughput: 1.6e6 / 8, UploadThroughput: 750e3 / 8})
}

// firstViewScript records the time of the frame after the page becomes usable, and the sum of all layout shifts.
const firstViewScript = `{ window.first = {Usable: 0, Shift: 0};
	new PerformanceObserver((list) => list.getEntries().forEach((e) => { first.Shift += e.value; }))
		.observe({type: 'layout-shift', buffered: true});
	const look = () => requestAnimationFrame((%s) ? () => { first.Usable = performance.now(); } : look);
	look(); }`

const (
	frontUsable = `/\d/.test(document.querySelector('#from')?.textContent) && document.querySelector('#buy')`
	roomUsable  = `document.querySelector('#actions')?.hidden === false`
	mapUsable   = `document.querySelector('#map .name') && !document.querySelector('#bar').hidden`
)

// firstView loads a page with an empty cache and returns the results of firstViewScript, which must be injected.
func (f *fan) firstView(url string) (usable, shift float64) {
	f.t.Helper()
	f.do("come for the first time", chromedp.Navigate("about:blank"),
		command(network.ClearBrowserCache, cdp.Empty{}), chromedp.Navigate(url))
	f.until("use the page, and get what comes late",
		`first.Usable > 0 && performance.now() > first.Usable + 1000 && !document.querySelector('#live[hidden]')`)
	f.awaitPaint()
	return eval[float64](f, `first.Usable`), eval[float64](f, `first.Shift`)
}

func percentile(values []float64, percent int) float64 {
	return slices.Sorted(slices.Values(values))[(len(values)-1)*percent/100]
}

// BenchmarkFirstView measures cold loads of the front page, the map and the waiting page through the edge, five times
// each.
func BenchmarkFirstView(b *testing.B) {
	demo := startDemo(b, "--nodes", "1")
	chromium := startChromium(b)
	for _, page := range []struct{ name, path, usable string }{
		{"front", "/", frontUsable}, {"map", "/buy/", mapUsable}, {"room", "/buy/", roomUsable},
	} {
		b.Run(page.name, func(b *testing.B) {
			f := newPhoneFan(b, chromium, "a slow phone")
			if page.usable == roomUsable {
				demo.callAsOperator(b, "POST", "/v1/rooms/demo/changes", `{"action":"rate","max_active":1,"reason":"a benchmark"}`)
				newFan(b, chromium, "somebody inside", 0).do("take the slot", chromedp.Navigate(demo.Site+"/buy/"))
			} else {
				f.openMap(demo)
			}
			f.do("take a stopwatch", injectScript(fmt.Sprintf(firstViewScript, page.usable)))
			f.throttle()
			var times, shifts []float64
			for range 5 * b.N {
				if page.usable == roomUsable {
					f.do("be somebody new", command(network.ClearBrowserCookies, cdp.Empty{}))
				}
				usable, shift := f.firstView(demo.Site + page.path)
				times, shifts = append(times, usable), append(shifts, shift)
			}
			b.ReportMetric(0, "ns/op")
			bound.AtMost(b, page.name+", ms until usable", percentile(times, 50), usableMax)
			bound.AtMost(b, page.name+", layout shift", slices.Max(shifts), shiftMax)
		})
	}
}

// BenchmarkMapFrames measures frame times while panning and zooming a map of 80,000 seats by touch.
func BenchmarkMapFrames(b *testing.B) {
	shop := startShopIn(b, startDemo(b, "--nodes", "1", "--no-edge"), "stadium", stadiumChart(4, 40, 25))
	chromium := startChromium(b)
	for _, gesture := range []string{"pan", "zoom"} {
		b.Run(gesture, func(b *testing.B) {
			f := newPhoneFan(b, chromium, "a slow phone")
			f.openMap(shop)
			f.saveScreenshot("80,000 seats")
			middle := f.middleOf("#map")
			f.tap(`[data-section="210"]`)
			f.do("see seats", visible(".seat"))
			f.throttle()
			frames := frameTimes(f.recordTrace(func() {
				for range 4 * b.N {
					if gesture == "pan" {
						f.swipe(20, [2]screenPoint{middle.plus(170, 50), middle.plus(-170, -50)})
						f.swipe(20, [2]screenPoint{middle.plus(170, -50), middle.plus(-170, 50)})
						continue
					}
					f.pinch(20, middle, 180, 4)
					f.pinch(20, f.middleOf(`[data-section="210"]`), 4, 150)
				}
			}))
			if len(frames) < 100 {
				b.Fatalf("the trace has %d frames in which a finger moved", len(frames))
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(percentile(frames, 95), "ms/frame-p95")
			b.ReportMetric(percentile(frames, 100), "ms/frame-max")
			bound.AtMost(b, gesture+", ms of script, style and layout per frame", percentile(frames, 50), frameMax)
		})
	}
}

// traceEvent is an event of a Chromium trace. Times are in microseconds.
type traceEvent struct {
	Name    string
	TS, Dur float64
	Args    struct{ Data struct{ Type string } }
}

// recordTrace returns the browser's timeline events during action, sorted by time.
func (f *fan) recordTrace(action func()) (events []traceEvent) {
	f.t.Helper()
	ctx, complete := context.WithCancel(f.ctx)
	defer complete()
	err := chromedp.Listen(ctx, func(event any) {
		switch e := event.(type) {
		case *tracing.EventDataCollected:
			for _, raw := range e.Value {
				if event := (traceEvent{}); json.Unmarshal(raw, &event) == nil {
					events = append(events, event)
				}
			}
		case *tracing.EventTracingComplete:
			complete()
		}
	})
	if err != nil {
		f.t.Fatal(err)
	}
	// the second includes Commit events
	categories := []string{"devtools.timeline", "disabled-by-default-devtools.timeline"}
	f.do("start a trace", command(tracing.Start,
		tracing.StartParams{TraceConfig: &tracing.TraceConfig{IncludedCategories: categories}}))
	action()
	f.do("end the trace", command(tracing.End, cdp.Empty{}))
	<-ctx.Done()
	slices.SortFunc(events, func(a, b traceEvent) int { return cmp.Compare(a.TS, b.TS) })
	return events
}

// frameTimes returns the milliseconds of script, style and layout for each frame in which a finger moved. The work of
// other frames is added to the next such frame, so that idle frames cannot lower the median.
func frameTimes(events []traceEvent) (frames []float64) {
	var work, counted float64
	moved := false
	for _, e := range events {
		switch e.Name {
		case "EventDispatch", "FunctionCall", "TimerFire", "FireAnimationFrame", "RunMicrotasks",
			"UpdateLayoutTree", "Layout":
			work += max(e.TS+e.Dur-max(e.TS, counted), 0) // nested events count once
			counted = max(counted, e.TS+e.Dur)
			moved = moved || e.Args.Data.Type == "pointermove"
		case "Commit":
			if moved {
				frames, work, moved = append(frames, work/1000), 0, false
			}
		}
	}
	return frames
}
