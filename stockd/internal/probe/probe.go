// Package probe implements `stockd probe`, the health check for container images that have no other HTTP client.
package probe

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"ticketrush/stockd/command/failure"
)

// reasonMax is the number of bytes of a response body that an error includes.
const reasonMax = 512

// Command holds the arguments of `stockd probe`.
type Command struct {
	URL     string        `arg:"" name:"url" help:"The URL to request, such as http://127.0.0.1:7101/readyz."`
	Timeout time.Duration `default:"5s" help:"How long to wait for the response (${default})."`
}

// Run requests the URL, and returns an error unless the status is 200. It uses no proxy and follows no redirect.
func (c *Command) Run(ctx context.Context) error {
	if c.Timeout <= 0 {
		return failure.ByMisuse(fmt.Errorf("--timeout %v: want a positive duration such as 5s", c.Timeout))
	}
	if u, err := url.Parse(c.URL); err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		return failure.ByMisuse(fmt.Errorf("%q is not a URL such as http://127.0.0.1:7101/readyz", c.URL))
	}
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.URL, nil)
	if err != nil {
		return failure.ByMisuse(err)
	}
	// All other errors have exit code 1, which is the only one that Docker defines as unhealthy.
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return fmt.Errorf("%s does not respond: %w", request.URL.Redacted(), err)
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusOK {
		return nil
	}
	reason, _ := io.ReadAll(io.LimitReader(response.Body, reasonMax)) // the status is reported in any case
	return fmt.Errorf("%s returned status %d: %q", request.URL.Redacted(), response.StatusCode,
		strings.TrimSpace(string(reason)))
}
