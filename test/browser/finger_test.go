//go:build browser

package browser

import (
	"context"
	"fmt"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/network"
)

var touchPhone = look{Width: 390, Height: 760, Scale: 1, Scheme: "light", Touch: true}

func newPhoneFan(t testing.TB, chromium context.Context, name string) *fan {
	t.Helper()
	f := newFan(t, chromium, name, 0)
	f.uses(touchPhone)
	return f
}

// spot is a point of the screen.
type spot struct{ X, Y float64 }

func (s spot) plus(x, y float64) spot { return spot{s.X + x, s.Y + y} }

func (f *fan) middleOf(selector string) spot {
	f.t.Helper()
	f.do("find "+selector, seen(selector))
	return ask[spot](f, fmt.Sprintf(`(({x, y, width, height}) => ({X: x + width / 2, Y: y + height / 2}))(
		document.querySelector(%q).getBoundingClientRect())`, selector))
}

// strokes moves fingers in some steps, each from its first spot to its second.
func (f *fan) strokes(steps int, fingers ...[2]spot) {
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

// taps touches an element where it is, without scrolling to it.
func (f *fan) taps(selector string) {
	f.t.Helper()
	f.strokes(0, [2]spot{f.middleOf(selector)})
}

// pinches moves two fingers from one distance to another, in pixels from a spot.
func (f *fan) pinches(steps int, at spot, from, to float64) {
	f.t.Helper()
	f.strokes(steps, [2]spot{at.plus(-from, 0), at.plus(-to, 0)}, [2]spot{at.plus(from, 0), at.plus(to, 0)})
}

// connects changes the fan's network.
func (f *fan) connects(line network.Conditions) {
	f.t.Helper()
	f.do("change the network",
		command(network.EmulateNetworkConditionsByRule,
			network.EmulateNetworkConditionsByRuleParams{MatchedNetworkConditions: []*network.Conditions{&line}}),
		command(network.OverrideNetworkState, network.OverrideNetworkStateParams{Offline: line.Offline}))
}

// ages moves the page's clock ahead.
func (f *fan) ages(seconds int) {
	f.t.Helper()
	ask[any](f, fmt.Sprintf(`{ const now = performance.now.bind(performance); performance.now = () => now() + %d; null }`,
		seconds*1000))
}
