package rush

import (
	"bytes"
	"cmp"
	"context"
	"net/http"
	"strings"
	"sync"

	"golang.org/x/net/html"

	"ticketrush/client/shop"
)

// document holds the parts of an HTML page that a fan uses.
type document struct {
	files       []string // paths of style sheets, scripts and images
	event, room string   // data attributes of a shop page
	waiting     []byte   // the JSON settings of the waiting page; nil for other pages
}

// parseDocument parses an HTML page. Like a browser with JavaScript, it skips the content of noscript elements.
func parseDocument(body []byte) (d document) {
	for z := html.NewTokenizer(bytes.NewReader(body)); ; {
		kind := z.Next()
		if kind == html.ErrorToken {
			return d
		}
		if kind != html.StartTagToken && kind != html.SelfClosingTagToken {
			continue
		}
		name, more := z.TagName()
		tag := string(name)
		if tag != "link" && tag != "script" && tag != "img" && tag != "body" {
			continue
		}
		attributes := map[string]string{}
		for more {
			var key, value []byte
			key, value, more = z.TagAttr()
			attributes[string(key)] = string(value)
		}
		file := attributes["href"] + attributes["src"]
		switch {
		case tag == "body":
			d.event, d.room = attributes["data-event"], attributes["data-room"]
		case attributes["id"] == "wr-room":
			z.Next()
			d.waiting = bytes.Clone(z.Text())
		case attributes["as"] == "fetch": // a preload; the script's own request covers it
		case strings.HasPrefix(file, "/") && !strings.HasPrefix(file, "//"):
			d.files = append(d.files, file)
		}
	}
}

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
func (t *tab) navigate(ctx context.Context, path string) (document, error) {
	t.blank(ctx)
	for range redirectsMax {
		res, err := t.fetchWithRetries(ctx, navigation(http.MethodGet, path))
		if err != nil {
			return document{}, err
		}
		if path = res.header.Get("Location"); path != "" {
			continue
		}
		d := parseDocument(res.body)
		for _, file := range d.files {
			if err := t.loadFile(ctx, file); err != nil {
				return d, err
			}
		}
		return d, nil
	}
	return document{}, &shop.Problem{Type: "redirect-loop", Status: http.StatusSeeOther, Title: "too many redirects"}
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
