package doctor

import (
	"crypto/tls"
	"crypto/x509"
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
