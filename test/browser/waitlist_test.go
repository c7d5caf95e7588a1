//go:build browser

package browser

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"
)

// TestShopRetriesOnWaitlist holds all wheelchair spaces, and checks that the shop retries a fan's request until one is
// released.
func TestShopRetriesOnWaitlist(t *testing.T) {
	demo := startDemo(t, "--nodes", "1")
	ann := newFan(t, startChromium(t), "Ann", 390)
	spaces := demo.holdWheelchairSpaces(t)
	ann.do("open the event's page", chromedp.Navigate(demo.Site+"/"))
	ann.expectText("#left", fmt.Sprintf("(%d on hold)", len(spaces)))
	ann.do("open the shop", chromedp.Navigate(demo.Site+"/buy/"), visible("#best"))
	ann.until("see held seats beside free ones",
		`[...document.querySelectorAll('[data-section]')].some((e) => / left \(\d+ on hold\)/.test(e.ariaLabel))`)
	ann.do("ask for a wheelchair space", click("#accessible"), click("#find"), visible("#notice"))
	ann.expectText("#notice", "Other people are holding all matching seats. We can keep trying for you.")
	ann.auditScreens("nothing is free")
	ann.do("let the shop try", click("#notice .button"), visible("#again"), hidden("#notice"))
	ann.expectText("#again-text", "You’re next.")
	ann.until("have the focus on the stop button", `document.activeElement?.id === 'again-stop'`)
	ann.auditScreens("the shop tries")
	ann.do("watch for changes", chromedp.Func(func(ctx context.Context, _ *chromedp.Target) error {
		_, err := chromedp.Run(ctx, chromedp.Evaluate[bool](`(() => { window.said = 0;
			new MutationObserver(() => { window.said += 1; })
				.observe(document.querySelector('#again-text'), {childList: true, characterData: true, subtree: true});
			return true; })()`))
		return err
	}))
	holdRequests := `performance.getEntriesByType('resource').filter((r) => r.name.endsWith('/holds')).length`
	ann.until("see the request retried", holdRequests+` >= 3`)
	if n := eval[int](ann, `window.said`); n != 0 {
		t.Errorf("the live region repeated its announcement %d times", n)
	}
	ann.do("stop retrying", click("#again-stop"), hidden("#again"))
	// The arena always has adjacent seats, so rewrite the next rejection to the type not-together.
	eval[bool](ann, `(() => { const real = fetch;
		window.fetch = async (url, init) => { const r = await real(url, init);
			if (r.status !== 409) return r;
			window.fetch = real;
			return new Response((await r.text()).replace('all-held', 'not-together'), r); };
		return true; })()`)
	ann.do("find no adjacent seats", click("#find"), visible("#notice"))
	ann.expectText("#notice", "side by side")
	ann.expectText("#notice", "Keep trying for me")
	ann.do("try once more", click("#find"), visible("#notice"), click("#notice .button"), visible("#again"))
	demo.callAsOperator(t, http.MethodDelete, "/v1/holds/"+spaces[0], "")
	ann.do("get one", visible("#held"), hidden("#again"))
	ann.expectText("#held-items", "Wheelchair space")

	ann.checkConsole("the shop that tries")
}

// holdWheelchairSpaces creates one hold for each wheelchair space and returns the hold IDs.
func (p demoInfo) holdWheelchairSpaces(t *testing.T) (holds []string) {
	t.Helper()
	var house struct {
		Segments []struct {
			Seats []struct {
				ID string `json:"id"`
				F  int    `json:"f"`
			} `json:"seats"`
		} `json:"segments"`
	}
	if err := json.Unmarshal([]byte(p.callAsOperator(t, http.MethodGet, "/v1/events/arena/map", "")), &house); err != nil {
		t.Fatal(err)
	}
	for _, segment := range house.Segments {
		for _, seat := range segment.Seats {
			if seat.F&1 == 0 { // not a wheelchair space
				continue
			}
			var hold struct{ ID string }
			text := p.callAsOperator(t, http.MethodPost, "/v1/events/arena/holds", `{"items":[{"seat":"`+seat.ID+`"}]}`)
			if err := json.Unmarshal([]byte(text), &hold); err != nil {
				t.Fatal(err)
			}
			holds = append(holds, hold.ID)
		}
	}
	return holds
}
