//go:build browser

package browser

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/chromedp/chromedp"
)

// startLivePage runs `caddy waiting-room-live` for an edge's admin socket, and returns the link that it prints.
func startLivePage(t *testing.T, e *edge) (link string) {
	t.Helper()
	caddy, err := filepath.Abs(filepath.Join("..", "..", "bin", "caddy"))
	if err != nil {
		t.Fatal(err)
	}
	addr := fmt.Sprintf("127.0.0.1:%d", freePort(t))
	output := runServer(t, t.TempDir(), addr, caddy, "waiting-room-live", "--address", "unix/"+e.admin, "--listen", addr)
	pollUntil(t, "the link is printed", func() bool {
		link = regexp.MustCompile(`http://\S+`).FindString(output())
		return link != ""
	})
	return link
}

func TestLivePageOfEdge(t *testing.T) {
	e := startEdge(t, "", "{}")
	e.visitor().enter()
	for range 3 {
		e.visitor().join()
	}
	link := startLivePage(t, e)
	ops := &staff{fan: newFan(t, startChromium(t), "operator", 0)}
	ops.do("open the page", injectScript(staffScript), chromedp.Navigate(link))
	ops.expectText(".figures", "Inside1of 1")
	ops.until("see four charts", `document.querySelectorAll('.chart .line').length >= 4`)
	ops.auditScreens("live page")

	ops.press("Pause the line")
	ops.fill("Reason", "<b>The bank is down</b>")
	ops.checkWithAxe("dialog")
	ops.press("Pause the line")
	ops.expectText(".state", "Paused")
	ops.until("keep the focus", `document.activeElement.textContent === 'Resume the line'`)
	ops.expectText(".figures", "Estimated waitUnknown")
	if status := e.visitor().send("GET", "/buy/", ""); status != http.StatusServiceUnavailable {
		t.Errorf("a paused room responds with %d", status)
	}

	ops.press("Start passthrough")
	ops.fill("Reason", "The site can take everyone")
	ops.press("Start passthrough")
	ops.expectText("#rooms [role=status]", "Passthrough is on")
	if status := e.visitor().send("GET", "/buy/", ""); status != http.StatusOK {
		t.Errorf("a room in passthrough responds with %d", status)
	}
	ops.checkWithAxe("passthrough")
	for _, action := range []string{"End passthrough", "Resume the line"} {
		ops.press(action)
		ops.fill("Reason", "Back to normal")
		ops.press(action)
	}
	ops.press("Set the rate")
	ops.fill("People per second", "-1", "Reason", "More servers")
	ops.press("Set the rate")
	ops.expectText(".faults", "rate -1")
	ops.fill("People per second", "7.5", "People inside at once", "40")
	ops.press("Set the rate")
	ops.expectText(".figures", "of 40")
	ops.expectText(".figures", "limit 7.5")
	ops.expectText(".figures", "Estimated waitNone")

	// The history survives a reload of the edge and of the page.
	e.overridePageFile("custom.css", "")
	ops.do("reload", chromedp.Reload())
	ops.until("see the earlier limit below the current one", `(() => {
		const line = [...document.querySelectorAll('figure:nth-child(2) .line')].at(-1);
		return line.getPointAtLength(0).y > line.getPointAtLength(line.getTotalLength()).y + 50; })()`)
	attemptFromOtherSite(t, ops.fan, link)

	// Hiding the socket makes the edge unreachable for the command.
	if err := os.Rename(e.admin, e.admin+".hidden"); err != nil {
		t.Fatal(err)
	}
	ops.expectText("#stale", "These figures are out of date")
	ops.checkWithAxe("stale")
	if err := os.Rename(e.admin+".hidden", e.admin); err != nil {
		t.Fatal(err)
	}
	ops.until("recover", `!document.querySelector('#stale').textContent`)
	ops.expectTexts(".state", "Open")
	eval[string](ops.fan, `location.hash = 'wrong'`)
	ops.expectText("#stale", "This link is incomplete or has expired")
}

// attemptFromOtherSite tries to pause the room from a page of another origin, which even knows the link's secret.
func attemptFromOtherSite(t *testing.T, operator *fan, link string) {
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, "<!doctype html><form method=post></form>")
	}))
	defer site.Close()
	other := openTab(t, operator.ctx, "other site", 0)
	other.do("open", chromedp.Navigate(site.URL))
	if got := eval[string](other, fmt.Sprintf(`(async () => {
		const link = new URL(%q), pause = document.forms[0].action = link.origin + '/waiting_room/rooms/demo/pause';
		const options = {method: 'POST', headers: {Authorization: 'Bearer ' + link.hash.slice(1)}};
		await fetch(pause, {...options, mode: 'no-cors'});
		return fetch(pause, options).then(() => 'allowed', () => 'blocked'); })()`, link)); got != "blocked" {
		t.Errorf("a cross-origin call is %s", got)
	}
	eval[any](other, `document.forms[0].submit()`)
	other.expectText("body", "Requests from other sites are not allowed")
}
