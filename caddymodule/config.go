package caddymodule

import (
	"net/http"
	"time"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp"
	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"ticketrush/caddymodule/internal/captcha"
	"ticketrush/caddymodule/line"
	"ticketrush/caddymodule/page"
)

// Handler puts a waiting room in front of the handlers after it. Visitors with a living pass go through; protected
// navigations get the waiting-room page (202), API clients a problem document (429), other methods without a pass 403.
// OPTIONS and requests that are not protected go through. The room's own endpoints are under `/.wr/v1/{room}/`: the
// handler has to stand where these come.
type Handler struct {
	// Room names the room: 1 to 32 of a-z, 0-9 and "-". Sites that name the same room share its line.
	Room string `json:"room"`
	// Match are sets of request matchers, of which one has to match, or no pass is needed. Default: every request.
	Match caddyhttp.RawMatcherSets `json:"match,omitempty" caddy:"namespace=http.matchers"`
	// Protect lists the paths that need a pass, matched as by Caddy's path matcher (`/buy/*` does not match `/buy`).
	// Beside Match both have to match. Default: every path.
	Protect caddyhttp.MatchPath `json:"protect,omitempty"`
	// Title is what people read on the page. Default: the room's name.
	Title string `json:"title,omitempty"`
	// About names the event on the page. Default: the event that stockd sells through this room, if any.
	About *About `json:"about,omitempty"`
	// Opens is when people are let in (RFC 3339); before it they are in the lobby. Default: at once.
	Opens *time.Time `json:"opens,omitempty"`
	// Lobby is how long before Opens the lobby opens; nobody can join before it does. Needs Opens. Default: from the
	// start.
	Lobby caddy.Duration `json:"lobby,omitempty"`
	// Beacon is the public source whose value is part of the lobby's draw: the URLs of relays of drand, such as
	// `https://api.drand.sh`, with a space between two, or the name of a source whose value ops enter by the admin API
	// once the list is sealed. Default: none; the draw rests on the room's secret, to which it commits before anybody
	// joins.
	Beacon string `json:"beacon,omitempty"`
	// Ends is when the sale is over (RFC 3339). Default: never by itself.
	Ends *time.Time `json:"ends,omitempty"`
	// Every repeats Opens, Lobby and Ends, which it needs: `24h`, `168h`. Each time is an edition of its own: places and
	// passes of the one before are void when its lobby opens. Default: once.
	Every caddy.Duration `json:"every,omitempty"`
	// Zone is the time zone (`Europe/Berlin`) whose clock shows the same at each repetition; Every is whole days then.
	// Default: Every is exact, and an hour off after the clocks have changed.
	Zone string `json:"zone,omitempty"`
	// Rate is how many people are let in per second. Set it to what the site can bear. Default: 50.
	Rate float64 `json:"rate,omitempty"`
	// RateMin and RateMax, when set, let the rate move between them: up while people wait, down while the site's
	// `Wr-Pressure` is 0.8 or more, or Latency is exceeded.
	RateMin float64 `json:"rate_min,omitempty"`
	RateMax float64 `json:"rate_max,omitempty"`
	// Latency is what 99 of 100 answers to admitted visitors should take at most, from the request to the answer's
	// headers, over the last 5 s. While they take longer the rate goes down. Needs RateMin and RateMax. Default: not
	// looked at.
	Latency caddy.Duration `json:"latency,omitempty"`
	// SlowShare of what is opened goes to the slow lane while somebody waits there, from 0 to 0.5. Default: 0.05.
	SlowShare float64 `json:"slow_share,omitempty"`
	// MaxActive is the most people inside at once. Default: 1000.
	MaxActive int `json:"max_active,omitempty"`
	// Pass is the life of a pass and of each renewal. Default: 10m.
	Pass caddy.Duration `json:"pass,omitempty"`
	// Stay bounds how long somebody may stay by renewing. While others wait for a slot it is how long a place may be
	// inside, over all its passes; then it goes to the end of the line. Default: 30m, or Pass where that is longer,
	// and only while others wait.
	Stay caddy.Duration `json:"stay,omitempty"`
	// StayNever lets turns last for ever.
	StayNever bool `json:"stay_never,omitempty"`
	// Grace is how long the slot of a pass that ended, or was left, stays taken: for requests that are still under way.
	// Default: 5s.
	Grace caddy.Duration `json:"grace,omitempty"`
	// Place is the life of a place in the line, when the room has no end. Time before Opens does not count.
	// Default: 24h.
	Place caddy.Duration `json:"place,omitempty"`
	// Status is what a queued navigation is answered with: 200, 202, 429 or 503. Default: 202.
	Status int `json:"status,omitempty"`
	// PageDir has files that replace those of the page: page.html, brand.css, logo.svg, locales. Default: the page as
	// shipped.
	PageDir string `json:"page_dir,omitempty"`
	// Event is the event whose remaining tickets the page shows, as `stock_counts` learns them. Default: none.
	Event string `json:"event,omitempty"`
	// Return is where a pass leads when the visitor came without a path in mind. Default: the first path of Protect, or of
	// Match.
	Return string `json:"return,omitempty"`
	// Mode says what happens to visitors whose turn it is not. `enforce`: they wait. `shadow`: nobody waits, but the room
	// decides, counts and logs as if, with places for navigations; it shows what a room would do. `passthrough`: nobody
	// waits, and the room decides nothing; its endpoints answer. Ops can let everybody through without a reload, by the
	// admin API. Default: `enforce`.
	Mode string `json:"mode,omitempty"`
	// Bypass are requests that never meet the room: sets of request matchers, of which one has to match. They get no pass,
	// so a site or an API that asks for one still does. Default: none.
	Bypass caddyhttp.RawMatcherSets `json:"bypass,omitempty" caddy:"namespace=http.matchers"`
	// Queue selects when a new visitor is queued. `always`: each one sees the waiting page, if only for a moment.
	// `when_full`: the first request reaches the site while no visitor waits, and rate and slots allow it. Default:
	// `always`.
	Queue string `json:"queue,omitempty"`
	// RenewAuto lets requests with a pass cookie renew the pass, so that Pass is an idle timeout. Default: only the
	// endpoint renew and `Wr-Command: extend` do.
	RenewAuto bool `json:"renew_auto,omitempty"`
	// Activity are the requests that renew a pass with RenewAuto: sets of request matchers, of which one has to match.
	// Default: all.
	Activity caddyhttp.RawMatcherSets `json:"activity,omitempty" caddy:"namespace=http.matchers"`
	// Release are the requests whose 2xx response ends a visit: sets of request matchers, of which one has to match.
	// Default: none.
	Release caddyhttp.RawMatcherSets `json:"release,omitempty" caddy:"namespace=http.matchers"`
	// CookieDomain makes places and passes those of a domain and all hosts below it, so that a sale may go over several:
	// cookies are named `__Secure-wr_…` with this Domain, instead of `__Host-wr_…`. Every host below can read and set
	// them, so all of them have to be trusted. Requests to other hosts are answered with 421. Default: the host alone.
	CookieDomain string `json:"cookie_domain,omitempty"`
	// Origins are other origins (`https://www.example.com`) whose scripts may call the room's endpoints and read its
	// rejections, with credentials (CORS). The site's own responses are not changed. Default: none.
	Origins []string `json:"origins,omitempty"`
	// Accounts gives each of the site's customers one place in the line. Default: no accounts.
	Accounts *Accounts `json:"accounts,omitempty"`
	// Proof is a provider of CAPTCHAs. The page loads its script when a visitor asks for it. Default: none.
	Proof *Captcha `json:"proof,omitempty"`

	// Filter makes visitors from crowded networks calculate or wait before their place counts: `on`. `shadow` demands
	// nothing, and counts whom it would have stopped; `off` counts places at their first request. Ops can change it live.
	// Default: `on`.
	Filter string `json:"filter,omitempty"`
	// Places says from when on a network is crowded.
	Places Places `json:"places,omitzero"`
	// Trust are visitors whose network has a hundred times the free places, such as a campus: sets of request matchers,
	// of which one has to match. Default: none.
	Trust caddyhttp.RawMatcherSets `json:"trust,omitempty" caddy:"namespace=http.matchers"`
	// Suspect are rules for visitors whose network's free places do not count. The site gets the rule's number, from 1 on,
	// as `X-Wr-Risk`. Default: none.
	Suspect []Suspicion `json:"suspect,omitempty"`

	resolveMatcher matcherResolver // matchers by name; nil outside of a Caddyfile's site
	match          caddyhttp.MatcherSets
	bypass         caddyhttp.MatcherSets
	trust          caddyhttp.MatcherSets
	base           string // "/.wr/v1/‹room›"
	names          cookieNames
	app            *App
	shared         *sharedRoom
	keeper         *line.Keeper
	page           *page.Page
	log            *zap.Logger
	crossOrigin    *http.CrossOriginProtection

	activity, release caddyhttp.MatcherSets

	captcha *captcha.Verifier // nil: none
	about   *page.Event       // nil without About

	// Made once, for what each request of somebody inside costs.
	admitted    prometheus.Counter
	roomName    any    // Room
	admittedVar string // admittedVar(Room)
}

