package site

import (
	"regexp"
	"strings"
)

// span is a run of an organiser's text. If IsLink is true, the text is an https URL.
type span struct {
	Text   string
	IsLink bool
}

// webLink matches an https URL in running text. It takes only ASCII, because Japanese has no space after a URL, and
// ends before punctuation. Parentheses must be paired. static/links.js has the same pattern.
var webLink = regexp.MustCompile(`https://[a-zA-Z0-9][\w.:-]*\w` +
	`(?:[/?#](?:(?:[\w.,:;!?~*+=&%@#$/-]|\([\w.,%-]*\))*(?:[\w=#/-]|\([\w.,%-]*\)))?)?`)

// splitLinks splits text into links and the text between them.
func splitLinks(text string) (spans []span) {
	done := 0
	for _, match := range webLink.FindAllStringIndex(text, -1) {
		if isCutShort(text[match[1]:]) {
			continue
		}
		spans = append(spans, span{Text: text[done:match[0]]}, span{text[match[0]:match[1]], true})
		done = match[1]
	}
	return append(spans, span{Text: text[done:]})
}

// isCutShort reports whether the text after a match continues the address, with an @ or an accented letter. The match
// alone would lead somewhere else.
func isCutShort(rest string) bool {
	for _, r := range strings.TrimLeft(rest, ".") {
		return r == '@' || '\u00c0' <= r && r <= '\u024f'
	}
	return false
}

// LinkedDescription returns the event's description with its links.
func (e event) LinkedDescription() []span { return splitLinks(e.Description) }
