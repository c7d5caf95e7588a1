package payment

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"ticketrush/stockd/order"
)

const (
	// timestampTolerance is the largest accepted difference between a signature's timestamp and the local clock. It limits
	// replays; the value is Stripe's recommendation.
	timestampTolerance = 300 * time.Second
	// These limits bound the cost of verifying an untrusted header.
	headerMax = 4096
	macsMax   = 16
)

// Signature returns a webhook signature in Stripe's format: `t=<unix seconds>,v1=<hex HMAC-SHA-256 over "t.body">`.
func Signature(secret, body []byte, now time.Time) string {
	at := strconv.FormatInt(now.Unix(), 10)
	return fmt.Sprintf("t=%s,v1=%x", at, sign(secret, at, body))
}

// parseSignature parses a signature header. It returns the timestamp both as a number and as the original string,
// because the MAC covers the string. The header has one v1 entry for each of the sender's secrets; other schemes are
// ignored.
func parseSignature(name, text string) (at string, unix int64, macs [][]byte, err error) {
	if len(text) > headerMax {
		return "", 0, nil, fmt.Errorf("%w: %s has more than %d bytes", order.ErrSignature, name, headerMax)
	}
	for part := range strings.SplitSeq(text, ",") {
		scheme, value, _ := strings.Cut(strings.TrimSpace(part), "=")
		switch scheme {
		case "t":
			if at != "" {
				return "", 0, nil, fmt.Errorf("%w: %s has more than one timestamp", order.ErrSignature, name)
			}
			at = value
			unix, err = strconv.ParseInt(value, 10, 64)
		case "v1":
			var mac []byte
			mac, err = hex.DecodeString(value)
			if len(mac) == sha256.Size {
				macs = append(macs, mac)
			}
		}
		if err != nil || len(macs) > macsMax {
			return "", 0, nil, fmt.Errorf("%w: %s is malformed", order.ErrSignature, name)
		}
	}
	if at == "" || len(macs) == 0 {
		return "", 0, nil, fmt.Errorf("%w: %s is missing or lacks t or v1", order.ErrSignature, name)
	}
	return at, unix, macs, nil
}

// CheckSignature verifies that the named header holds a recent signature of body by one of the secrets. Its errors wrap
// order.ErrSignature.
func CheckSignature(secrets [][]byte, name string, header http.Header, body []byte, now time.Time) error {
	at, unix, macs, err := parseSignature(name, header.Get(name))
	if err != nil {
		return err
	}
	valid := false // compare every pair, so that timing reveals nothing
	for _, secret := range secrets {
		want := sign(secret, at, body)
		for _, mac := range macs {
			valid = hmac.Equal(mac, want) || valid
		}
	}
	if !valid {
		return fmt.Errorf("%w: the secret or the body does not match", order.ErrSignature)
	}
	if age := now.Sub(time.Unix(unix, 0)); age > timestampTolerance || age < -timestampTolerance {
		return fmt.Errorf("%w: it is %s old", order.ErrSignature, age.Round(time.Second))
	}
	return nil
}

func sign(secret []byte, at string, body []byte) []byte {
	h := hmac.New(sha256.New, secret)
	h.Write([]byte(at + "."))
	h.Write(body)
	return h.Sum(nil)
}