// About describes the event that people wait for.
type About struct {
	// Name is required.
	Name  string `json:"name"`
	Venue string `json:"venue,omitempty"`
	// Starts is when the event begins (RFC 3339). The page shows Ends for events of more than a day.
	Starts *time.Time `json:"starts,omitempty"`
	Ends   *time.Time `json:"ends,omitempty"`
	// Zone is the venue's time zone (`Europe/Berlin`). Default: the offset of Starts.
	Zone string `json:"zone,omitempty"`
	// Image is shown in link previews: an http or https URL, or a path of this site that needs no pass.
	Image string `json:"image,omitempty"`
}

// Accounts configures how the site vouches for its customers. It signs a JWT for whoever is logged in, and sets it as
// the cookie `wr_account`; an app sends it as `X-Account-Token`. An account has one place in the line, on all its
// devices.
type Accounts struct {
	// Keys is the path of the site's public keys, a JWK set, or a placeholder for its text.
	Keys string `json:"keys"`
	// Required lets nobody into the line without an account. Default: accounts are optional, and replace other proofs.
	Required bool `json:"required,omitempty"`
	// Since takes only accounts that existed before a date. Default: all.
	Since AccountsSince `json:"since,omitzero"`
	// SignIn is the path where people sign in, without a pass. The page adds the parameter `return`, the path to lead
	// them back to. Required needs it.
	SignIn string `json:"sign_in,omitempty"`
	// Issuer is what the `iss` of a token has to be. Default: anything.
	Issuer string `json:"issuer,omitempty"`
	// Audience is what the `aud` of a token has to name. Default: `ticketrush`.
	Audience string `json:"audience,omitempty"`
}

