package rush

import (
	"cmp"
	"context"
	"net/http"
	"sync"

	"ticketrush/client/shop"
	"ticketrush/internal/waitpage"
)

// tab is a browser tab. Leaving a page cancels its timers and its stream.
type tab struct {
	*browser
	leave   context.CancelFunc
	page    context.Context //nolint:containedctx // it is the lifetime of the current page
	scripts sync.WaitGroup
}

// closePage leaves the current page, if there is one.
func (t *tab) closePage() {
	if t.leave != nil {
		t.leave()
		t.scripts.Wait()
	}
}

// blank leaves the current page and starts an empty one.
func (t *tab) blank(ctx context.Context) {
	t.closePage()
	t.page, t.leave = context.WithCancel(ctx)
}

// background runs a function that simulates one of the page's scripts in a goroutine. Its context is cancelled when the
// fan leaves the page.
func (t *tab) background(script func(context.Context)) {
	ctx := t.page
	t.scripts.Go(func() { script(ctx) })
}

const redirectsMax = 5

func navigation(method, path string) request {
	return request{method: method, path: path,
		header: http.Header{"Accept": {"text/html"}, "Sec-Fetch-Dest": {"document"}}}
}

// navigate loads a page, following redirects, and then its uncached assets.
func (t *tab) navigate(ctx context.Context, path string) (waitpage.Document, error) {
	t.blank(ctx)
	for range redirectsMax {
		res, err := t.fetchWithRetries(ctx, navigation(http.MethodGet, path))
		if err != nil {
			return waitpage.Document{}, err
		}
		if path = res.header.Get("Location"); path != "" {
			continue
		}
		d := waitpage.ParseDocument(res.body)
		for _, file := range d.Files {
			if err := t.loadFile(ctx, file); err != nil {
				return d, err
			}
		}
		return d, nil
	}
	return waitpage.Document{}, &shop.Problem{Type: "redirect-loop", Status: http.StatusSeeOther,
		Title: "too many redirects"}
}

func (b *browser) loadFile(ctx context.Context, path string) error {
	_, err := b.fetchWithRetries(ctx, request{method: http.MethodGet, path: path, header: http.Header{}, discard: true})
	return err
}

// submit posts a form and returns the target of the redirect.
func (b *browser) submit(ctx context.Context, path, form string) (string, error) {
	r := navigation(http.MethodPost, path)
	r.header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.body = []byte(form)
	res, err := b.fetchWithRetries(ctx, r)
	return res.header.Get("Location"), err
}

// concurrently runs the functions in parallel and returns the first error in argument order.
func concurrently(requests ...func() error) error {
	errs := make([]error, len(requests))
	var all sync.WaitGroup
	for i, send := range requests {
		all.Go(func() { errs[i] = send() })
	}
	all.Wait()
	return cmp.Or(errs...)
}
