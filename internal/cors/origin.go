// Package cors validates configured origins, and implements CORS for stockd's API. The edge and the nodes share it, so
// that both allow the same operations and headers.
package cors

import (
	"fmt"
	"net/url"
	"strings"

	"golang.org/x/net/idna"
)

// CheckOrigin rejects a value that no browser would send as its Origin header, since it could never match.
func CheckOrigin(origin string) error {
	if strings.Contains(origin, "*") {
		return fmt.Errorf("%q: wildcards are not allowed; list each origin, such as "+
			"https://www.example.com", origin)
	}
	switch canonical := canonicalOrigin(origin); canonical {
	case "":
		return fmt.Errorf("%q: want scheme://host[:port], such as https://www.example.com", origin)
	case origin:
		return nil
	default:
		return fmt.Errorf("%q: want scheme://host[:port] as browsers send it: %s", origin, canonical)
	}
}

// canonicalOrigin returns the origin of a URL as a browser serializes it, or "" if there is none. A missing scheme is
// taken to be https.
func canonicalOrigin(text string) string {
	if !strings.Contains(text, "://") {
		text = "https://" + text
	}
	u, err := url.Parse(strings.TrimSuffix(text, ","))
	if err != nil || u.Hostname() == "" || u.Host == "null" {
		return ""
	}
	host := "[" + strings.ToLower(u.Hostname()) + "]"
	if !strings.HasPrefix(u.Host, "[") {
		if host, err = idna.Lookup.ToASCII(u.Hostname()); err != nil {
			return ""
		}
	}
	defaultPort := map[string]string{"http": "80", "https": "443"}[u.Scheme]
	if port := u.Port(); port != "" && port != defaultPort {
		host += ":" + port
	}
	return u.Scheme + "://" + host
}
