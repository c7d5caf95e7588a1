//go:build browser

package browser

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
)

// onWaitingPage is true once the waiting page has joined the queue.
const onWaitingPage = `document.querySelector('#wr-room') !== null && ` +
	`document.querySelector('#reference')?.checkVisibility() === true`

// browserResponse is a response or a redirect that a browser has received. A network error has the status 0, and its
// message as the path.
type browserResponse struct {
	path    string
	status  int64
	proxied bool // has the Via header of Caddy's reverse_proxy, so it came from the site
}

// recordedFan is a fan whose responses are recorded.
type recordedFan struct {
	*fan
	lock      sync.Mutex
	responses []browserResponse
}

func newRecordedFan(t *testing.T, chromium context.Context, name string) *recordedFan {
	t.Helper()
	f := &recordedFan{}
	f.fan = openTab(t, chromium, name, 0, chromedp.WithNewBrowserContext(), chromedp.WithListener(f.record))
	return f
}

func (f *recordedFan) record(event any) {
	f.lock.Lock()
	defer f.lock.Unlock()
	var response *network.Response
	switch e := event.(type) {
	case *network.EventRequestWillBeSent:
		response = e.RedirectResponse
	case *network.EventResponseReceived:
		response = e.Response
	case *network.EventLoadingFailed:
		if !e.Canceled {
			f.responses = append(f.responses, browserResponse{path: e.ErrorText})
		}
	}
	if response == nil {
		return
	}
	if u, err := url.Parse(response.URL); err == nil && u.Scheme == "http" {
		f.responses = append(f.responses, browserResponse{u.Path, response.Status, response.Headers["Via"] != nil})
	}
}

// takeResponses clears the recording. It returns the network errors, and the responses for the room's endpoints and for
// paths with the prefix.
func (f *recordedFan) takeResponses(prefix string) []browserResponse {
	f.lock.Lock()
	defer f.lock.Unlock()
	taken := f.responses
	f.responses = nil
	return slices.DeleteFunc(taken, func(r browserResponse) bool {
		return r.status != 0 && !strings.HasPrefix(r.path, prefix) && !strings.HasPrefix(r.path, "/.wr/")
	})
}

// arrivesAt waits until a condition is true on a loaded page, and checks that page's URL.
func (f *fan) arrivesAt(url, condition string) {
	f.t.Helper()
	f.until("see "+condition, condition+` && document.readyState === 'complete'`)
	if got := eval[string](f, `location.href`); got != url {
		f.t.Errorf("%s is at %s, want %s", f.name, got, url)
	}
}

// fetchStatus sends a GET from the page, bypassing the browser's cache, and returns the status.
func (f *fan) fetchStatus(path string) int {
	f.t.Helper()
	return eval[int](f, fmt.Sprintf(`fetch(%q, {cache: 'no-store'}).then((r) => r.status)`, path))
}

// repeatFor calls action once a second until a duration has elapsed.
func repeatFor(duration time.Duration, action func()) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for end := time.Now().Add(duration); time.Now().Before(end); {
		<-tick.C
		action()
	}
}
