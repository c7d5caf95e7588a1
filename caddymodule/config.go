package caddymodule

import (
	"net/http"
	"time"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp"
	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"ticketrush/caddymodule/internal/captcha"
	"ticketrush/caddymodule/internal/roomevents"
	"ticketrush/caddymodule/line"
	"ticketrush/caddymodule/page"
)

// Handler puts a waiting room in front of the handlers that follow it. Requests with a valid pass, OPTIONS requests and
// unprotected requests proceed. Of the rest, navigations get the waiting page (202), other GET and HEAD requests get a
// problem document (429), and other methods get 403. The handler also serves the room's endpoints, so its route must
// match `/.wr/v1/{room}/`.
type Handler struct {
	// Room is the room's name: 1 to 32 characters of a-z, 0-9 and "-". Sites with the same room share its queue.
	Room string `json:"room"`
	// Match selects the requests that need a pass. At least one of the matcher sets must match. Default: all requests.
	Match caddyhttp.RawMatcherSets `json:"match,omitempty" caddy:"namespace=http.matchers"`
	// Protect lists the paths that need a pass, in the syntax of Caddy's path matcher (`/buy/*` does not match `/buy`). If
	// Match is also set, both must match. Default: all paths.
	Protect caddyhttp.MatchPath `json:"protect,omitempty"`
	// Title is the title of the waiting page. Default: the room's name.
	Title string `json:"title,omitempty"`
	// About describes the event on the page. Default: the event that stockd sells through this room, if any.
	About *About `json:"about,omitempty"`
	// Opens is the time at which admission starts (RFC 3339). Earlier visitors wait in the lobby. Default: immediately.
	Opens *time.Time `json:"opens,omitempty"`
	// Lobby is how long before Opens visitors can start to join. Requires Opens. Default: no limit.
	Lobby caddy.Duration `json:"lobby,omitempty"`
	// Beacon is the source of public randomness for the lobby's draw. It is either a space-separated list of drand relay
	// URLs, such as `https://api.drand.sh`, or the name of a source whose value an operator enters through the admin API
	// once the lobby is sealed. Default: none; the draw uses a secret that the room commits to before the first join.
	Beacon string `json:"beacon,omitempty"`
	// Ends is the time at which the sale ends (RFC 3339). Default: never.
	Ends *time.Time `json:"ends,omitempty"`
	// Every repeats the sale at an interval such as `24h` or `168h`. Each repetition is a new edition, which invalidates
	// earlier places and passes when its lobby opens. Requires Opens, Lobby and Ends. Default: no repetition.
	Every caddy.Duration `json:"every,omitempty"`
	// Zone is a time zone (`Europe/Berlin`) in which repetitions keep the same local time. Every must then be whole days.
	// Default: Every is an exact duration, so the local time shifts with daylight saving time.
	Zone string `json:"zone,omitempty"`
	// Rate is the number of visitors admitted per second. Set it to what the site can handle. Default: 50.
	Rate float64 `json:"rate,omitempty"`
	// RateMin and RateMax, if set, bound an adaptive rate. It rises while visitors wait, and falls while the site reports
	// a `Wr-Pressure` of 0.8 or more, or exceeds Latency.
	RateMin float64 `json:"rate_min,omitempty"`
	RateMax float64 `json:"rate_max,omitempty"`
	// Latency is the target for the site's 99th-percentile time to response headers, measured over the last 5 s of
	// admitted requests. The rate falls while it is exceeded. Requires RateMin and RateMax. Default: not measured.
	Latency caddy.Duration `json:"latency,omitempty"`
	// SlowShare is the fraction of admissions, up to 0.5, that goes to the slow lane while it is not empty. Default: 0.05.
	SlowShare float64 `json:"slow_share,omitempty"`
	// MaxActive is the maximum number of visitors admitted at the same time. Default: 1000.
	MaxActive int `json:"max_active,omitempty"`
	// Pass is the TTL of a pass and of each renewal. Default: 10m.
	Pass caddy.Duration `json:"pass,omitempty"`
	// Stay limits how long a visitor can stay admitted by renewing. While others wait for a slot, the limit applies to the
	// total time of all passes issued for a place, and the place moves to the end of the queue when it is reached.
	// Default: 30m, or Pass if that is longer, and enforced only while others wait.
	Stay caddy.Duration `json:"stay,omitempty"`
	// StayNever removes the limit on how long a visitor can stay admitted.
	StayNever bool `json:"stay_never,omitempty"`
	// Grace is how long a slot stays taken after its pass has ended, so that requests in flight can finish. Default: 5s.
	Grace caddy.Duration `json:"grace,omitempty"`
	// Place is the TTL of a place in the queue. Time before the sale opens does not count, and the TTL is extended to last
	// until the sale ends. Default: 24h.
	Place caddy.Duration `json:"place,omitempty"`
	// Status is the HTTP status of the waiting page: 200, 202, 429 or 503. Default: 202.
	Status int `json:"status,omitempty"`
	// PageDir is a directory whose files override those of the waiting page: page.html, brand.css, logo.svg and locales.
	// Default: the built-in page.
	PageDir string `json:"page_dir,omitempty"`
	// Event is the event whose remaining tickets the page shows, using the data of `stock_counts`. Default: none.
	Event string `json:"event,omitempty"`
	// EventPath is a path whose `*` segment is the slug of the visitor's event, such as `/buy/demo/*`. The page then names
	// and counts only that event. Other paths belong to Event. Requires stockd. Default: all visitors see the same page.
	EventPath string `json:"event_path,omitempty"`
	// Return is the path to which an admitted visitor is sent if the original path is unknown. Default: the first path of
	// Protect or Match.
	Return string `json:"return,omitempty"`
	// Mode selects how visitors without a pass are treated. `enforce` queues them. `shadow` lets them through, but issues
	// places and records what the room would have decided. `passthrough` lets them through without any decision; the
	// endpoints still work. The admin API can switch to passthrough without a reload. Default: `enforce`.
	Mode string `json:"mode,omitempty"`
	// Bypass selects requests that skip the room. At least one of the matcher sets must match. They get no pass, so a site
	// or API that requires one still rejects them. Default: none.
	Bypass caddyhttp.RawMatcherSets `json:"bypass,omitempty" caddy:"namespace=http.matchers"`
	// Queue selects when new visitors are queued. With `always`, every visitor sees the waiting page, if only briefly.
	// With `when_full`, the first request reaches the site if no visitor is waiting and the rate and slots allow it.
	// Default: `always`.
	Queue string `json:"queue,omitempty"`
	// RenewAuto renews a pass on requests that carry its cookie, so that the pass's TTL acts as an idle timeout. Default:
	// only the renew endpoint and `Wr-Command: extend` renew a pass.
	RenewAuto bool `json:"renew_auto,omitempty"`
	// Activity selects the requests that renew a pass with RenewAuto. At least one of the matcher sets must match.
	// Default: all requests.
	Activity caddyhttp.RawMatcherSets `json:"activity,omitempty" caddy:"namespace=http.matchers"`
	// Release selects the requests whose 2xx response ends the visit and frees its slot. At least one of the matcher sets
	// must match. Default: none.
	Release caddyhttp.RawMatcherSets `json:"release,omitempty" caddy:"namespace=http.matchers"`
	// CookieDomain shares places and passes among a domain and its subdomains, so that a sale can span several hosts. The
	// cookies are then named `__Secure-wr_…` instead of `__Host-wr_…`. Every subdomain can read and set them, so all must
	// be trusted. Other hosts get status 421. Default: cookies apply to a single host.
	CookieDomain string `json:"cookie_domain,omitempty"`
	// Origins lists other origins (`https://www.example.com`) whose scripts may call the room's endpoints and read its
	// rejections, with credentials (CORS). The site's own responses are not changed. Default: none.
	Origins []string `json:"origins,omitempty"`
	// Accounts gives each customer account of the site a single place in the queue. Default: accounts are not used.
	Accounts *Accounts `json:"accounts,omitempty"`
	// Proof configures a CAPTCHA provider. The page loads its script only when a visitor requests it. Default: none.
	Proof *Captcha `json:"proof,omitempty"`

	// Filter is the mode of the bot filter. `on` requires a proof of work or a wait from visitors whose network has used
	// up its free places. `shadow` requires nothing, and counts the visitors that it would have challenged. `off` accepts
	// every place at its first request. The admin API can change the mode without a reload. Default: `on`.
	Filter string `json:"filter,omitempty"`
	// Places sets the bot filter's limits per network.
	Places Places `json:"places,omitzero"`
	// Trust selects visitors whose network, such as a campus, gets 100 times the free places. At least one of the matcher
	// sets must match. Default: none.
	Trust caddyhttp.RawMatcherSets `json:"trust,omitempty" caddy:"namespace=http.matchers"`
	// Suspect lists rules for visitors who get no free places. The site receives the 1-based index of the matching rule in
	// `X-Wr-Risk`. Default: none.
	Suspect []Suspicion `json:"suspect,omitempty"`

	resolveMatcher matcherResolver // nil outside a Caddyfile site block
	match          caddyhttp.MatcherSets
	bypass         caddyhttp.MatcherSets
	trust          caddyhttp.MatcherSets
	base           string // "/.wr/v1/‹room›"
	names          cookieNames
	app            *App
	shared         *sharedRoom
	keeper         *line.Room
	page           *page.Page
	log            *zap.Logger
	crossOrigin    *http.CrossOriginProtection

	activity, release caddyhttp.MatcherSets

	captcha *captcha.Verifier // nil without Proof
	about   *page.Event       // nil without About
	events  roomevents.Selector

	// Precomputed to keep admitted requests cheap.
	admitted    prometheus.Counter
	roomName    any    // Room, boxed once
	admittedVar string // admittedVar(Room)
}

