package pass

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"strconv"
	"strings"
	"time"
)

// vouchHeader carries an edge's or node's signature of the vouchedHeaders, as `<unix seconds>.<mac>`.
const vouchHeader = "X-Stockd-Vouch"

// vouchMaxAge is the tolerance for clock skew and transit time of a signed request.
const vouchMaxAge = 5 * time.Minute

// vouchedHeaders are the canonical names of the visitor headers that the signature covers.
var vouchedHeaders = [...]string{"X-Forwarded-For", "X-Forwarded-Proto", "X-Wr-Tid"}

// Vouch signs the visitor headers (X-Forwarded-For, X-Forwarded-Proto and X-Wr-Tid) with the internal key or the edge
// key. Nodes then trust them from any address.
func Vouch(key string, header map[string][]string, now time.Time) {
	at := strconv.FormatInt(now.Unix(), 10)
	header[vouchHeader] = []string{at + "." + vouchMAC(key, at, header)}
}

// Vouched reports whether the visitor headers were signed within five minutes of now, with internalKey or the edge key
// derived from it.
func Vouched(internalKey string, header map[string][]string, now time.Time) bool {
	at, mac, _ := strings.Cut(strings.Join(header[vouchHeader], ","), ".")
	seconds, err := strconv.ParseInt(at, 10, 64)
	if err != nil || internalKey == "" || now.Sub(time.Unix(seconds, 0)).Abs() > vouchMaxAge {
		return false
	}
	signedWith := func(key string) bool { return hmac.Equal([]byte(mac), []byte(vouchMAC(key, at, header))) }
	return signedWith(internalKey) || signedWith(EdgeKey(internalKey))
}

func vouchMAC(key, at string, header map[string][]string) string {
	mac := hmac.New(sha256.New, []byte(key))
	mac.Write([]byte("ticketrush/vouch/v1\n" + at))
	for _, name := range vouchedHeaders {
		mac.Write([]byte("\n" + strings.Join(header[name], ",")))
	}
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil)[:16])
}
