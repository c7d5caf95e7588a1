package doctor

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"time"
)

// expiryWarning is how long before its expiry a certificate is reported.
const expiryWarning = 30 * 24 * time.Hour

// checkNodeCertificates reports a node's certificate or authority that expires soon.
func (e *examination) checkNodeCertificates(subject string, state tls.ConnectionState) {
	for i, c := range state.VerifiedChains[0] {
		fix := "Renew it with stockd keys certificate (docs/operate/keys.md)."
		if i > 0 {
			fix = "Replace the authority, then the nodes' certificates (docs/operate/keys.md)."
		}
		e.checkExpiry(subject, c, expiryWarning, fix)
	}
}

func (e *examination) checkExpiry(subject string, c *x509.Certificate, within time.Duration, fix string) {
	if time.Until(c.NotAfter) >= within {
		return
	}
	whose := "The certificate"
	if c.IsCA {
		whose = "The authority's certificate"
	}
	e.add(levelWarning, "certificates", subject, whose+" expires at "+c.NotAfter.UTC().Format(time.RFC3339)+".", fix)
}

// parseSite returns the host and port of a --site flag.
func parseSite(text string) (string, error) {
	u, ok := parseOrigin(text)
	if !ok || u.Scheme != "https" {
		return "", errors.New("--site: want a URL without credentials, such as https://tickets.example.com")
	}
	return net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "443")), nil
}

// renewalOverdue is the divisor of a site certificate's lifetime that gives the remaining time at which it is reported.
// Caddy renews a certificate when a third remains, and some are valid for only hours.
const renewalOverdue = 6

// checkSite verifies a site's certificate against the system's authorities. It sends no request, which could take a
// place in the queue.
func (e *examination) checkSite(ctx context.Context, addr string) {
	ctx, cancel := context.WithTimeout(ctx, e.Timeout)
	defer cancel()
	const fix = "Renew the certificate for this name. If Caddy obtains it, its log has the cause."
	subject := "site " + addr
	conn, err := new(tls.Dialer).DialContext(ctx, "tcp", addr)
	if _, unknown := errors.AsType[x509.UnknownAuthorityError](err); unknown {
		e.add(levelError, "certificates", subject, err.Error(), "Use a certificate that browsers trust. To check a site "+
			"with a private authority, set SSL_CERT_FILE to the authority's certificate.")
		return
	}
	if _, invalid := errors.AsType[*tls.CertificateVerificationError](err); invalid {
		e.add(levelError, "certificates", subject, err.Error(), fix)
		return
	}
	if err != nil {
		e.add(levelUnreachable, "certificates", subject, err.Error(),
			"Point the name at the edge, and check in its log that it has a certificate.")
		return
	}
	defer conn.Close()
	chain := conn.(*tls.Conn).ConnectionState().VerifiedChains[0]
	e.describe(subject, fmt.Sprintf("the certificate is valid until %s", chain[0].NotAfter.UTC().Format(time.RFC3339)))
	for _, c := range chain {
		e.checkExpiry(subject, c, min(expiryWarning, c.NotAfter.Sub(c.NotBefore)/renewalOverdue), fix)
	}
}
