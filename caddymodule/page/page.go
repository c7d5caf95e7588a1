package page

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"html/template"
	"io"
	"net/url"
	"slices"
	"strings"
	"sync"

	lru "github.com/hashicorp/golang-lru/v2"
)

// CSP is the Content-Security-Policy for the page's assets. Serve the page itself with [Page.CSP].
const CSP = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; " +
	"form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// Data is the input for rendering the page for one visitor. Every field may be zero.
type Data struct {
	// Room is the room's name. RoomTitle is its display name, and defaults to Room.
	Room, RoomTitle string
	// Base is the path prefix of the room's endpoints, without a trailing slash, for example "/.wr/v1/demo".
	Base string
	// Return is the requested path and query, where the visitor goes when admitted. A value that is not a local path
	// becomes "/". The query parameter refresh=0 disables the automatic refresh without JavaScript.
	Return string
	// State is announced, lobby, drawing, queued, next, eligible, admitted, soldout, paused, ended or cancelled. It is
	// "moved" if the place is on another device, and "code" to show only Code. For a visitor without a place, it is
	// "lobby-new" in the lobby and empty otherwise.
	State string
	// Position is the visitor's position in the queue, starting at 1; 0 means unknown.
	Position int64
	// WaitSeconds is the estimated wait, rounded up; 0 with a Position means unknown.
	WaitSeconds int64
	// BeginsS is the number of seconds until the lobby opens (state announced) or the sale opens (lobby, drawing); 0 means
	// unknown.
	BeginsS int64
	// InDraw reports whether the owner has stored the place in the lobby's list, and Drawn whether the draw has taken
	// place.
	InDraw, Drawn bool
	// Bound reports whether the place is bound to this browser's key, so that only its scripts can claim it.
	Bound bool
	// Code is the handover code that moves the place to another device.
	Code string
	// Trouble is the key of an error message to show, or empty.
	Trouble string
	// NextPollMs is the delay before the page's first poll, in milliseconds.
	NextPollMs int64
	// Lang is one of Locales, usually from PickLocale; other values become "en". Dir is "ltr" or "rtl", and defaults to
	// the language's direction.
	Lang, Dir string
	// NoJSRefreshSeconds is the reload interval without JavaScript; 0 disables reloading.
	NoJSRefreshSeconds int
	// StockLeft is the number of available tickets. If it is nil, the page shows no number.
	StockLeft *int64
	// StockHeld is the number of tickets that are held or being paid, and may be released.
	StockHeld int64
	// TicketsPerPlace is the expected number of tickets per visitor ahead; values below 1 count as 1.
	TicketsPerPlace float64
	// Settle is the bot filter's requirement for the place: "wait" or "sign-in". It is empty once the place has passed the
	// filter.
	Settle string
	// SettleWaitS is the bot filter's delay in seconds, if Settle is "wait". Without JavaScript, the page reloads after
	// it.
	SettleWaitS int64
	// MissesDraw reports whether the lobby closes before the bot filter's delay is over. SettleWaitS is then the time
	// until the lobby closes.
	MissesDraw bool
	// SignIn is the URL that signs the visitor in and returns here, or empty if that would not help. The page shows it in
	// the announced state, for unsettled places and in the slow lane.
	SignIn string
	// TooNew reports, with Settle "sign-in", that the visitor's account is too recent to join.
	TooNew bool
	// Slow reports that the place is in the slow lane because its network has too many. Reference is then the code that
	// the visitor can give to the organiser.
	Slow      bool
	Reference string
	// TurnOver reports that the visitor was requeued after reaching the time limit for staying admitted.
	TurnOver bool
	// Captcha must be set if the room has a provider, so that CSP allows its script.
	Captcha *Captcha
	// Event is the event that the visitor waits for, or nil if it is unknown.
	Event *Event
	// EventSlug identifies that event in a room whose events have their own paths, and is empty otherwise.
	EventSlug string
	// PlaceSeconds is the minimum TTL of a place; 0 means unknown.
	PlaceSeconds int64
}

// ticketsMayRunOut reports whether the visitors ahead are expected to take more tickets than are left.
func (d *Data) ticketsMayRunOut() bool {
	return d.StockLeft != nil && d.Position > 0 && float64(d.Position-1)*max(1, d.TicketsPerPlace) > float64(*d.StockLeft)
}

// Page holds the parsed template, the locales and the assets. It is read only after New and safe for
// concurrent use.
type Page struct {
	templates map[string]lazyTemplate // by language, with the messages inserted
	locales   map[string]locale
	assets    map[string]asset
	inline    inline                            // zero unless the page is bundled
	version   string                            // hash of all assets
	rendered  *lru.Cache[cacheKey, *cachedPage] // nil with a custom page.html, which may show any field of Data
}

// lazyTemplate compiles a template on the first call.
type lazyTemplate func() (*template.Template, error)

