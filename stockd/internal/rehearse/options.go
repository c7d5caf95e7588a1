package rehearse

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"ticketrush/stockd/command/failure"
)

// Options are the arguments and flags of `stockd rehearse`.
type Options struct {
	URLs []string `arg:"" name:"url" sep:"none" help:"The pages that each visitor loads, in this order; at most 100. Name only sites that you may load-test."`

	Visitors    int           `default:"1000" help:"Number of visitors, at most 1,000,000 (${default})."`
	Arrive      time.Duration `default:"30s" help:"Period over which they arrive, evenly spaced (${default})."`
	Think       time.Duration `default:"5s" help:"Mean pause between two pages (${default})."`
	Duration    time.Duration `default:"10m" help:"Stop after this time even if visitors remain; at most 4h (${default})."`
	Connections int           `default:"512" help:"Maximum requests in flight, and connections to each origin; 2 to 10,000 (${default})."`
	MaxRate     int           `default:"1000" help:"Maximum requests per second, including polls; at most 100,000 (${default})."`
	Timeout     time.Duration `default:"30s" help:"Time limit of one request, at most 5m (${default})."`

	Renew            bool     `help:"Renew passes at half of their TTL, like a site that calls the room's renew endpoint."`
	Leave            bool     `help:"Free the slot after the last page. By default, the visitor closes the tab."`
	AllowUnprotected bool     `help:"Run even if no waiting room protects the URLs, or if it is in shadow or passthrough mode."`
	Header           []string `sep:"none" placeholder:"NAME:VALUE" help:"A header to add to every request. May be repeated."`
	CA               string   `name:"ca" type:"path" placeholder:"FILE" help:"PEM certificates to trust instead of the system's authorities."`
	Report           string   `type:"path" placeholder:"FILE" help:"The HTML report, a new file. The JSON report gets the same name with .json. Default: rehearsal-DATE-TIME.html."`
}

// Limits of the options.
const (
	urlsMax        = 100
	visitorsMax    = 1_000_000
	connectionsMax = 10_000
	rateMax        = 100_000
	durationMax    = 4 * time.Hour
	timeoutMax     = 5 * time.Minute
)

// plan is a validated set of options.
type plan struct {
	Options
	pages   []*url.URL
	origins []string // the only origins that receive requests
	header  http.Header
	tls     *tls.Config
}

// newPlan validates the options without sending a request. Its errors carry an exit code.
func newPlan(o Options) (*plan, error) {
	p := &plan{Options: o, header: http.Header{}, tls: &tls.Config{MinVersion: tls.VersionTLS12}}
	if err := errors.Join(p.parseURLs(), p.checkLimits(), p.parseHeaders()); err != nil {
		return nil, failure.ByMisuse(err)
	}
	if o.CA == "" {
		return p, nil
	}
	pem, err := os.ReadFile(o.CA)
	if err != nil {
		return nil, failure.ByFile(fmt.Errorf("--ca: %w", err))
	}
	if p.tls.RootCAs = x509.NewCertPool(); !p.tls.RootCAs.AppendCertsFromPEM(pem) {
		return nil, failure.ByMisuse(fmt.Errorf("--ca %s: want a file with PEM certificates", o.CA))
	}
	return p, nil
}

func (p *plan) parseURLs() error {
	if len(p.URLs) == 0 || len(p.URLs) > urlsMax {
		return fmt.Errorf("%d URLs: name 1 to %d pages", len(p.URLs), urlsMax)
	}
	for i, text := range p.URLs {
		u, err := url.Parse(text)
		switch {
		case err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https":
			return fmt.Errorf("URL %q: want an absolute http or https URL, such as https://tickets.example.com/buy/", text)
		case u.User != nil:
			return fmt.Errorf("URL %d contains credentials, which the report would show: use --header instead", i+1)
		}
		p.pages, p.origins = append(p.pages, u), append(p.origins, originOf(u))
	}
	return nil
}

func (p *plan) checkLimits() error {
	err := errors.Join(
		checkRange("visitors", p.Visitors, 1, visitorsMax),
		checkRange("connections", p.Connections, 2, connectionsMax),
		checkRange("max-rate", p.MaxRate, 1, rateMax),
		checkRange("duration", p.Duration, time.Second, durationMax),
		checkRange("arrive", p.Arrive, 0, durationMax),
		checkRange("think", p.Think, 0, durationMax),
		checkRange("timeout", p.Timeout, 100*time.Millisecond, timeoutMax),
	)
	if err == nil && p.Arrive > p.Duration {
		return fmt.Errorf("--arrive %v is longer than --duration %v: shorten the first or raise the second",
			p.Arrive, p.Duration)
	}
	return err
}

func checkRange[T cmp.Ordered](flag string, value, low, high T) error {
	if value < low || value > high {
		return fmt.Errorf("--%s %v: want %v to %v", flag, value, low, high)
	}
	return nil
}

// managedHeaders are set by the generator or by net/http.
var managedHeaders = []string{"Host", "Accept", "Accept-Encoding", "Connection", "Content-Length", "Content-Type",
	"Transfer-Encoding"}

// parseHeaders does not quote a header in its errors, because the value may be a secret.
func (p *plan) parseHeaders() error {
	for i, line := range p.Header {
		name, value, ok := strings.Cut(line, ":")
		if !ok || !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(value) {
			return fmt.Errorf("--header number %d: want 'Name: value' on one line", i+1)
		}
		if slices.Contains(managedHeaders, http.CanonicalHeaderKey(name)) {
			return fmt.Errorf("--header %s: the rehearsal sets this header itself, so remove the flag", name)
		}
		p.header.Add(name, strings.TrimSpace(value))
	}
	return nil
}

// originOf returns the scheme, host and port of u in a canonical form.
func originOf(u *url.URL) string {
	port := "80"
	if u.Scheme == "https" {
		port = "443"
	}
	return u.Scheme + "://" + net.JoinHostPort(strings.ToLower(u.Hostname()), cmp.Or(u.Port(), port))
}
