package caddymodule

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/caddyconfig/caddyfile"

	"ticketrush/caddymodule/directive"
	"ticketrush/caddymodule/internal/cors"
	"ticketrush/room"
	"ticketrush/room/draw"
)

func (h *Handler) parseProtect(d *caddyfile.Dispenser) error {
	for _, path := range d.RemainingArgs() {
		if !strings.HasPrefix(path, "/") && !strings.HasPrefix(path, "*") {
			return d.Errf("protect %q: a path must begin with /", path)
		}
		h.Protect = append(h.Protect, path)
	}
	if len(h.Protect) == 0 {
		return d.ArgErr()
	}
	return nil
}

func (h *Handler) parseEvery(d *caddyfile.Dispenser) error {
	args := d.RemainingArgs()
	if len(args) < 1 || len(args) > 2 {
		return d.Err("every takes a duration and an optional time zone: every 168h Europe/Berlin")
	}
	every, err := caddy.ParseDuration(args[0])
	if err != nil || every <= 0 {
		return d.Errf("every %q: want a duration such as 24h or 168h", args[0])
	}
	h.Every = caddy.Duration(every)
	if len(args) == 2 {
		if _, err := time.LoadLocation(args[1]); err != nil || args[1] == "Local" {
			return d.Errf("every %s %q: want a time zone such as Europe/Berlin", args[0], args[1])
		}
		h.Zone = args[1]
	}
	return nil
}

func (h *Handler) parseRate(d *caddyfile.Dispenser) error {
	args := d.RemainingArgs()
	into := []*float64{&h.Rate}
	if len(args) > 0 && args[0] == "auto" {
		args, into = args[1:], []*float64{&h.RateMin, &h.RateMax}
	}
	if text := strings.Join(args, " "); len(into) == 1 && len(args) > 1 && directive.RateHint(text) != "" {
		args = []string{text} // one value with spaces, such as "200 per minute"
	}
	if len(args) != len(into) {
		return d.Err("rate takes a number per second, or auto with a minimum and a maximum: rate 100, rate auto 50 400")
	}
	for i, text := range args {
		v, err := strconv.ParseFloat(text, 64)
		if err != nil || !(v > 0) {
			return d.Errf("rate %q: want a number over 0%s", text, directive.RateHint(text))
		}
		*into[i] = v
	}
	return nil
}

// drandRelays are the default relays of `beacon drand`: two run by drand, and an independent relay.
const drandRelays = "https://api.drand.sh https://api2.drand.sh https://drand.cloudflare.com"

// parseBeacon parses `beacon operator`, `beacon drand [<relay>...]` or `beacon entered <source name>`.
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
			return d.Errf("beacon entered %q: want the name of a source whose value an operator enters, not a URL", rest[0])
		}
		if err := draw.CheckSource(rest[0]); err != nil {
			return d.Errf("beacon entered: %v", err)
		}
		h.Beacon = rest[0]
	default:
		return d.Err(`beacon takes operator, or drand with optional relay URLs, or entered with the source's name ` +
			`in quotes: beacon entered "lotto of 2026-12-01"`)
	}
	return nil
}

// parseSlowShare parses the argument of `slow_share 5%` and reports whether it is valid.
func (h *Handler) parseSlowShare(text string) bool {
	v, err := strconv.ParseFloat(strings.TrimSuffix(text, "%"), 64)
	h.SlowShare = v / 100
	return err == nil && v > 0 && v <= 50
}

// parseStay parses the argument of `stay 1h` or `stay never` and reports whether it is valid.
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
	return atLine(d, checkCookieDomain(h.CookieDomain))
}

// parseBypass parses `bypass <matchers>`, which may repeat.
func (h *Handler) parseBypass(d *caddyfile.Dispenser) error {
	return h.parseMatcherSets(d, "bypass", "use `mode passthrough` to admit every visitor", &h.Bypass)
}

// parseQueue parses `queue always|when_full`.
func (h *Handler) parseQueue(d *caddyfile.Dispenser) error {
	args := d.RemainingArgs()
	if len(args) != 1 || args[0] != queueAlways && args[0] != queueWhenFull {
		return d.Errf("queue %q: want `queue when_full` or `queue always`", args)
	}
	h.Queue = args[0]
	return nil
}

// parseRenew parses `renew manual` or `renew auto [<matchers>]`.
func (h *Handler) parseRenew(d *caddyfile.Dispenser) error {
	const want = "want `renew auto`, `renew auto <matcher>` or `renew manual`"
	if !d.NextArg() {
		return d.Err("renew: " + want)
	}
	switch mode, more := d.Val(), d.CountRemainingArgs() > 0 || opensBlock(d); {
	case mode == "auto" && more:
		h.RenewAuto = true
		err := h.parseMatcherSets(d, "renew auto", "without a matcher every request renews; `pass` sets the time",
			&h.Activity)
		return cmp.Or(err, rejectQuery(d, "renew auto", h.Activity))
	case mode == "auto":
		h.RenewAuto = true
	case mode != "manual" || more:
		return d.Errf("renew %q: %s", mode, want)
	}
	return nil
}

// parseRelease parses `release <matchers>`, which may repeat.
func (h *Handler) parseRelease(d *caddyfile.Dispenser) error {
	err := h.parseMatcherSets(d, "release",
		"a method goes into a block, with `method POST` and `path /order` on lines of "+
			"their own; a page needs only its path, such as `release /thank-you`", &h.Release)
	return cmp.Or(err, rejectQuery(d, "release", h.Release))
}