// About describes the event on the waiting page and in link previews.
type About struct {
	// Name is the event's name. It is required.
	Name  string `json:"name"`
	Venue string `json:"venue,omitempty"`
	// Starts and Ends are the event's times (RFC 3339). The page shows Ends only if the event lasts more than a day.
	Starts *time.Time `json:"starts,omitempty"`
	Ends   *time.Time `json:"ends,omitempty"`
	// Zone is the venue's time zone (`Europe/Berlin`). Default: the offset of Starts.
	Zone string `json:"zone,omitempty"`
	// Image is shown in link previews. It is an http or https URL, or an unprotected path of this site.
	Image string `json:"image,omitempty"`
}

// Accounts configures authentication with the site's customer accounts. The site signs a JWT for each signed-in
// customer and sets it as the cookie `wr_account`; apps send it in `X-Account-Token`. An account has a single place in
// the queue across all its devices.
type Accounts struct {
	// Keys is the path of a JWK set with the site's public keys, or a placeholder that expands to the set.
	Keys string `json:"keys"`
	// Required makes an account necessary to join. Default: accounts are optional, and exempt visitors from the bot
	// filter.
	Required bool `json:"required,omitempty"`
	// Since accepts only accounts created before a date. Default: accounts of any age.
	Since AccountsSince `json:"since,omitzero"`
	// SignIn is the path of the site's sign-in page, which needs no pass. The waiting page adds the query parameter
	// `return` with the path to redirect to afterwards. SignIn must be set if Required is true.
	SignIn string `json:"sign_in,omitempty"`
	// Issuer is the required `iss` claim. Default: any issuer.
	Issuer string `json:"issuer,omitempty"`
	// Audience must be listed in the `aud` claim. Default: `ticketrush`.
	Audience string `json:"audience,omitempty"`
}

