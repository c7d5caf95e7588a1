//go:build browser

package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/cdproto/emulation"

	"ticketrush/internal/bound"
)

const verdictMax = 300 // ms

// verdictTimeScript puts a code in front of the fake camera, and returns the result and the milliseconds until the
// frame after its verdict.
const verdictTimeScript = `new Promise((done) => {
	const panel = document.querySelector('#verdict'), start = performance.now();
	new MutationObserver((_, observer) => {
		if (panel.dataset.result === 'checking') return;
		observer.disconnect();
		requestAnimationFrame(() => setTimeout(() => done({Result: panel.dataset.result, Ms: performance.now() - start})));
	}).observe(panel, {attributeFilter: ['data-result']});
	fakeCamera.code = %q;
})`

// BenchmarkScanToVerdict measures the time from a code's appearance to its verdict, with 50,000 tickets on the phone
// and a CPU that is four times slower. The browser's own decoding is not included.
func BenchmarkScanToVerdict(b *testing.B) {
	const guests, ticketsEach, guestsPerRequest = 1000, 50, 40
	demo := startDemo(b, "--nodes", "1")
	event, network := newDoorEvent(b, demo, "stadium", nil), startVenueNetwork(b, demo)
	var orders []string
	for len(orders) < guests {
		var batch []any
		for i := range guestsPerRequest {
			batch = append(batch, map[string]any{"name": fmt.Sprint("Guest ", len(orders)+i), "tickets": ticketsEach})
		}
		var list struct{ Guests []struct{ Order string } }
		event.call("POST", "guests", map[string]any{"guests": batch}, &list)
		for _, guest := range list.Guests {
			orders = append(orders, guest.Order)
		}
	}
	codes := make([][]string, len(orders))
	for i, order := range orders {
		codes[i] = event.codesOf(order, ticketsEach)
	}
	f := newPhoneFan(b, startChromium(b), "a slow phone")
	p := openOfflineScanner(f, network.url+event.createLink("North", false).Path)
	p.do("slow down", command(emulation.SetCPUThrottlingRate, emulation.SetCPUThrottlingRateParams{Rate: 4}))
	for _, mode := range []string{"Online", "Offline"} {
		b.Run(mode, func(b *testing.B) {
			p.t = b
			network.down.Store(mode == "Offline")
			p.expectText("#connection", mode)
			var times []float64
			for _, code := range codes[0] {
				verdict := eval[struct {
					Result string
					Ms     float64
				}](p.fan, fmt.Sprintf(verdictTimeScript, code))
				if verdict.Result != "ok" {
					b.Fatalf("the verdict is %s", verdict.Result)
				}
				times = append(times, verdict.Ms)
			}
			codes = codes[1:]
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(percentile(times, 50), "ms/scan")
			bound.AtMost(b, mode+", ms from a code to its verdict, p95", percentile(times, 95), verdictMax)
		})
	}
}
