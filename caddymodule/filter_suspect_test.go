package caddymodule

import (
	"crypto/tls"
	"net/http"
	"strings"
	"testing"
	"time"

	"ticketrush/client/transit"
)

// Suspect rules can match on the TLS handshake and on values from other Caddy modules.
func TestSuspectRulesUseOtherModules(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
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
		f.client.Transport = userAgentTransport{c.agent, &http.Transport{
			ForceAttemptHTTP2: c.protocol == "h2",
			TLSClientConfig: &tls.Config{
				MaxVersion: c.version, NextProtos: []string{c.protocol},
				InsecureSkipVerify: true, // the test's own self-signed certificate
			},
		}}
		e.until("the room is ready", func() bool { return f.join().StatusCode == http.StatusOK })
		f.enter()
		if a := f.get("/buy/"); a.text != c.risk {
			t.Errorf("%s: %d, risk %q, want %s", name, a.StatusCode, a.text, c.risk)
		}
	}
}

// userAgentTransport sets the User-Agent of each request.
type userAgentTransport struct {
	name string
	http.RoundTripper
}

func (a userAgentTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("User-Agent", a.name)
	return a.RoundTripper.RoundTrip(r)
}