// AccountsSince is a claim of the site's tokens that is a date, and the date before which it has to lie.
type AccountsSince struct {
	Claim  string `json:"claim"`
	Before string `json:"before"` // 2026-11-01, which begins at 00:00 UTC, or 2026-11-01T10:00:00+01:00
}

// Captcha is a provider of CAPTCHAs: Turnstile, hCaptcha or reCAPTCHA (v2). Solving one is a way to skip the wait of a
// place that does not count yet. Waiting always works as well, also while the provider is down.
type Captcha struct {
	// URL is the provider's siteverify address, such as `https://challenges.cloudflare.com/turnstile/v0/siteverify`.
	URL string `json:"url"`
	// SiteKey is the public key of the site at the provider.
	SiteKey string `json:"site_key"`
	// Secret is the secret key: the path of a file, or a placeholder for its text such as `{file./etc/caddy/captcha}`.
	Secret string `json:"secret"`
}

// Places says what places in the line cost the network that they come from.
type Places struct {
	// Free is how many places a network (IPv4 /24, IPv6 /48) gets in an hour for nothing. Each further one costs a
	// calculation by the browser, or 45 seconds. One address (IPv6: /64) gets as many, and at least 32, before its
	// further places are delayed. Default: 32.
	Free *int `json:"free,omitempty"`
	// Ceiling is how many places a network gets in an hour before further ones are in the slow lane. Default: 0, none.
	Ceiling int `json:"ceiling,omitempty"`
	// Private counts loopback and private addresses, too: for a load test, or a sale within a company's network.
	Private bool `json:"private,omitempty"`
	// Work is how many attempts the calculation takes at most. Default: 10000, about a second of a laptop.
	Work int `json:"work,omitempty"`
}

// Suspicion is a rule for visitors whose network's free places do not count for them.
type Suspicion struct {
	// Name is what logs and metrics call the rule.
	Name string `json:"name"`
	// Match are sets of request matchers, of which one has to match.
	Match caddyhttp.RawMatcherSets `json:"match" caddy:"namespace=http.matchers"`

	match caddyhttp.MatcherSets
}
