package page

import (
	"bytes"
	"compress/flate"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"html/template"
	"net/url"
	"regexp"
	"strings"
	"unicode/utf8"
)

// Size limits of inlined files. The document is personal, so a CDN cannot cache what it contains.
const (
	inlineStyleMax = 16 << 10
	inlineLogoMax  = 8 << 10
)

// inlinePlaceholder marks the position of the inline elements in a template's output. They are inserted afterwards,
// because html/template rewrites scripts and styles, which would change their hashes. A visitor's data cannot produce
// the placeholder, because it is escaped.
const inlinePlaceholder = "<wr-inline>"

// inline holds the files that a bundled page contains instead of linking to them.
type inline struct {
	html     []byte          // the style and script elements
	deflated []byte          // html as DEFLATE blocks
	styles   map[string]bool // the style sheets in html, by file name
	logo     template.URL    // a data URL, or empty if the logo is too large
	policy   string          // CSP with the hashes of the elements
}

func newInline(assets map[string]asset) inline {
	in := inline{styles: map[string]bool{}}
	var styleHashes string
	for _, name := range []string{"page.css", "brand.css"} {
		// Browsers normalise line ends before they hash an element.
		css := strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(assets[name].body))
		if !canInlineStyle(css) {
			break // a later style sheet must stay behind this one's link
		}
		in.styles[name] = true
		if !onlyComment.MatchString(css) {
			in.html = fmt.Appendf(in.html, "<style data-file=%q>%s</style>\n", name, css)
			styleHashes += hashSource(css)
		}
	}
	watch := string(bytes.TrimSpace(assets["watch.js"].body))
	in.html = fmt.Appendf(in.html, "<script>%s</script>", watch)
	in.deflated = deflate(in.html, (*flate.Writer).Flush)
	in.policy = strings.NewReplacer("script-src 'self'", "script-src 'self'"+hashSource(watch),
		"style-src 'self'", "style-src 'self'"+styleHashes).Replace(CSP)
	if logo := assets["logo.svg"].body; len(logo) <= inlineLogoMax {
		in.logo = template.URL("data:image/svg+xml," + url.PathEscape(string(logo)))
	}
	return in
}

var (
	onlyComment = regexp.MustCompile(`^\s*(/\*[^*]*\*/\s*)?$`)
	// absoluteURL matches the start of a CSS URL that means the same in the document as in a style sheet.
	absoluteURL = regexp.MustCompile(`(?i)url\(\s*["']?(data:|https?:|/)`)
	// needsOwnFile matches CSS that depends on the style sheet's URL, or that an HTML parser would change.
	needsOwnFile = regexp.MustCompile(`(?i)url\(|image-set\(|@import|</style|\x00`)
)

// canInlineStyle reports whether css is small, and has the same effect in a style element as in its own file.
func canInlineStyle(css string) bool {
	return len(css) <= inlineStyleMax && utf8.ValidString(css) &&
		!needsOwnFile.MatchString(absoluteURL.ReplaceAllString(css, ""))
}

// hashSource returns the CSP source expression that allows an inline element, with a leading space.
func hashSource(content string) string {
	sum := sha256.Sum256([]byte(content))
	return " 'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}

// split returns a template's output before and after the placeholder, and the elements to insert between them. Without
// a placeholder, the whole output is in the last result.
func (in *inline) split(document []byte) (head, elements, rest []byte) {
	if head, rest, ok := bytes.Cut(document, []byte(inlinePlaceholder)); ok && in.html != nil {
		return head, in.html, rest
	}
	return nil, nil, document
}

// CSP returns the Content-Security-Policy of the page that is rendered for d. It is [Data.CSP], extended with the
// hashes of a bundled page's inline elements.
func (p *Page) CSP(d *Data) string {
	if p.inline.html == nil {
		return d.CSP()
	}
	return d.Captcha.extendPolicy(p.inline.policy)
}
