//go:build browser

package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
)

// changesAnswers lets statements change doc, the JSON that the next pages fetch from a path with this ending.
func changesAnswers(ending, statements string) step {
	return before(fmt.Sprintf(`{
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

// TestRareStates opens the pages that a bank or a clock would take long to bring about. The browser changes the API's
// real answer for them.
func TestRareStates(t *testing.T) {
	demo, chromium := startDemo(t, "--nodes", "1"), startChromium(t)
	ada := newFan(t, chromium, "Ada is unlucky", 390)
	order := ada.buys(demo, 2)
	ada.do("change answers", before(fmt.Sprintf(`{
		const real = fetch;
		window.fetch = async (url, options) => {
			const answer = await real(url, options);
			if (String(url).endsWith('/order-links')) return Response.json(await answer.json(), {status: 410});
			if (!String(url).endsWith('/orders/%s')) return answer;
			return Response.json({...await answer.json(), state: sessionStorage.state});
		};
	}`, order)))
	for state, lead := range map[string]string{"stuck": "hasn’t answered yet", "disputed": "is disputed"} {
		ask[string](ada, fmt.Sprintf(`sessionStorage.state = %q`, state))
		ada.do("come again", chromedp.Reload())
		ada.says("#lead", lead)
		ada.reviewed("an order that is " + state)
	}
	ada.do("follow an old link", chromedp.Navigate(demo.Site+"/o/#old"))
	ada.says("#heading", "This link has expired")
	ada.reviewed("an expired link")
}
