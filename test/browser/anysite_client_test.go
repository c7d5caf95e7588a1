//go:build browser

package browser

import (
	"io"
	"maps"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"slices"
	"strings"
	"testing"
)

// proxyClient is a plain HTTP client. It can send requests that a browser would not, and read headers that it hides.
type proxyClient struct {
	t         *testing.T
	base      string
	transport *http.Transport
	jar       http.CookieJar
}

// newClient returns a client without cookies for base, which is one of the site's two URLs.
func (s proxiedSite) newClient(t *testing.T, base string) *proxyClient {
	jar, _ := cookiejar.New(nil)
	c := &proxyClient{t, base, &http.Transport{TLSClientConfig: s.tls}, jar}
	t.Cleanup(c.transport.CloseIdleConnections)
	return c
}

// RoundTrip checks that no cache may store a response that sets a cookie. The shop sets none of its own.
func (c *proxyClient) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := c.transport.RoundTrip(r)
	if err != nil || len(response.Cookies()) == 0 {
		return response, err
	}
	for _, name := range cachingHeaders {
		got := strings.Join(response.Header.Values(name), ", ")
		if strings.Contains(got, shopCaching) || name == "Cache-Control" && !strings.Contains(got, "no-store") {
			c.t.Errorf("%s sets a cookie, with status %d and %s: %s", r.URL, response.StatusCode, name, got)
		}
	}
	return response, nil
}

type proxyResponse struct {
	status int
	header http.Header
	body   string
}

// send sends a request without normalizing the URI, and follows redirects.
func (c *proxyClient) send(method, uri, body string, header http.Header) proxyResponse {
	c.t.Helper()
	r, err := http.NewRequestWithContext(c.t.Context(), method, c.base+uri, strings.NewReader(body))
	if err != nil {
		c.t.Fatal(err)
	}
	maps.Copy(r.Header, header)
	response, err := (&http.Client{Transport: c, Jar: c.jar, Timeout: stepTimeout}).Do(r)
	if err != nil {
		c.t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		c.t.Fatal(err)
	}
	return proxyResponse{response.StatusCode, response.Header, string(text)}
}

// navigate requests a page as a browser does, with additional headers.
func (c *proxyClient) navigate(uri string, more http.Header) proxyResponse {
	c.t.Helper()
	header := http.Header{"Accept": {"text/html"}, "Sec-Fetch-Dest": {"document"}, "Sec-Fetch-Mode": {"navigate"}}
	maps.Copy(header, more)
	return c.send(http.MethodGet, uri, "", header)
}

// enter opens the shop, and claims a pass if it gets the waiting page.
func (c *proxyClient) enter() {
	c.t.Helper()
	if c.navigate("/shop/?cacheable", nil).status == http.StatusOK {
		return
	}
	pollUntil(c.t, "the client has a pass", func() bool {
		json := http.Header{"Content-Type": {"application/json"}}
		return c.send(http.MethodPost, "/.wr/v1/main/claim", "{}", json).status == http.StatusCreated
	})
}

// cookie returns the value of a cookie, and fails the test if the client does not have it.
func (c *proxyClient) cookie(name string) string {
	c.t.Helper()
	base, err := url.Parse(c.base)
	if err != nil {
		c.t.Fatal(err)
	}
	cookies := c.jar.Cookies(base)
	i := slices.IndexFunc(cookies, func(cookie *http.Cookie) bool { return cookie.Name == name })
	if i < 0 {
		c.t.Fatalf("the client of %s has no cookie %s, only %v", c.base, name, cookies)
	}
	return cookies[i].Value
}
