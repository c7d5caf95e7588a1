package caddymodule

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"ticketrush/client/transit"
)

// An edge can use a room whose owner accepts only TLS.
func TestOwnerConnectionOverTLS(t *testing.T) {
	t.Parallel()
	e, c := newChildEdge(t), newNodes(t, 2)
	secret, public, _, err := transit.NewAuthority(time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	text, _, err := transit.Issue(e.write("ca.key", string(secret)), []string{"127.0.0.1"}, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	c.ca, c.cert = e.write("ca.crt", string(public)), e.write("node.pem", string(text))
	c.start(0)
	c.start(1)
	const site = "waiting_room demo {\n protect /buy/*\n rate 200\n }\n file_server {\n root DIR/site\n }"
	e.mustLoad(c.global(e, "e1"), site)
	f := e.fan()
	f.enter()
	if a := f.get("/buy/"); a.text != "the shop" {
		t.Errorf("inside: %d %s", a.StatusCode, a.text)
	}

	secretFile := filepath.Join(e.dir, "ca.key")
	for want, global := range map[string]string{
		"no such file":      strings.Replace(c.global(e, "e1"), c.ca, "/nowhere/ca.crt", 1),
		"has a private key": strings.Replace(c.global(e, "e1"), c.ca, secretFile, 1),
		"a key is one line": strings.Replace(c.global(e, "e1"), filepath.Join(e.dir, "edge.key"), secretFile, 1),
	} {
		if err := e.load(global, site); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
}
