package doctor

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"time"
)

// site is a public URL, and the host and port to which it leads.
type site struct{ url, addr string }

// parseSite parses a --site flag. Its errors do not quote the text, which may contain a password.
func parseSite(text string) (site, error) {
	u, err := url.Parse(text)
	var problem string
	switch {
	case err != nil:
		problem = "the URL is malformed"
	case u.Scheme != "http" && u.Scheme != "https":
		problem = "the URL does not start with http:// or https://"
	case u.Hostname() == "":
		problem = "the URL has no host"
	case u.User != nil:
		problem = "the URL contains credentials"
	default:
		port := cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme])
		return site{u.String(), net.JoinHostPort(u.Hostname(), port)}, nil
	}
	return site{}, fmt.Errorf("--site: %s; want one such as https://tickets.example.com", problem)
}

// renewalOverdue is the divisor of a site certificate's lifetime that gives the remaining time at which it is reported.
// Caddy renews a certificate when a third remains, and some are valid for only hours.
const renewalOverdue = 6

const renewalFix = "Renew the certificate for this name. If Caddy obtains it, its log has the cause."

// checkSite checks a site's status, and verifies its certificate against the system's authorities. It sends a HEAD
// request, which takes no place in the queue, and follows no redirect.
func (e *examination) checkSite(ctx context.Context, s site) {
	ctx, cancel := context.WithTimeout(ctx, e.Timeout)
	defer cancel()
	subject := "site " + s.addr
	var resp *http.Response
	request, err := http.NewRequestWithContext(ctx, http.MethodHead, s.url, nil)
	if err == nil {
		resp, err = (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	}
	if err != nil {
		e.addSiteError(subject, err)
		return
	}
	defer resp.Body.Close()
	summary := fmt.Sprint("status ", resp.StatusCode)
	// A waiting room responds with 503 to a visitor who must wait.
	if resp.StatusCode >= http.StatusInternalServerError && resp.StatusCode != http.StatusServiceUnavailable {
		e.add(levelError, "site", subject, sentence(statusError(resp.StatusCode).Error()),
			"Start the shop, or correct the edge's reverse_proxy. The edge's log has the cause.")
	}
	if resp.TLS != nil {
		chain := resp.TLS.VerifiedChains[0]
		summary += ", the certificate is valid until " + chain[0].NotAfter.UTC().Format(time.RFC3339)
		for _, c := range chain {
			e.checkExpiry(subject, c, min(expiryWarning, c.NotAfter.Sub(c.NotBefore)/renewalOverdue), renewalFix)
		}
	}
	e.describe(subject, summary)
}

func (e *examination) addSiteError(subject string, err error) {
	_, unknown := errors.AsType[x509.UnknownAuthorityError](err)
	_, invalid := errors.AsType[*tls.CertificateVerificationError](err)
	switch {
	case unknown:
		e.add(levelError, "certificates", subject, err.Error(), "Use a certificate that browsers trust. To check a site "+
			"with a private authority, set SSL_CERT_FILE to the authority's certificate.")
	case invalid:
		e.add(levelError, "certificates", subject, err.Error(), renewalFix)
	default:
		e.add(levelUnreachable, "site", subject, err.Error(),
			"Point the name at the edge, and check in its log that it has a certificate and reaches the shop.")
	}
}
