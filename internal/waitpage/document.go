package waitpage

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/html"
)

// Settings is the JSON that the edge embeds in the waiting page.
type Settings struct {
	Room        string `json:"room"`
	FirstPollMs int64  `json:"first_poll_ms"`
}

// Document holds the parts of an HTML page that a simulated browser uses.
type Document struct {
	Files       []string  // paths of style sheets, scripts and images
	Event, Room string    // data attributes of a shop page
	Consent     int       // the seller's version in the checkout's checkbox; 0 if it asks for no consent
	Waiting     *Settings // nil unless this is the waiting page
}

// ParseDocument parses an HTML page. Like a browser with JavaScript, it skips the content of noscript elements.
func ParseDocument(body []byte) (d Document) {
	for z := html.NewTokenizer(bytes.NewReader(body)); ; {
		kind := z.Next()
		if kind == html.ErrorToken {
			return d
		}
		if kind != html.StartTagToken && kind != html.SelfClosingTagToken {
			continue
		}
		name, more := z.TagName()
		tag := string(name)
		if tag != "link" && tag != "script" && tag != "img" && tag != "body" && tag != "input" {
			continue
		}
		attributes := map[string]string{}
		for more {
			var key, value []byte
			key, value, more = z.TagAttr()
			attributes[string(key)] = string(value)
		}
		file := attributes["href"] + attributes["src"]
		switch {
		case tag == "body":
			d.Event, d.Room = attributes["data-event"], attributes["data-room"]
		case attributes["name"] == "consent":
			if _, disabled := attributes["disabled"]; !disabled {
				d.Consent, _ = strconv.Atoi(attributes["value"])
			}
		case attributes["id"] == "wr-room":
			z.Next()
			d.Waiting = new(Settings)
			_ = json.Unmarshal(z.Text(), d.Waiting) // malformed settings stay empty
		case attributes["as"] == "fetch": // a preload; the script's own request covers it
		case strings.HasPrefix(file, "/") && !strings.HasPrefix(file, "//"):
			d.Files = append(d.Files, file)
		}
	}
}

// FirstStep returns the delay between loading the page and the first call of [Page.Step].
func (d Document) FirstStep() time.Duration {
	if d.Waiting == nil {
		return 0
	}
	return time.Duration(min(max(d.Waiting.FirstPollMs, 0), 3000)) * time.Millisecond
}