// parseAbout parses `about <name> { venue, starts, ends, zone, image }`.
func (h *Handler) parseAbout(d *caddyfile.Dispenser) error {
	a := new(About)
	if !d.Args(&a.Name) || d.CountRemainingArgs() > 0 {
		return d.Err(`about takes the event's name, in quotes: about "Northern Lights"`)
	}
	if err := directive.Block(d, "about", map[string]directive.Reader{
		"venue": directive.Text(&a.Venue), "starts": directive.Moment(&a.Starts), "ends": directive.Moment(&a.Ends),
		"zone": directive.Text(&a.Zone),
		"image": directive.Parsed(imageForm, func(text string) bool {
			a.Image = text
			return isImageURL(text)
		}),
	}); err != nil {
		return err
	}
	h.About = a
	_, err := a.event()
	return atLine(d, err)
}

// parseAccounts parses:
//
//	accounts <path|placeholder> {
//		required
//		since    <claim> <date>
//		sign_in  <path>
//		issuer   <text>
//		audience <text>
//	}
func (h *Handler) parseAccounts(d *caddyfile.Dispenser) error {
	a := accounts{}
	if err := directive.Text(&a.Keys)(d); err != nil {
		return err
	}
	if err := directive.Block(d, "accounts", map[string]directive.Reader{
		"required": directive.Flag(&a.Required), "sign_in": directive.Text(&a.SignIn),
		"issuer": directive.Text(&a.Issuer), "audience": directive.Text(&a.Audience),
		"since": func(d *caddyfile.Dispenser) error {
			if !d.AllArgs(&a.Since.Claim, &a.Since.Before) {
				return d.Err("since takes the name of a claim and a date: since created_at 2026-11-01")
			}
			return nil
		},
	}); err != nil {
		return err
	}
	if err := a.check(); err != nil {
		return d.Errf("accounts: %v", err)
	}
	h.Accounts = &a.Accounts
	return nil
}

// parseCaptcha parses `proof <siteverify URL> <site key> <secret>`.
func (h *Handler) parseCaptcha(d *caddyfile.Dispenser) error {
	h.Proof = new(Captcha)
	if !d.AllArgs(&h.Proof.URL, &h.Proof.SiteKey, &h.Proof.Secret) {
		return d.Err("proof takes the provider's siteverify address, the site key, and the secret: " +
			"proof https://challenges.cloudflare.com/turnstile/v0/siteverify 0x4AAA… {file./etc/caddy/captcha.secret}")
	}
	return nil
}

// parseOrigins parses `origins <origin...>`.
func (h *Handler) parseOrigins(d *caddyfile.Dispenser) (err error) {
	h.Origins, err = cors.ParseOrigins(d)
	return err
}

// parseFilter parses `filter on|shadow|off`.
func (h *Handler) parseFilter(d *caddyfile.Dispenser) error {
	if err := directive.Text(&h.Filter)(d); err != nil {
		return err
	}
	return atLine(d, h.checkFilter())
}

// parsePlaces parses:
//
//	places <free> [<ceiling>] {
//		private
//		work <attempts>
//	}
func (h *Handler) parsePlaces(d *caddyfile.Dispenser) error {
	args := d.RemainingArgs()
	if len(args) == 0 || len(args) > 2 {
		return d.Err("places takes the number of free places per network and an optional ceiling: places 32 1000")
	}
	free, err := strconv.Atoi(args[0])
	if h.Places.Free = &free; err != nil || free < 0 {
		return d.Errf("places %q: want the number of free places per network and hour%s", args[0],
			directive.NumberHint(args[0]))
	}
	if len(args) == 2 {
		if h.Places.Ceiling, err = strconv.Atoi(args[1]); err != nil || h.Places.Ceiling <= free {
			return d.Errf("places %s %q: want a ceiling over the free places%s", args[0], args[1],
				directive.NumberHint(args[1]))
		}
	}
	if err := directive.Block(d, "places", map[string]directive.Reader{"private": directive.Flag(&h.Places.Private),
		"work": directive.Number(&h.Places.Work, strconv.Atoi)}); err != nil {
		return err
	}
	return atLine(d, h.checkFilter())
}

// parseTrust parses `trust <matchers>`, which may repeat.
func (h *Handler) parseTrust(d *caddyfile.Dispenser) error {
	return h.parseMatcherSets(d, "trust", "use `filter off` to trust every visitor", &h.Trust)
}

// parseSuspect parses `suspect <name> <matchers>`, which may repeat.
func (h *Handler) parseSuspect(d *caddyfile.Dispenser) error {
	if !d.NextArg() || !roomName.MatchString(d.Val()) {
		return d.Err("suspect takes a name for the rule, of a-z, 0-9 and -, and matchers: suspect hosting @hosting")
	}
	rule := Suspicion{Name: d.Val()}
	for _, other := range h.Suspect {
		if other.Name == rule.Name {
			return d.Errf("suspect %s is specified twice: give each rule a unique name", rule.Name)
		}
	}
	if err := h.parseMatcherSets(d, "suspect "+rule.Name,
		"use `places 0` to challenge every visitor", &rule.Match); err != nil {
		return err
	}
	h.Suspect = append(h.Suspect, rule)
	return atLine(d, h.checkFilter())
}
