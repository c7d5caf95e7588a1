package caddymodule

import (
	"encoding/json"
	"strconv"
	"strings"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/caddyconfig"
	"github.com/caddyserver/caddy/v2/caddyconfig/caddyfile"
	"github.com/caddyserver/caddy/v2/caddyconfig/httpcaddyfile"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp"

	"ticketrush/caddymodule/directive"
)

func init() {
	httpcaddyfile.RegisterGlobalOption("waiting_room", parseApp)
	httpcaddyfile.RegisterDirective("waiting_room", parseDirective)
	// Run after redir. Redirects to the canonical host then precede host-bound cookies, the site's `header` directives
	// also apply to the waiting page, the path is not rewritten yet, and no expensive handler has run.
	httpcaddyfile.RegisterDirectiveOrder("waiting_room", httpcaddyfile.After, "redir")
}

// parseApp parses the global option. See App.UnmarshalCaddyfile.
func parseApp(d *caddyfile.Dispenser, existing any) (any, error) {
	if existing != nil {
		d.Next()
		return nil, d.Err("the global option waiting_room is specified twice")
	}
	app := new(App)
	if err := app.UnmarshalCaddyfile(d); err != nil {
		return nil, err
	}
	return httpcaddyfile.App{Name: "waiting_room", Value: caddyconfig.JSON(app, nil)}, nil
}

// UnmarshalCaddyfile parses the global option:
//
//	waiting_room {
//		keys <path|placeholder>
//		edge <name>
//		stockd <url...> {
//			key <path|placeholder>
//			ca <path>
//		}
//	}
func (a *App) UnmarshalCaddyfile(d *caddyfile.Dispenser) error {
	d.Next()
	if d.NextArg() {
		return d.ArgErr()
	}
	return directive.Block(d, "waiting_room", directive.RejectMisplaced(a.subdirectives(), new(Handler).subdirectives(),
		"a site's waiting_room block, not in the global options"))
}

func (a *App) subdirectives() map[string]directive.Reader {
	return map[string]directive.Reader{
		"keys": directive.Text(&a.Keys), "edge": directive.Text(&a.Edge),
		"stockd": func(d *caddyfile.Dispenser) error {
			a.Stockd = new(StockdNodes)
			if err := a.Stockd.Unmarshal(d); err != nil {
				return err
			}
			if len(a.Stockd.Nodes) == 0 {
				return d.Err("stockd needs the URL of a node, for example http://127.0.0.1:7301")
			}
			return nil
		},
	}
}

// parseDirective parses the waiting_room directive. The matcher goes to the handler instead of the route, because the
// handler must also receive the requests for the room's endpoints.
func parseDirective(h httpcaddyfile.Helper) ([]httpcaddyfile.ConfigValue, error) {
	h.Next()
	set, err := h.ExtractMatcherSet()
	if err != nil {
		return nil, err
	}
	handler := &Handler{resolveMatcher: siteMatchers(h)}
	if set != nil {
		handler.Match = caddyhttp.RawMatcherSets{set}
	}
	if err := handler.UnmarshalCaddyfile(h.Dispenser); err != nil {
		return nil, err
	}
	return h.NewRoute(nil, handler), nil
}

// UnmarshalCaddyfile parses the directive. The matcher selects the requests that need a pass, and protect narrows them.
//
//	waiting_room [<matcher>] <room> {
//		protect    <path...>
//		title      <text>
//		opens      <RFC 3339 time>
//		lobby      <duration>
//		beacon     operator | drand [<relay>...] | entered <source>
//		ends       <RFC 3339 time>
//		every      <duration> [<time zone>]
//		rate       <per second> | auto <lowest> <highest>
//		latency    <duration>
//		slow_share <percent>
//		max_active <visitors>
//		pass       <duration>
//		queue      always | when_full
//		renew      manual | auto [<@matcher|path...> | { <matchers> }]
//		release    <@matcher|path...> | { <matchers> }
//		stay       <duration> | never
//		grace      <duration>
//		place      <duration>
//		status     200|202|429|503
//		page       <directory>
//		event      <event>
//		about      <name> { … }
//		return     <path>
//		mode       enforce | shadow | passthrough
//		bypass     <@matcher|path...> | { <matchers> }
//		cookie_domain <domain>
//		origins    <origin...>
//		filter     on | shadow | off
//		places     <free> [<ceiling>] { … }
//		trust      <@matcher|path...> | { <matchers> }
//		suspect    <name> <@matcher|path...> | { <matchers> }
//		accounts   <path|placeholder> { … }
//		proof      <siteverify URL> <site key> <secret>
//	}
func (h *Handler) UnmarshalCaddyfile(d *caddyfile.Dispenser) error {
	d.Next()
	if !d.NextArg() {
		return d.Err("waiting_room needs the name of a room")
	}
	h.Room = d.Val()
	if !roomName.MatchString(h.Room) {
		return d.Errf("waiting_room %q: a name has 1 to 32 characters of a-z, 0-9 and -", h.Room)
	}
	if d.NextArg() {
		if strings.HasPrefix(d.Val(), "/") || strings.HasPrefix(d.Val(), "@") {
			return d.Errf("waiting_room %s: the matcher must precede the name: waiting_room %s %s", h.Room, d.Val(), h.Room)
		}
		return d.Errf("waiting_room takes one name; unexpected argument %q (settings go into a block)", d.Val())
	}
	readers := directive.RejectMisplaced(h.subdirectives(), new(App).subdirectives(),
		"the waiting_room block of the global options, not in a site")
	return directive.Block(d, "waiting_room", readers, "bypass", "release", "trust", "suspect") // these may repeat
}

