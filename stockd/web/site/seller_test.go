package site

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
)

func TestSplitLinks(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"See https://example.org/a?b=1&c=2.":       "See [https://example.org/a?b=1&c=2].",
		"(https://example.org/A_(b)), then":        "([https://example.org/A_(b)]), then",
		"詳細はhttps://example.org/をご覧ください":           "詳細は[https://example.org/]をご覧ください",
		`https://example.org/"onclick="x`:          `[https://example.org/]"onclick="x`,
		"javascript:alert(1) http://example.org":   "javascript:alert(1) http://example.org",
		"https://bank.example@example.org":         "https://bank.example@example.org",
		"https://www.müller.example https://a.org": "https://www.müller.example [https://a.org]",
	} {
		var got strings.Builder
		for _, s := range splitLinks(text) {
			if s.IsLink {
				s.Text = "[" + s.Text + "]"
			}
			got.WriteString(s.Text)
		}
		if got.String() != want {
			t.Errorf("got %s, want %s", &got, want)
		}
	}
}

func shopWithSeller(t *testing.T, sent *[]string) http.Handler {
	t.Helper()
	return Handler(Config{Event: "aurora", API: stubAPI(t, map[string]string{
		"/v1/events/aurora": `{"name":"Aurora","state":"closed"}`,
		"/v1/events/aurora/seller": `{"version":3,"name":"<b>Club</b>","colour":"#ffcc00","logo":"/v1/logo",
			"terms":{"path":"/v1/terms"},"privacy":{"url":"https://example.org/privacy"}}`,
		"/v1/terms":                           "<script>1</script>\n\nSee https://example.org.",
		"/v1/holds/hold_" + someID + "/order": `{"type":"/problems/consent-required","reason":"outdated","version":3}`,
	}, sent)})
}

func TestPagesShowTheSeller(t *testing.T) {
	t.Parallel()
	h := shopWithSeller(t, nil)
	for _, path := range append([]string{"/legal/terms"}, pagePaths...) {
		page := text(t, get(t, h, path).Body)
		for _, want := range []string{">&lt;b&gt;Club&lt;/b&gt;<", `href="/assets/theme/ffcc00"`, `src="/v1/logo"`,
			`href="/legal/terms?event=aurora&amp;version=3"`, `href="https://example.org/privacy"`} {
			if !strings.Contains(page, want) {
				t.Errorf("%s lacks %s", path, want)
			}
		}
	}
	terms := text(t, get(t, h, "/legal/terms?version=3").Body)
	if !strings.Contains(terms, "&lt;script&gt;1&lt;/script&gt;</p>") ||
		!strings.Contains(terms, `See <a href="https://example.org"`) {
		t.Errorf("the terms are not paragraphs of text with links: %s", terms)
	}
	for path, want := range map[string]int{"/legal/privacy": 302, "/legal/imprint": 404, "/legal/other": 404,
		"/legal/terms?version=0": 404, "/assets/theme/ffcc00": 200, "/assets/theme/red": 404} {
		if got := get(t, h, path).StatusCode; got != want {
			t.Errorf("%s has the status %d, want %d", path, got, want)
		}
	}
}

func TestFormAsksForConsent(t *testing.T) {
	t.Parallel()
	var sent []string
	h := shopWithSeller(t, &sent)
	form := url.Values{"hold": {"hold_" + someID}, "name": {"Ada"}, "key": {someID}}
	if page := post(t, h, "/buy/order", form); !strings.Contains(page, "Please accept") || sent != nil {
		t.Errorf("without consent, the shop sent %q and shows %s", sent, page)
	}
	form.Set("consent", "2")
	page := post(t, h, "/buy/order", form)
	if len(sent) != 1 || !strings.Contains(sent[0], `"consent":{"version":2}`) {
		t.Errorf("the shop sent %q", sent)
	}
	for _, want := range []string{"have just changed", `value="Ada"`, `name="consent" value="3"`} {
		if !strings.Contains(page, want) {
			t.Errorf("after a change of the terms, the page lacks %s", want)
		}
	}
}

// Mails link to /legal/ for every event, whichever events the shop serves.
func TestLegalPageOfAnEventThatTheShopCannotLoad(t *testing.T) {
	t.Parallel()
	const want = "/v1/events/other/seller/pages/terms?version=3"
	for name, h := range map[string]http.Handler{
		"a shop for another event": shopWithSeller(t, nil), "a shop without API": Handler(Config{Event: "other"}),
	} {
		if got := get(t, h, "/legal/terms?event=other&version=3").Header.Get("Location"); got != want {
			t.Errorf("%s redirects to %q, want %q", name, got, want)
		}
		expectPage(t, h, "/legal/terms?event=../other", 404)
	}
}

func TestCheckoutLoadsTheSellerIfTheServerCouldNot(t *testing.T) {
	t.Parallel()
	expectPage(t, shopWithSeller(t, nil), "/buy/", 200, "!data-load-seller")
	for _, docs := range []map[string]string{nil,
		{"/v1/events/aurora": `{"name":"Aurora"}`, "/v1/events/aurora/seller": `{"type":"/problems/overloaded"}`}} {
		expectPage(t, Handler(Config{Event: "aurora", API: stubAPI(t, docs, nil)}), "/buy/", 200, "data-load-seller")
	}
}

func TestFormOpensNoOrderWhileTheSellerIsUnknown(t *testing.T) {
	t.Parallel()
	const seller = "/v1/events/aurora/seller"
	var sent []string
	docs := map[string]string{"/v1/events/aurora": `{"name":"Aurora"}`, seller: `{"type":"/problems/overloaded"}`,
		"/v1/events/aurora/holds": `{"id":"hold_` + someID + `"}`}
	h := Handler(Config{Event: "aurora", API: stubAPI(t, docs, &sent)})
	form := url.Values{"hold": {"hold_" + someID}, "name": {"Ada"}, "key": {someID}}
	if page := post(t, h, "/buy/order", form); sent != nil || !strings.Contains(page, "try again") ||
		!strings.Contains(page, `value="Ada"`) {
		t.Errorf("the shop sent %q and shows %s", sent, page)
	}

	docs[seller] = `{"version":3,"name":"Club","terms":{"path":"/v1/terms"}}` // the cached event still lacks it
	const box = `name="consent" value="3" autocomplete="off" required>`
	if page := post(t, h, "/buy/order", form); sent != nil || !strings.Contains(page, box) {
		t.Errorf("the shop sent %q and shows %s", sent, page)
	}
	if page := post(t, h, "/buy/seats", url.Values{"quantity": {"1"}}); !strings.Contains(page, box) {
		t.Errorf("the form of a new hold has no checkbox: %s", page)
	}
}
