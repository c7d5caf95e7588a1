package caddymodule

import (
	"strconv"
	"strings"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/caddyconfig/caddyfile"
	"github.com/caddyserver/caddy/v2/caddyconfig/httpcaddyfile"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp"

	"ticketrush/caddymodule/directive"
	"ticketrush/room"
	"ticketrush/room/draw"
)

// drandRelays are the relays that `beacon drand` asks when none is named: drand's own, and one that somebody else runs.
const drandRelays = "https://api.drand.sh https://api2.drand.sh https://drand.cloudflare.com"

// parseBeacon reads `beacon operator`, `beacon drand [<relay>...]` or `beacon entered <name of the source>`.
func (h *Handler) parseBeacon(d *caddyfile.Dispenser) error {
	args := d.RemainingArgs()
	kind, rest := "", []string(nil)
	if len(args) > 0 {
		kind, rest = args[0], args[1:]
	}
	switch {
	case kind == "operator" && len(rest) == 0:
		h.Beacon = ""
	case kind == "drand" && len(rest) == 0:
		h.Beacon = drandRelays
	case kind == "drand":
		for _, relay := range rest {
			if !room.IsRelay(relay) || len(room.Relays(relay)) != 1 {
				return d.Errf("beacon drand %q: want the URL of a relay, such as https://api.drand.sh", relay)
			}
		}
		h.Beacon = strings.Join(rest, " ")
	case kind == "entered" && len(rest) == 1:
		if room.IsRelay(rest[0]) {
			return d.Errf("beacon entered %q: want the name of a source whose value people enter, not a URL", rest[0])
		}
		if err := draw.CheckSource(rest[0]); err != nil {
			return d.Errf("beacon entered: %v", err)
		}
		h.Beacon = rest[0]
	default:
		return d.Err(`beacon takes operator, or drand and perhaps the URLs of relays, or entered and the source's name ` +
			`in quotes: beacon entered "lotto of 2026-12-01"`)
	}
	return nil
}

// parseSlowShare reads `slow_share 5%`.
func (h *Handler) parseSlowShare(text string) bool {
	v, err := strconv.ParseFloat(strings.TrimSuffix(text, "%"), 64)
	h.SlowShare = v / 100
	return err == nil && v > 0 && v <= 50
}

// parseStay reads `stay 1h` or `stay never`.
func (h *Handler) parseStay(text string) bool {
	if h.StayNever = text == "never"; h.StayNever {
		return true
	}
	v, err := caddy.ParseDuration(text)
	h.Stay = caddy.Duration(v)
	return err == nil && v > 0
}

func isMode(mode string) bool {
	return mode == modeEnforce || mode == modeShadow || mode == modePassthrough
}

func (h *Handler) parseCookieDomain(d *caddyfile.Dispenser) error {
	if err := directive.Text(&h.CookieDomain)(d); err != nil {
		return err
	}
	return refuse(d, checkCookieDomain(h.CookieDomain))
}

// named finds the set of a matcher token: a path, or @name.
type named func(d *caddyfile.Dispenser) (set caddy.ModuleMap, ok bool, err error)

// namedIn returns what a Caddyfile's matcher tokens stand for.
func namedIn(helper httpcaddyfile.Helper) named {
	return func(d *caddyfile.Dispenser) (caddy.ModuleMap, bool, error) {
		return helper.WithDispenser(d).MatcherToken()
	}
}

// parseBypass reads `bypass @name`, `bypass /path`, or a block of matchers that all have to match. It may be there
// several times.
func (h *Handler) parseBypass(d *caddyfile.Dispenser) error {
	return h.parseSets(d, "bypass", "everybody is let through by `mode passthrough`", &h.Bypass)
}

// parseSets reads matchers by name or path, or a block of matchers, which all have to match. instead is what to write
// for everybody.
func (h *Handler) parseSets(d *caddyfile.Dispenser, what, instead string, into *caddyhttp.RawMatcherSets) error {
	sets := len(*into)
	for left := d.CountRemainingArgs(); left > 0; left-- {
		if h.named == nil {
			return d.Errf("%[1]s @name or %[1]s /path: only within a site; use a block of matchers", what)
		}
		set, ok, err := h.named(d)
		if err != nil {
			return d.Errf("%s: %v", what, err)
		}
		if !ok || len(set) == 0 {
			return d.Errf("%s %q: want @ and the name of a matcher, a path, or a block of matchers; %s", what, d.Val(), instead)
		}
		*into = append(*into, set)
	}
	if len(*into) > sets {
		if d.NextBlock(d.Nesting()) {
			return d.Errf("%s takes matchers by name, or a block, not both: write it twice", what)
		}
		return nil
	}
	set, err := caddyhttp.ParseCaddyfileNestedMatcherSet(d)
	if err != nil {
		return d.Errf("%s: %v", what, err)
	}
	if len(set) == 0 {
		return d.Errf("%s names nothing: want @ and the name of a matcher, a path, or a block of matchers", what)
	}
	*into = append(*into, set)
	return nil
}
