package command

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"
	"syscall"
	"time"

	"ticketrush/client/shop"
	"ticketrush/client/transit"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/textfile"
)

// apiFlags holds the connection flags shared by commands that call the HTTP API.
type apiFlags struct {
	URL        string `env:"STOCKD_URL" default:"http://127.0.0.1:7101" placeholder:"URL" help:"Base URL of the API, at a node or an edge (${default})."`
	APIKeyFile string `name:"api-key-file" type:"path" placeholder:"FILE" help:"File that contains the API key. Alternatively, set STOCKD_API_KEY to the key."`
	CAFile     string `name:"tls-ca-file" env:"STOCKD_TLS_CA_FILE" type:"path" placeholder:"FILE" help:"CA certificate that verifies the nodes, for an https URL."`
}

// key returns the API key from --api-key-file or, if that is not set, from STOCKD_API_KEY.
func (c apiFlags) key() (string, error) {
	text := os.Getenv("STOCKD_API_KEY")
	if c.APIKeyFile != "" {
		file, err := textfile.Read(c.APIKeyFile)
		if err != nil {
			return "", failure.ByFile(fmt.Errorf("read the API key: %w", err))
		}
		text = string(file)
	}
	if text = strings.TrimSpace(text); text == "" {
		return "", failure.ByMisuse(errors.New("an API key is required: set STOCKD_API_KEY or --api-key-file; create a " +
			"key with `stockd apikey create`"))
	}
	return text, nil
}

// client returns an authenticated API client. It retries retryable responses, but not connection failures, so that the
// user sees those immediately.
func (c apiFlags) client() (*shop.Client, error) {
	key, err := c.key()
	if err != nil {
		return nil, err
	}
	o := shop.Options{
		URL: cmp.Or(c.URL, "http://127.0.0.1:7101"), Key: key, Timeout: time.Minute,
		Retry: func(a shop.Answer) (time.Duration, bool) {
			if a.Status == 0 {
				return 0, false
			}
			return shop.Retry(a)
		},
	}
	if c.CAFile != "" {
		if o.Transport, err = transit.HTTP(c.CAFile); err != nil {
			return nil, failure.ByMisuse(fmt.Errorf("--tls-ca-file (STOCKD_TLS_CA_FILE): %w", err))
		}
	}
	return shop.New(o), nil
}

// explainNoResponse adds an exit code and, where possible, a remedy to a request that got no response.
func explainNoResponse(call *shop.Unanswered) *failure.Error {
	if u, ok := errors.AsType[*url.Error](call); ok && u.Op == "parse" {
		return &failure.Error{Code: failure.Misused, Err: fmt.Errorf("--url %q (STOCKD_URL): %w", call.URL, u)}
	}
	if errors.Is(call, syscall.ECONNREFUSED) {
		return &failure.Error{Code: failure.Missing, Err: fmt.Errorf("connection to %s refused; start a node with `stockd "+
			"serve`, or correct --url (STOCKD_URL)", call.URL)}
	}
	return &failure.Error{Code: failure.Missing, Err: call}
}
