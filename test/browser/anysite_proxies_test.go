//go:build browser

package browser

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"ticketrush/test/freeport"
)

// forwardAuthProxy describes a reverse proxy that has an example configuration in docs/waiting-room/proxies.md.
type forwardAuthProxy struct {
	name     string
	language string // of the recipe's code block
	// run starts the proxy with a configuration. dir has cert.pem and key.pem for tlsAddr.
	run func(t *testing.T, dir, config, addr, tlsAddr string)
	// misconfigured are configurations that use the protected site itself as the auth endpoint.
	misconfigured map[string]string
}

// forEachProxy runs a test for each proxy.
func forEachProxy(t *testing.T, test func(t *testing.T, proxy forwardAuthProxy)) {
	t.Parallel()
	for _, proxy := range []forwardAuthProxy{
		{"nginx", "nginx", runNginx, map[string]string{
			"X-Original-URI":  fmt.Sprintf(misconfiguredNginx, "X-Original-URI"),
			"X-Forwarded-Uri": fmt.Sprintf(misconfiguredNginx, "X-Forwarded-Uri"),
		}},
		{"Traefik", "yaml", runTraefik, map[string]string{"X-Forwarded-Uri": misconfiguredTraefik}},
	} {
		t.Run(proxy.name, func(t *testing.T) { test(t, proxy) })
	}
}

const misconfiguredNginx = `server {
	listen 80;
	location /.wr/ {
		proxy_pass http://127.0.0.1:8090;
	}
	location = /auth {
		internal;
		proxy_pass_request_body off;
		proxy_set_header Content-Length "";
		proxy_set_header %s $request_uri;
		proxy_pass http://127.0.0.1:8090/;
	}
	location / {
		auth_request /auth;
		proxy_pass http://127.0.0.1:9000;
	}
}
`

const misconfiguredTraefik = `http:
  routers:
    room: {rule: 'PathPrefix("/.wr/")', service: edge}
    site: {rule: 'PathPrefix("/")', service: site, middlewares: [auth]}
  middlewares:
    auth: {forwardAuth: {address: 'http://127.0.0.1:8090/'}}
  services:
    edge: {loadBalancer: {servers: [url: 'http://127.0.0.1:8090']}}
    site: {loadBalancer: {servers: [url: 'http://127.0.0.1:9000']}}
`

// nginxMain is the nginx.conf template that wraps an example. Its paths are relative to the test's directory.
const nginxMain = `daemon off;
master_process off;
pid nginx.pid;
events {}
http {
	access_log off;
	client_body_temp_path body;
	proxy_temp_path proxy;
	fastcgi_temp_path fastcgi;
	uwsgi_temp_path uwsgi;
	scgi_temp_path scgi;
	ssl_certificate cert.pem;
	ssl_certificate_key key.pem;
	%s
}
`

func runNginx(t *testing.T, dir, config, addr, tlsAddr string) {
	t.Helper()
	config = substitute(t, config, "listen 80;", fmt.Sprintf("listen %s; listen %s ssl;", addr, tlsAddr))
	file := writeFile(t, dir, "nginx.conf", fmt.Sprintf(nginxMain, config))
	runServer(t, dir, addr, findProgram(t, "nginx", "/usr/sbin/nginx", "../../bin/nginx"),
		"-p", dir, "-e", "stderr", "-c", file)
}

func runTraefik(t *testing.T, dir, config, addr, tlsAddr string) {
	t.Helper()
	file := writeFile(t, dir, "recipe.yml",
		config+"tls: {stores: {default: {defaultCertificate: {certFile: cert.pem, keyFile: key.pem}}}}\n")
	runServer(t, dir, addr, findProgram(t, os.Getenv("TRAEFIK"), "traefik", "../../bin/traefik-env/bin/traefik"),
		"--global.checkNewVersion=false", "--global.sendAnonymousUsage=false", "--log.level=WARN",
		"--providers.file.filename="+file, "--providers.file.watch=false",
		"--entryPoints.web.address="+addr, "--entryPoints.web.transport.lifeCycle.graceTimeOut=1s",
		"--entryPoints.tls.address="+tlsAddr, "--entryPoints.tls.transport.lifeCycle.graceTimeOut=1s",
		"--entryPoints.tls.http.tls=true")
}

// findProgram returns the absolute path of the first candidate that exists.
func findProgram(t *testing.T, candidates ...string) string {
	t.Helper()
	for _, name := range candidates {
		if path, err := exec.LookPath(name); err == nil {
			if path, err = filepath.Abs(path); err == nil {
				return path
			}
		}
	}
	t.Fatalf("found none of %q: run `make browser`, which gets the programs for this test", candidates)
	return ""
}

// proxiedSite is a shop behind a proxy that uses an edge for forward auth.
type proxiedSite struct {
	url, tlsURL string
	tls         *tls.Config // trusts the certificate of tlsURL
	edgeLog     func() string
}

// startRecipe runs the proxy's recipe and the edge's Caddyfile from the manual. changes are pairs of old and new
// strings for the Caddyfile.
func (p forwardAuthProxy) startRecipe(t *testing.T, shop *recordingShop, changes ...string) proxiedSite {
	t.Helper()
	return p.start(t, shop, docExample(t, "proxies.md", p.language), changes...)
}

// start is like startRecipe, but uses the given proxy configuration.
func (p forwardAuthProxy) start(t *testing.T, shop *recordingShop, config string, changes ...string) proxiedSite {
	t.Helper()
	dir, addr, tlsAddr, edgeAddr := t.TempDir(), freeport.Addr(), freeport.Addr(), freeport.Addr()
	site := proxiedSite{url: "http://" + addr, tlsURL: "https://" + tlsAddr, tls: writeCertificate(t, dir)}
	caddyfile := substitute(t, docExample(t, "proxies.md", "caddyfile"),
		append([]string{":8090", strings.TrimPrefix(edgeAddr, "127.0.0.1")}, changes...)...)
	site.edgeLog = runCaddy(t, caddyfile, edgeAddr, "main")
	p.run(t, dir, substitute(t, config, "127.0.0.1:8090", edgeAddr, "127.0.0.1:9000", shop.addr), addr, tlsAddr)
	awaitOK(t, site.url+"/.wr/v1/main/health")
	return site
}

// writeCertificate writes httptest's certificate for 127.0.0.1 to dir, and returns a configuration that trusts it.
func writeCertificate(t *testing.T, dir string) *tls.Config {
	t.Helper()
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	cert := server.TLS.Certificates[0]
	key, err := x509.MarshalPKCS8PrivateKey(cert.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, dir, "cert.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Certificate[0]})))
	writeFile(t, dir, "key.pem", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})))
	return server.Client().Transport.(*http.Transport).TLSClientConfig
}
