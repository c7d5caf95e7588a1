package request

import (
	"cmp"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/caddyserver/caddy/v2/modules/caddyhttp"
)

// IsSecure reports whether the client uses TLS, to this server or to a trusted proxy.
func IsSecure(r *http.Request) bool {
	if r.TLS != nil {
		return true
	}
	trusted, _ := caddyhttp.GetVar(r.Context(), caddyhttp.TrustedProxyVarKey).(bool)
	return trusted && strings.EqualFold(r.Header.Get("X-Forwarded-Proto"), "https")
}

// Origin returns the scheme and host that the client used.
func Origin(r *http.Request) string {
	if IsSecure(r) {
		return "https://" + r.Host
	}
	return "http://" + r.Host
}

// IsPlainHTTP reports whether the browser appears to use plain HTTP, where it drops Secure cookies. An untrusted proxy
// may terminate TLS, so other hints count too: browsers send Sec-Fetch-Site only to secure origins.
func IsPlainHTTP(r *http.Request) bool {
	safe := func(name string) bool { return strings.HasPrefix(strings.ToLower(r.Header.Get(name)), "https") }
	return r.TLS == nil && r.Header.Get("Sec-Fetch-Site") == "" && !safe("X-Forwarded-Proto") &&
		!safe("Origin") && !safe("Referer")
}

// IsLoopback reports whether host, which may include a port, is a localhost name or a loopback address.
func IsLoopback(host string) bool {
	host = strings.ToLower(HostName(host))
	ip := net.ParseIP(host)
	return host == "localhost" || strings.HasSuffix(host, ".localhost") || ip != nil && ip.IsLoopback()
}

// HostName returns a Host header without its port and IPv6 brackets.
func HostName(host string) string {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	return strings.Trim(host, "[]")
}

// InDomain reports whether host, which may include a port, is domain or one of its subdomains.
func InDomain(host, domain string) bool {
	host = strings.ToLower(strings.TrimSuffix(HostName(host), "."))
	return host == domain || strings.HasSuffix(host, "."+domain)
}

// IsForwardedByUntrusted reports whether r has an X-Forwarded-For, X-Real-Ip or Forwarded header that Caddy ignores,
// because the sender is not in trusted_proxies.
func IsForwardedByUntrusted(r *http.Request) bool {
	if r.Header["X-Forwarded-For"] == nil && r.Header["X-Real-Ip"] == nil && r.Header["Forwarded"] == nil {
		return false
	}
	trusted, _ := caddyhttp.GetVar(r.Context(), caddyhttp.TrustedProxyVarKey).(bool)
	return !trusted
}

// ApplyForwarded sets the method, URI and host of r to those of the request that a trusted proxy has forwarded. It
// modifies r in place, like Caddy's rewrite, so that placeholders match. On failure it returns advice for the operator.
func ApplyForwarded(r *http.Request) (fix string) {
	if trusted, _ := caddyhttp.GetVar(r.Context(), caddyhttp.TrustedProxyVarKey).(bool); !trusted {
		return "add the proxy's address to trusted_proxies in Caddy's global option servers"
	}
	uri, sameURI := ForwardedValue(r, "X-Forwarded-Uri", "X-Original-Uri")
	method, sameMethod := ForwardedValue(r, "X-Forwarded-Method", "X-Original-Method")
	if !sameURI || !sameMethod {
		return "have the proxy overwrite X-Forwarded-Uri and X-Forwarded-Method, and remove X-Original-URI and " +
			"X-Original-Method"
	}
	target, err := url.ParseRequestURI(uri)
	if err != nil || !strings.HasPrefix(uri, "/") {
		return "have the proxy send the path and query of the original request in X-Forwarded-Uri"
	}
	*r.URL, r.RequestURI = *target, uri
	r.Method, r.Host = cmp.Or(method, r.Method), cmp.Or(r.Header.Get("X-Forwarded-Host"), r.Host)
	return ""
}

// ForwardedValue returns the value of a header that proxies send under either of two names. The boolean is false if the
// two values differ, which means that the client supplied one of them.
func ForwardedValue(r *http.Request, name, otherName string) (value string, same bool) {
	for _, values := range [][]string{r.Header[name], r.Header[otherName]} {
		for _, next := range values {
			if value != "" && next != value {
				return "", false
			}
			value = next
		}
	}
	return value, true
}
