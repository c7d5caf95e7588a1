// Package request classifies HTTP requests and reads their headers: the kind of client, the origin, cookies, and the
// original request that a proxy has forwarded.
package request

import (
	"mime"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// IsNavigation reports whether a browser will display the response to a GET or HEAD as a page. Without Sec-Fetch-Dest,
// it uses the q-values of Accept.
func IsNavigation(r *http.Request) bool {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		return false
	}
	switch r.Header.Get("Sec-Fetch-Dest") {
	case "document", "iframe", "frame":
		return true
	case "empty":
		return isRelayedNavigation(r)
	case "":
		return PrefersHTML(r) && !IsHTMX(r)
	}
	return false
}

// documentAccept is the prefix of Accept when a browser loads a document. Scripts that fetch HTML send shorter values.
const documentAccept = "text/html,application/xhtml+xml,application/xml;q=0.9"

// isRelayedNavigation recognizes a navigation that a service worker has passed to fetch, which resets Sec-Fetch-Dest to
// "empty". If the worker builds a new request, Sec-Fetch-Mode changes as well, and only the Accept header identifies
// the navigation.
func isRelayedNavigation(r *http.Request) bool {
	return r.Header.Get("Sec-Fetch-Mode") == "navigate" || strings.HasPrefix(r.Header.Get("Accept"), documentAccept)
}

// PrefersHTML reports whether Accept lists HTML with a q-value at least as high as that of any JSON type.
func PrefersHTML(r *http.Request) bool {
	html, json := 0.0, 0.0
	for part := range strings.SplitSeq(r.Header.Get("Accept"), ",") {
		kind, params, _ := mime.ParseMediaType(part)
		weight := 1.0
		if q, ok := params["q"]; ok {
			weight, _ = strconv.ParseFloat(q, 64) // an invalid q-value counts as 0
		}
		switch {
		case kind == "text/html" || kind == "application/xhtml+xml":
			html = max(html, weight)
		case kind == "application/json" || strings.HasSuffix(kind, "+json"):
			json = max(json, weight)
		}
	}
	return html > 0 && html >= json
}

// IsFormSubmission reports whether r is a form POST whose response a browser will display as a page.
func IsFormSubmission(r *http.Request) bool {
	return r.Method == http.MethodPost &&
		(isRelayedNavigation(r) || r.Header.Get("Sec-Fetch-Mode") == "" && PrefersHTML(r) && !IsHTMX(r))
}

// IsFrame reports whether the response will be displayed in a frame.
func IsFrame(r *http.Request) bool {
	dest := r.Header.Get("Sec-Fetch-Dest")
	return dest == "iframe" || dest == "frame"
}

// IsHTMX reports whether htmx sent the request.
func IsHTMX(r *http.Request) bool { return r.Header.Get("Hx-Request") == "true" }

// IsPrefetch reports whether r is a speculative load, whose response the visitor may never see.
func IsPrefetch(r *http.Request) bool {
	return strings.Contains(r.Header.Get("Sec-Purpose"), "prefetch") ||
		strings.EqualFold(r.Header.Get("Purpose"), "prefetch")
}

// IsEarlyData reports whether r arrived as TLS early data (0-RTT), which can be replayed.
func IsEarlyData(r *http.Request) bool {
	return r.Header.Get("Early-Data") == "1" || r.TLS != nil && !r.TLS.HandshakeComplete
}

var monitorAgents = regexp.MustCompile(`(?i)uptime|pingdom|monitor|health|check|status`)

// IsCrawler reports whether r comes from a search crawler, which has a URL in its User-Agent and, unlike a browser,
// sends no Sec-Fetch-User. Uptime monitors are excluded, because they must see what visitors see.
func IsCrawler(r *http.Request) bool {
	agent := r.UserAgent()
	return strings.Contains(agent, "://") && r.Header.Get("Sec-Fetch-User") == "" && !monitorAgents.MatchString(agent)
}

// previewAgents are User-Agent tokens of the programs that fetch link previews for chats and social networks. Apple's
// Messages uses the first two. Search engines are left out, because they would index the preview.
var previewAgents = []string{
	"facebookexternalhit", "Twitterbot", "Slackbot", "Discordbot", "TelegramBot", "LinkedInBot", "SkypeUriPreview",
	"MicrosoftPreview", "Pinterestbot", "redditbot", "Mastodon/", "Bluesky Cardyb", "Synapse (bot", "Mattermost-Bot",
	"Snap URL Preview", "kakaotalk-scrap", "Iframely", "Embedly",
}

// IsPreviewFetcher reports whether the request is for a link preview. Many fetchers accept */*, so Accept is ignored.
func IsPreviewFetcher(r *http.Request) bool {
	if r.Method != http.MethodGet && r.Method != http.MethodHead || r.Header.Get("Sec-Fetch-User") != "" {
		return false
	}
	agent := r.UserAgent()
	// WhatsApp is matched only as a prefix, because in-app browsers append their app's name to a browser's User-Agent.
	return strings.HasPrefix(agent, "WhatsApp/") ||
		slices.ContainsFunc(previewAgents, func(token string) bool { return strings.Contains(agent, token) })
}
