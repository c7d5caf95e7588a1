//go:build browser

package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
)

// patchResponses injects a script that modifies JSON responses whose path has the given ending. The statements edit the
// variable doc.
func patchResponses(ending, statements string) step {
	return injectScript(fmt.Sprintf(`{
		const real = fetch;
		window.fetch = async (url, options) => {
			const answer = await real(url, options);
			if (!new URL(url, location).pathname.endsWith(%q) || !answer.ok) return answer;
			const doc = await answer.json();
			%s;
			return Response.json(doc, answer);
		};
	}`, ending, statements))
}

// TestRareStates patches API responses to show states that are slow to reach: a stuck payment, a dispute and an expired
// link.
func TestRareStates(t *testing.T) {
	demo, chromium := startDemo(t, "--nodes", "1"), startChromium(t)
	ada := newFan(t, chromium, "Ada is unlucky", 390)
	order := ada.buy(demo, 2)
	ada.do("patch responses", injectScript(fmt.Sprintf(`{
		const real = fetch;
		window.fetch = async (url, options) => {
			const answer = await real(url, options);
			if (String(url).endsWith('/order-links')) return Response.json(await answer.json(), {status: 410});
			if (!String(url).endsWith('/orders/%s')) return answer;
			return Response.json({...await answer.json(), state: sessionStorage.state});
		};
	}`, order)))
	for state, lead := range map[string]string{"stuck": "hasn’t answered yet", "disputed": "is disputed"} {
		eval[string](ada, fmt.Sprintf(`sessionStorage.state = %q`, state))
		ada.do("open the page again", chromedp.Reload())
		ada.expectText("#lead", lead)
		ada.auditShopPage("an order that is " + state)
	}
	ada.do("follow an old link", chromedp.Navigate(demo.Site+"/o/#old"))
	ada.expectText("#heading", "This link has expired")
	ada.auditShopPage("an expired link")
}
