//go:build browser

package browser

import (
	"testing"

	"github.com/chromedp/chromedp"
)

// TestRoomShowsTheServersEstimate renders a frontier document with a backlog, a wait curve and tickets per place.
func TestRoomShowsTheServersEstimate(t *testing.T) {
	e := startEdge(t, "", fewLeft)
	e.visitor().enter()
	ada := newFan(t, startChromium(t), "Ada", 0)
	ada.do("open the page", chromedp.Navigate(e.url+"/buy/"))
	ada.until("load the page's modules", `(() => {
		if (document.querySelector('#actions').hidden) return false;
		window.loading ||= Promise.all([`+importModule("line.js")+`, `+importModule("view.js")+`]).then(([line, view]) => {
			window.shown = (state, rank) => {
				const doc = {state: 'open', frontier: {main: '1000'}, histogram: [['0', 0], ['2000', 2000]],
					backlog: [['0', 0], ['100', 100]], waits: [[[100, 100], [300, 500]], []],
					stock: {left: 300}, tickets_per_place: 2};
				const place = {rank: BigInt(rank), class: 2, tid: 'ab'};
				view.show(state, {place, doc, ahead: line.position(doc, place) - 1, wait: 1});
				const [ahead, wait, honest] = ['ahead', 'wait', 'honest'].map(view.$);
				return [document.body.dataset.state, ahead.textContent, wait.textContent, !honest.hidden].join();
			};
		});
		return Boolean(window.shown);
	})()`)
	ada.until("count the backlog and be warned", `shown('queued', 1100) === 'queued,199,4–6 min,true'`)
	ada.until("see a wait behind the backlog", `shown('next', 70) === 'queued,69,1–2 min,false'`)
	ada.until("see no wait beyond the curve", `shown('queued', 1501) === 'queued,600,not known yet,true'`)
}
