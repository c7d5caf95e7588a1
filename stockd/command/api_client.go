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

// caller is how commands reach the HTTP API of a node or an edge.
type caller struct {
	URL        string `env:"STOCKD_URL" default:"http://127.0.0.1:7101" placeholder:"URL" help:"The API, of a node or through the edge (${default})."`
	APIKeyFile string `name:"api-key-file" type:"path" placeholder:"FILE" help:"A file with the API key; or the key in STOCKD_API_KEY."`
	CAFile     string `name:"tls-ca-file" env:"STOCKD_TLS_CA_FILE" type:"path" placeholder:"FILE" help:"The authority of the nodes' certificates, for a URL with https."`
}

// key reads the API key.
func (c caller) key() (string, error) {
	text := os.Getenv("STOCKD_API_KEY")
	if c.APIKeyFile != "" {
		file, err := textfile.Read(c.APIKeyFile)
		if err != nil {
			return "", failure.ByFile(fmt.Errorf("read the API key: %w", err))
		}
		text = string(file)
	}
	if text = strings.TrimSpace(text); text == "" {
		return "", failure.ByMisuse(errors.New("an API key is needed: put it into STOCKD_API_KEY or a file " +
			"(--api-key-file); `stockd apikey create` makes one"))
	}
	return text, nil
}

// client returns a client of the API with the key. It sends a request again while the node says "not now"; that nothing
// answers people want to know at once.
func (c caller) client() (*shop.Client, error) {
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

// unanswered explains why a call got no answer.
func unanswered(call *shop.Unanswered) *failure.Error {
	if u, ok := errors.AsType[*url.Error](call); ok && u.Op == "parse" {
		return &failure.Error{Code: failure.Misused, Err: fmt.Errorf("--url %q (STOCKD_URL): %w", call.URL, u)}
	}
	if errors.Is(call, syscall.ECONNREFUSED) {
		return &failure.Error{Code: failure.Missing, Err: fmt.Errorf("nothing listens at %s; start a node with "+
			"`stockd serve`, or name another with --url (STOCKD_URL)", call.URL)}
	}
	return &failure.Error{Code: failure.Missing, Err: call}
}
