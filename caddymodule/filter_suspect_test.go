package caddymodule

import (
	"crypto/tls"
	"net/http"
	"strings"
	"testing"
	"time"

	"ticketrush/client/transit"
)

// TestSuspicionsOfOtherModules has rules read what the TLS handshake and other modules of Caddy say about a client.
func TestSuspicionsOfOtherModules(t *testing.T) {
	e := newEdge(t)
	secret, _, _, err := transit.NewAuthority(time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	cert, _, err := transit.Issue(e.write("ca.key", string(secret)), []string{"127.0.0.1"}, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	e.write("site.pem", string(cert))
	e.http = strings.Replace(e.http, "http://", "https://", 1)
	if err := e.load("auto_https disable_redirects", `
	tls DIR/site.pem DIR/site.pem
	map {header.User-Agent} {client} {
		~HeadlessChrome headless
		default other
	}
	@script expression {http.request.tls.version} != "tls1.3" || {http.request.tls.proto} == "http/1.1"
	@headless expression {client} == "headless"
	waiting_room demo {
		protect /buy/*
		rate 200
		suspect script @script
		suspect headless @headless
	}
	respond /buy/* {header.X-Wr-Risk}
`); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		version     uint16
		protocol    string
		agent, risk string
	}{
		"a browser":          {tls.VersionTLS13, "h2", "Mozilla/5.0 Chrome/156.0", "0"},
		"a script":           {tls.VersionTLS13, "http/1.1", "Mozilla/5.0 Chrome/156.0", "1"},
		"an old library":     {tls.VersionTLS12, "h2", "Mozilla/5.0 Chrome/156.0", "1"},
		"a headless browser": {tls.VersionTLS13, "h2", "Mozilla/5.0 HeadlessChrome/156.0", "2"},
	} {
		f := e.fan()
		f.client.Transport = agent{c.agent, &http.Transport{
			ForceAttemptHTTP2: c.protocol == "h2",
			TLSClientConfig: &tls.Config{
				MaxVersion: c.version, NextProtos: []string{c.protocol},
				InsecureSkipVerify: true, // the certificate is this test's own
			},
		}}
		e.until("the room is kept", func() bool { return f.join().StatusCode == http.StatusOK })
		f.enter()
		if a := f.get("/buy/"); a.text != c.risk {
			t.Errorf("%s: %d, risk %q, want %s", name, a.StatusCode, a.text, c.risk)
		}
	}
}

// agent names the client in each request.
type agent struct {
	name string
	http.RoundTripper
}

func (a agent) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("User-Agent", a.name)
	return a.RoundTripper.RoundTrip(r)
}