// New loads the page. If overrideDir is not empty, its files replace the embedded ones of the same name. verifyScript
// is the module verify.js from package draw, which verifies a receipt in the browser.
func New(overrideDir string, verifyScript []byte) (*Page, error) {
	return load(source{dir: overrideDir, verify: verifyScript}, false)
}

// NewBundled is like New, but a browser needs only one file besides the document: the scripts are bundled, and the
// styles and the logo are inlined. Serve the page with [Page.CSP]. If overrideDir replaces a script, nothing is
// bundled, because that script may depend on the URLs of the modules.
func NewBundled(overrideDir string, verifyScript []byte) (*Page, error) {
	files := source{dir: overrideDir, verify: verifyScript}
	return load(files, !files.hasCustomScripts())
}

func load(files source, bundled bool) (*Page, error) {
	p := &Page{templates: map[string]lazyTemplate{}}
	var err error
	if p.locales, err = loadLocales(files); err != nil {
		return nil, err
	}
	if p.assets, err = loadAssets(files, p.locales); err != nil {
		return nil, err
	}
	if bundled {
		if err := addBundles(p.assets); err != nil {
			return nil, err
		}
		p.inline = newInline(p.assets)
	}
	p.version = versionOf(p.assets)
	if !files.replaces("page.html") {
		if p.rendered, err = lru.New[cacheKey, *cachedPage](cachedPagesMax); err != nil {
			return nil, err
		}
	}
	text, err := files.read("page.html")
	if err != nil {
		return nil, fmt.Errorf("read the page's template: %w", err)
	}
	var errs []error
	for lang, l := range p.locales {
		p.templates[lang] = sync.OnceValues(func() (*template.Template, error) { return p.compile(string(text), lang, l) })
		if files.dir != "" { // an operator's mistake must fail the configuration, not a visitor's request
			_, err := p.templates[lang]()
			errs = append(errs, err)
		}
	}
	return p, errors.Join(errs...)
}

// compile inserts one language's messages into the template, so that a request renders only the visitor's data. This
// first pass uses [[ ]] and leaves {{ }} to the second. Both passes apply contextual escaping.
func (p *Page) compile(text, lang string, l locale) (*template.Template, error) {
	fixed, err := template.New("page.html").Delims("[[", "]]").Funcs(template.FuncMap{"asset": p.assetPath}).Parse(text)
	if err != nil {
		return nil, fmt.Errorf("parse page.html: %w", err)
	}
	var b bytes.Buffer
	modules := []string{"view.js", textName(lang), "line.js", "alerts.js", "proof.js", "key.js"}
	for i := range modules {
		modules[i] = p.version + "/" + modules[i]
	}
	bundle, _ := p.assetPath(bundleName(lang)) // empty unless the page is bundled
	if err := fixed.Execute(&b, map[string]any{
		"T": map[string]string(l), "Lang": lang, "Modules": modules,
		"Bundle": bundle, "Inline": template.HTML(inlinePlaceholder), "Inlined": p.inline.styles, "Logo": p.inline.logo,
		// watch.js detects a failed page.js by the hidden actions element, which a custom script may never show.
		"Watch": bytes.Contains(p.assets["page.js"].body, []byte("actions")),
	}); err != nil {
		return nil, fmt.Errorf("render page.html with the messages of %s: %w", lang, err)
	}
	t, err := template.New("page.html").Parse(b.String())
	if err != nil {
		return nil, fmt.Errorf("parse page.html in %s: %w", lang, err)
	}
	return t, nil
}

// view is the data of page.html.
type view struct {
	Data
	Heading, Lead, AheadLabel, Ahead, WaitLabel, Wait, Stock, Auto string
	Words                                                          bool // Ahead is text rather than a number
	// the tickets may sell out before the visitor is admitted
	Short             bool
	InLine            bool // the visitor has a position in the queue
	Tab, Valid        string
	Now, Stop, Resume string
	Script            script
}

// script is the initial state that is embedded for the page's scripts.
type script struct {
	Room        string `json:"room"`
	Title       string `json:"title"`
	Base        string `json:"base"`
	Return      string `json:"return"`
	FirstPollMs int64  `json:"first_poll_ms"`
	AgainS      int    `json:"again_s"` // reload interval if the scripts fail to run; 0 disables it
	SignIn      string `json:"sign_in,omitempty"`
	TurnOver    bool   `json:"turn_over,omitempty"`
	Event       string `json:"event,omitempty"`
}

