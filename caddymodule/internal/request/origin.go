package request

import (
	"cmp"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/caddyserver/caddy/v2/modules/caddyhttp"
)

// IsSecure reports whether the client speaks TLS, to us or to a proxy that we trust.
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

// IsPlainHTTP reports whether the visitor's browser came by http, where it drops what is marked Secure. A proxy that ends
// TLS may not be one that we trust; but only to safe addresses browsers send Sec-Fetch-Site.
func IsPlainHTTP(r *http.Request) bool {
	safe := func(name string) bool { return strings.HasPrefix(strings.ToLower(r.Header.Get(name)), "https") }
	return r.TLS == nil && r.Header.Get("Sec-Fetch-Site") == "" && !safe("X-Forwarded-Proto") &&
		!safe("Origin") && !safe("Referer")
}

func IsLoopback(host string) bool {
	host = strings.ToLower(HostName(host))
	ip := net.ParseIP(host)
	return host == "localhost" || strings.HasSuffix(host, ".localhost") || ip != nil && ip.IsLoopback()
}

// HostName returns a Host header without its port.
func HostName(host string) string {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	return strings.Trim(host, "[]")
}

// InDomain reports whether a host, with or without a port, is the domain or one below it.
func InDomain(host, domain string) bool {
	host = strings.ToLower(strings.TrimSuffix(HostName(host), "."))
	return host == domain || strings.HasSuffix(host, "."+domain)
}

// IsForwardedByUntrusted reports whether the request names a client address that Caddy ignores.
func IsForwardedByUntrusted(r *http.Request) bool {
	if r.Header["X-Forwarded-For"] == nil && r.Header["X-Real-Ip"] == nil && r.Header["Forwarded"] == nil {
		return false
	}
	trusted, _ := caddyhttp.GetVar(r.Context(), caddyhttp.TrustedProxyVarKey).(bool)
	return !trusted
}

// ApplyForwarded gives r the method, URI and host of the forwarded request. It changes r in place, as Caddy's rewrite
// does, so that placeholders follow. If it cannot, it returns what the operator has to fix.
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

// ForwardedValue returns the value of a header that proxies know under two names. If the values differ, the client has
// sent one of them, and same is false.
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
