package serve

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"ticketrush/client/transit"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/config"
)

// openTLS loads the node's certificate and trusted authorities. Both are nil if neither is configured. It fails if
// other nodes and the edges would reject the certificate.
func openTLS(c config.Config, log *slog.Logger) (*transit.Certificate, *transit.Trust, error) {
	if c.TLSCertFile == "" && c.TLSCAFile == "" {
		return nil, nil, nil
	}
	trust, err := transit.OpenTrust(c.TLSCAFile, log)
	if err != nil {
		return nil, nil, failure.ByFile(fmt.Errorf("tls_ca_file (STOCKD_TLS_CA_FILE): %w", err))
	}
	if c.TLSCertFile == "" {
		return nil, trust, nil
	}
	certificate, err := transit.OpenCertificate(c.TLSCertFile, c.TLSKeyFile, log)
	if err != nil {
		return nil, nil, failure.ByFile(fmt.Errorf("tls_cert_file (STOCKD_TLS_CERT_FILE): %w", err))
	}
	if err := certificate.Check(trust, c.APIAdvertise, c.InternalAdvertise); err != nil {
		return nil, nil, failure.ByMisuse(fmt.Errorf("tls_cert_file %s: other nodes and the edges would reject it: %w",
			c.TLSCertFile, err))
	}
	return certificate, trust, nil
}

// expiryWarningPeriod is how long before a certificate's expiry the warnings begin.
const expiryWarningPeriod = 30 * 24 * time.Hour

// warnBeforeExpiry logs a daily warning while the certificate is close to expiry. It runs until ctx is cancelled.
func warnBeforeExpiry(ctx context.Context, c *transit.Certificate, log *slog.Logger) {
	day := time.NewTicker(24 * time.Hour)
	defer day.Stop()
	for {
		if ends := c.Ends(); time.Until(ends) < expiryWarningPeriod {
			log.Warn("TLS certificate expires soon, and connections will then fail; renew it with `stockd keys certificate`",
				"ends", ends.UTC().Format(time.RFC3339))
		}
		select {
		case <-day.C:
		case <-ctx.Done():
			return
		}
	}
}