func (h *Handler) subdirectives() map[string]directive.Reader {
	return map[string]directive.Reader{
		"protect": h.parseProtect, "title": directive.Text(&h.Title), "opens": directive.Moment(&h.Opens),
		"lobby": directive.Duration(&h.Lobby), "beacon": h.parseBeacon, "ends": directive.Moment(&h.Ends),
		"every": h.parseEvery, "rate": h.parseRate, "latency": directive.Duration(&h.Latency),
		"slow_share": directive.Parsed("a percentage over 0% and at most 50%, such as 5%", h.parseSlowShare),
		"max_active": directive.Number(&h.MaxActive, strconv.Atoi), "pass": directive.Duration(&h.Pass),
		"stay":  directive.Parsed("a duration such as 30m or 2h, or never", h.parseStay),
		"grace": directive.Duration(&h.Grace), "place": directive.Duration(&h.Place),
		"status": directive.Number(&h.Status, strconv.Atoi), "page": directive.Text(&h.PageDir),
		"event": directive.Text(&h.Event), "about": h.parseAbout, "return": directive.Text(&h.Return),
		"event_path": directive.Text(&h.EventPath),
		"mode": directive.Parsed("enforce, shadow or passthrough", func(text string) bool {
			h.Mode = text
			return isMode(text)
		}),
		"bypass": h.parseBypass, "cookie_domain": h.parseCookieDomain, "filter": h.parseFilter, "places": h.parsePlaces,
		"trust": h.parseTrust, "suspect": h.parseSuspect, "accounts": h.parseAccounts, "proof": h.parseCaptcha,
		"origins": h.parseOrigins, "queue": h.parseQueue, "renew": h.parseRenew, "release": h.parseRelease,
	}
}

// matcherResolver resolves the next token, a path or @name, to its matcher set.
type matcherResolver func(d *caddyfile.Dispenser) (set caddy.ModuleMap, ok bool, err error)

// siteMatchers returns a resolver for the named matchers of the current site block.
func siteMatchers(helper httpcaddyfile.Helper) matcherResolver {
	return func(d *caddyfile.Dispenser) (caddy.ModuleMap, bool, error) {
		return helper.WithDispenser(d).MatcherToken()
	}
}

// parseMatcherSets parses an option's matchers and appends them to *into. They are either @names and paths, or a block
// of matchers that must all match. Any other argument causes an error that includes the hint.
func (h *Handler) parseMatcherSets(d *caddyfile.Dispenser, option, hint string, into *caddyhttp.RawMatcherSets) error {
	sets := len(*into)
	for left := d.CountRemainingArgs(); left > 0; left-- {
		if h.resolveMatcher == nil {
			return d.Errf("%[1]s @name and %[1]s /path are only valid in a site block; use a block of matchers", option)
		}
		set, ok, err := h.resolveMatcher(d)
		if err != nil {
			return d.Errf("%s: %v", option, err)
		}
		if !ok || len(set) == 0 {
			return d.Errf("%s %q: want a named matcher (@name), a path, or a block of matchers; %s", option, d.Val(), hint)
		}
		*into = append(*into, set)
	}
	if len(*into) > sets {
		if d.NextBlock(d.Nesting()) {
			return d.Errf("%s takes matchers by name, or a block, not both: write it twice", option)
		}
		return nil
	}
	set, err := caddyhttp.ParseCaddyfileNestedMatcherSet(d)
	if err != nil {
		return d.Errf("%s: %v", option, err)
	}
	if len(set) == 0 {
		return d.Errf("%s has no matcher: want a named matcher (@name), a path, or a block of matchers", option)
	}
	*into = append(*into, set)
	return nil
}

// opensBlock reports whether the next token opens a block on the same line.
func opensBlock(d *caddyfile.Dispenser) bool {
	line := d.Line()
	if !d.Next() {
		return false
	}
	defer d.Prev()
	return d.Val() == "{" && d.Line() == line
}

// rejectQuery rejects a path matcher with a query string, which would never match.
func rejectQuery(d *caddyfile.Dispenser, option string, sets caddyhttp.RawMatcherSets) error {
	for _, set := range sets {
		var paths []string
		_ = json.Unmarshal(set["path"], &paths) // a set need not have a path
		for _, text := range paths {
			if path, query, ok := strings.Cut(text, "?"); ok && strings.Contains(query, "=") {
				return d.Errf("%s %q: a path has no query; use a block with `path %s` and `query %s` on lines of their own",
					option, text, path, strings.ReplaceAll(query, "&", " "))
			}
		}
	}
	return nil
}

// atLine adds the current file and line to err. It returns nil if err is nil.
func atLine(d *caddyfile.Dispenser, err error) error {
	if err == nil {
		return nil
	}
	return d.Errf("%v", err)
}
