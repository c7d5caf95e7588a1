//go:build browser

package browser

import (
	"context"
	"fmt"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/network"
)

var touchPhone = screenProfile{Width: 390, Height: 760, Scale: 1, Scheme: "light", Touch: true}

func newPhoneFan(t testing.TB, chromium context.Context, name string) *fan {
	t.Helper()
	f := newFan(t, chromium, name, 0)
	f.setScreen(touchPhone)
	return f
}

// screenPoint is a viewport position in CSS pixels.
type screenPoint struct{ X, Y float64 }

func (s screenPoint) plus(x, y float64) screenPoint { return screenPoint{s.X + x, s.Y + y} }

func (f *fan) middleOf(selector string) screenPoint {
	f.t.Helper()
	f.do("find "+selector, visible(selector))
	return eval[screenPoint](f, fmt.Sprintf(`(({x, y, width, height}) => ({X: x + width / 2, Y: y + height / 2}))(
		document.querySelector(%q).getBoundingClientRect())`, selector))
}

// swipe moves each finger from its first point to its second, in the given number of steps.
func (f *fan) swipe(steps int, fingers ...[2]screenPoint) {
	f.t.Helper()
	var events []step
	kind := input.DispatchTouchEventType("touchStart")
	for i := range steps + 1 {
		event := input.DispatchTouchEventParams{Type: kind}
		for n, way := range fingers {
			id, part := float64(n), float64(i)/float64(max(steps, 1))
			at := way[0].plus((way[1].X-way[0].X)*part, (way[1].Y-way[0].Y)*part)
			event.TouchPoints = append(event.TouchPoints, &input.TouchPoint{X: at.X, Y: at.Y, ID: &id})
		}
		events, kind = append(events, command(input.DispatchTouchEvent, event)), "touchMove"
	}
	end := input.DispatchTouchEventParams{Type: "touchEnd", TouchPoints: []*input.TouchPoint{}}
	f.do("touch the screen", append(events, command(input.DispatchTouchEvent, end))...)
}

// tap touches the centre of an element, without scrolling to it.
func (f *fan) tap(selector string) {
	f.t.Helper()
	f.swipe(0, [2]screenPoint{f.middleOf(selector)})
}

// pinch moves two fingers symmetrically around at; from and to are their distances from it, in pixels.
func (f *fan) pinch(steps int, at screenPoint, from, to float64) {
	f.t.Helper()
	f.swipe(steps, [2]screenPoint{at.plus(-from, 0), at.plus(-to, 0)}, [2]screenPoint{at.plus(from, 0), at.plus(to, 0)})
}

// setNetwork emulates network conditions.
func (f *fan) setNetwork(line network.Conditions) {
	f.t.Helper()
	f.do("change the network",
		command(network.EmulateNetworkConditionsByRule,
			network.EmulateNetworkConditionsByRuleParams{MatchedNetworkConditions: []*network.Conditions{&line}}),
		command(network.OverrideNetworkState, network.OverrideNetworkStateParams{Offline: line.Offline}))
}

// advanceClock moves the page's performance.now forward.
func (f *fan) advanceClock(seconds int) {
	f.t.Helper()
	eval[any](f, fmt.Sprintf(`{ const now = performance.now.bind(performance); performance.now = () => now() + %d; null }`,
		seconds*1000))
}