// execute runs the template for one visitor. The output lacks the inline elements.
func (p *Page) execute(w io.Writer, d Data) error {
	if _, ok := p.locales[d.Lang]; !ok {
		d.Lang = DefaultLocale
	}
	l := p.locales[d.Lang]
	if d.Dir != "ltr" && d.Dir != "rtl" {
		d.Dir = l["dir"]
	}
	d.RoomTitle = cmp.Or(d.RoomTitle, d.Room)
	v := view{Data: d}
	v.setReturn(d.Return)
	v.setTexts(l)
	// The script joins by itself, so it needs only the room and the return path. The HTML covers the time until its first
	// response.
	v.Script = script{Room: d.Room, Title: d.Title(), Base: d.Base, Return: v.Now, FirstPollMs: d.NextPollMs,
		AgainS: v.NoJSRefreshSeconds, SignIn: d.SignIn, TurnOver: d.TurnOver, Event: d.EventSlug}
	t, err := p.templates[v.Lang]()
	if err != nil {
		return err
	}
	return t.Execute(w, v)
}

func (v *view) setTexts(l locale) {
	v.setSettle()
	state := v.State
	switch _, known := l["h_"+state]; {
	case state == "lobby-new":
		v.Heading, v.Lead = l["h_new"], l["p_lobby"]
	case !known:
		state = "new"
		fallthrough
	default:
		v.Heading, v.Lead = l["h_"+state], l["p_"+state]
	}
	v.State = state
	ahead := max(v.Position-1, 0)
	v.Trouble = l[v.Trouble]
	switch {
	case v.State == "moved":
	case v.Code != "":
		v.AheadLabel, v.Ahead, v.Words = l["hand_code"], v.Code, true
	case v.Position > 0:
		v.AheadLabel, v.Ahead = l["ahead"], l.number(roundCount(ahead))
		v.WaitLabel, v.Wait = l["wait"], l.wait(v.WaitSeconds)
	case v.BeginsS > 0:
		v.setOpening(l)
	}
	if v.Tab = v.Heading; state == "queued" && ahead > 0 {
		v.Tab = strings.ReplaceAll(l["tab_ahead"], "{n}", l.number(roundCount(ahead)))
	}
	if v.PlaceSeconds > 0 {
		v.Valid = l.valid(v.PlaceSeconds)
	}
	v.InLine = slices.Contains([]string{"queued", "next", "paused", "soldout"}, state)
	if v.StockLeft != nil {
		v.Stock = l.number(roundCount(max(*v.StockLeft, 0)))
		if v.StockHeld > 0 {
			v.Stock += " " + strings.ReplaceAll(l["stock_held"], "{n}", l.number(roundCount(v.StockHeld)))
		}
		v.Short = (state == "queued" || state == "next") && v.ticketsMayRunOut()
	}
	if v.NoJSRefreshSeconds > 0 {
		v.Auto = strings.ReplaceAll(l["auto_on"], "{n}", fmt.Sprint(v.NoJSRefreshSeconds))
	}
	v.setReason(l)
}

// setOpening sets the countdown to the lobby or the sale, and the visitor's status in the draw.
func (v *view) setOpening(l locale) {
	v.Ahead, v.Words = l.wait(v.BeginsS), true
	if v.State == "announced" {
		v.AheadLabel = l["lobby_in"]
		return
	}
	v.AheadLabel = l["opens_in"]
	if v.State != "lobby" && v.State != "drawing" {
		return
	}
	v.WaitLabel, v.Wait = l["draw"], l["in_draw_wait"]
	if v.InDraw {
		v.Wait = l["in_draw"]
	}
}

// isPlainPath reports whether text is a local path that has no query and needs no escaping: segments of letters,
// digits, ".", "_", "~" and "-", separated by single slashes.
func isPlainPath(text string) bool {
	if len(text) < 2 || text[0] != '/' {
		return false
	}
	for i := 1; i < len(text); i++ {
		switch c := text[i]; {
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9', c == '.', c == '_', c == '~', c == '-':
		case c == '/' && text[i-1] != '/':
		default:
			return false
		}
	}
	return true
}

// setReturn derives the links of the page without JavaScript from the requested URL.
func (v *view) setReturn(text string) {
	if isPlainPath(text) { // fast path for the common case
		v.Return, v.Now, v.Resume, v.Stop = text, text, text, text+"?refresh=0"
		return
	}
	u, err := url.Parse(localPath(text))
	if err != nil {
		u = &url.URL{Path: "/"}
	}
	q := u.Query()
	if q.Get("refresh") == "0" {
		v.NoJSRefreshSeconds = 0
	}
	if q.Has("refresh") {
		q.Del("refresh")
		u.RawQuery = q.Encode()
	}
	v.Resume = u.String()
	q.Set("refresh", "0")
	stop := *u
	stop.RawQuery = q.Encode()
	v.Stop = stop.String()
	v.Return, v.Now = v.Resume, v.Resume
}

// localPath returns text if it is a path on this site, and "/" otherwise, which prevents open redirects. It also
// rejects backslashes and control characters, because browsers convert or drop them.
func localPath(text string) string {
	if !strings.HasPrefix(text, "/") || strings.HasPrefix(text, "//") || strings.ContainsAny(text, "\\") {
		return "/"
	}
	for _, r := range text {
		if r < ' ' || r == 0x7f {
			return "/"
		}
	}
	return text
}