// AccountsSince sets a minimum account age. The Claim field names a token claim, whose date must be earlier than the
// date in the Before field.
type AccountsSince struct {
	Claim  string `json:"claim"`
	Before string `json:"before"` // 2026-11-01 (midnight UTC) or 2026-11-01T10:00:00+01:00
}

// Captcha configures a CAPTCHA provider: Turnstile, hCaptcha or reCAPTCHA v2. Solving a CAPTCHA skips the bot filter's
// wait. Visitors can always wait instead, so an outage of the provider does not lock them out.
type Captcha struct {
	// URL is the provider's siteverify address, such as `https://challenges.cloudflare.com/turnstile/v0/siteverify`.
	URL string `json:"url"`
	// SiteKey is the site's public key, issued by the provider.
	SiteKey string `json:"site_key"`
	// Secret is the secret key: the path of a file, or a placeholder such as `{file./etc/caddy/captcha}`.
	Secret string `json:"secret"`
}

// Places configures the bot filter's hourly limits on places per network.
type Places struct {
	// Free is the number of places per hour that a network (IPv4 /24, IPv6 /48) gets without a challenge. Each further
	// place requires a proof of work or a wait of 45 seconds. A single address (IPv6: /64) gets the same number, but at
	// least 32, before its places are delayed. Default: 32.
	Free *int `json:"free,omitempty"`
	// Ceiling is the number of places per network and hour above which places go to the slow lane. Default: 0, no limit.
	Ceiling int `json:"ceiling,omitempty"`
	// Private applies the limits to loopback and private addresses too, as for a load test or an intranet sale.
	Private bool `json:"private,omitempty"`
	// Work is the maximum number of attempts in a proof of work. Default: 10000, about a second on a laptop.
	Work int `json:"work,omitempty"`
}

// Suspicion is a bot filter rule that marks matching visitors as suspected bots. They must pass a challenge, such as a
// proof of work or a wait, even if their network has not used up its quota of unchallenged places.
type Suspicion struct {
	// Name identifies the rule in logs and metrics.
	Name string `json:"name"`
	// Match selects the requests. At least one of the matcher sets must match.
	Match caddyhttp.RawMatcherSets `json:"match" caddy:"namespace=http.matchers"`

	match caddyhttp.MatcherSets
}
