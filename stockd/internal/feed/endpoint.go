package feed

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"
)

const (
	secretPrefix = "whsec_"
	// The sizes of a secret that the Standard Webhooks scheme allows, in bytes.
	secretMin, secretMax = 24, 64

	requestTimeout = 15 * time.Second
	responseMax    = 64 << 10 // bytes that are read to keep the connection
	retryAfterMax  = time.Hour
	// suspended is the pause that lasts until a replay.
	suspended time.Duration = math.MaxInt64
)

var namePattern = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]{0,31}$`)

// NameRule describes the names that IsName accepts, for error messages.
const NameRule = "up to 32 lower-case letters, digits, hyphens and underscores"

// IsName reports whether a webhook may have the name.
func IsName(name string) bool { return namePattern.MatchString(name) }

// Endpoint is the configuration of a webhook.
type Endpoint struct {
	Name    string // identifies its progress in the ledger
	URL     string
	Secrets [][]byte // each signs every request, so that a receiver can change its secret at any time
	Types   []string // empty means all
}

// NewSecret returns a random secret in the form that ParseSecret and the receivers' libraries accept.
func NewSecret() string {
	var raw [32]byte
	_, _ = rand.Read(raw[:]) // never fails
	return secretPrefix + base64.StdEncoding.EncodeToString(raw[:])
}

// ParseSecret decodes a secret. Its error does not quote the text.
func ParseSecret(text string) ([]byte, error) {
	encoded, ok := strings.CutPrefix(text, secretPrefix)
	secret, err := base64.StdEncoding.DecodeString(encoded)
	if !ok || err != nil || len(secret) < secretMin || len(secret) > secretMax {
		return nil, fmt.Errorf("a secret is %s followed by %d to %d bytes in base64", secretPrefix, secretMin, secretMax)
	}
	return secret, nil
}

// sign sets the headers of the Standard Webhooks scheme.
func (e *Endpoint) sign(header http.Header, id string, now time.Time, body []byte) {
	timestamp := strconv.FormatInt(now.Unix(), 10)
	var signatures []string
	for _, secret := range e.Secrets {
		mac := hmac.New(sha256.New, secret)
		mac.Write([]byte(id + "." + timestamp + "."))
		mac.Write(body)
		signatures = append(signatures, "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)))
	}
	header.Set("Webhook-Id", id)
	header.Set("Webhook-Timestamp", timestamp)
	header.Set("Webhook-Signature", strings.Join(signatures, " "))
}

// newClient returns a client that follows no redirects, so that only the operator decides where entries go.
func newClient() *http.Client {
	return &http.Client{
		Timeout:       requestTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, MaxIdleConnsPerHost: requestsMax,
			IdleConnTimeout: time.Minute, MaxResponseHeaderBytes: responseMax, DisableCompression: true},
	}
}

// send posts an entry, and returns an error unless the status is 2xx. The error omits the URL, which may have a token.
func (e *Endpoint) send(ctx context.Context, client *http.Client, entry *Entry, now time.Time) error {
	body, err := json.Marshal(entry)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, e.URL, bytes.NewReader(body))
	if err != nil {
		return errors.New("the URL is not valid")
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", "ticketrush")
	e.sign(request.Header, entry.ID, now, body)
	response, err := client.Do(request)
	if wrapper, ok := errors.AsType[*url.Error](err); ok {
		return wrapper.Err
	} else if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	_, _ = io.CopyN(io.Discard, response.Body, responseMax) // only the status counts
	if response.StatusCode/100 == 2 {
		return nil
	}
	return &statusError{response.StatusCode, parseRetryAfter(response.Header.Get("Retry-After"), now)}
}

// statusError is a response whose status is not 2xx.
type statusError struct {
	status     int
	retryAfter time.Duration // zero if the response requests no delay
}

func (e *statusError) Error() string {
	switch {
	case e.status/100 == 3:
		return fmt.Sprintf("status %d; redirects are not followed, so configure the final URL", e.status)
	case e.status == http.StatusGone:
		return "status 410; the webhook is suspended until `stockd feed replay`"
	case e.retryAfter > 0:
		return fmt.Sprintf("status %d; paused for %v by Retry-After", e.status, e.retryAfter)
	}
	return fmt.Sprintf("status %d", e.status)
}

// stopsBatch reports whether the receiver rejects further requests, rather than this entry.
func (e *statusError) stopsBatch() bool {
	return e.status == http.StatusGone || e.status == http.StatusTooManyRequests || e.retryAfter > 0
}

// pause returns how long the webhook must send nothing after this response.
func (e *statusError) pause() time.Duration {
	switch {
	case e.status == http.StatusGone:
		return suspended
	case e.retryAfter > 0:
		return e.retryAfter
	case e.status == http.StatusTooManyRequests, e.status == http.StatusBadGateway, e.status == http.StatusGatewayTimeout:
		return outagePause
	}
	return 0
}

// parseRetryAfter returns the delay of a Retry-After header, up to retryAfterMax, or zero if it has none.
func parseRetryAfter(text string, now time.Time) time.Duration {
	if seconds, err := strconv.ParseUint(text, 10, 32); err == nil || errors.Is(err, strconv.ErrRange) {
		return min(time.Duration(seconds)*time.Second, retryAfterMax)
	}
	if at, err := http.ParseTime(text); err == nil && at.After(now) {
		return min(at.Sub(now.Truncate(time.Second)), retryAfterMax)
	}
	return 0
}
