package caddymodule

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/caddyconfig/caddyfile"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp"
	"go.uber.org/zap"

	"ticketrush/caddymodule/internal/captcha"
	"ticketrush/caddymodule/internal/cors"
	"ticketrush/caddymodule/internal/request"
	"ticketrush/caddymodule/internal/roomevents"
	"ticketrush/caddymodule/page"
	"ticketrush/room"
	"ticketrush/room/draw"
)

func init() {
	caddy.RegisterModule(new(Handler))
}

// CaddyModule returns the Caddy module information.
func (*Handler) CaddyModule() caddy.ModuleInfo {
	return caddy.ModuleInfo{ID: "http.handlers.waiting_room", New: func() caddy.Module { return new(Handler) }}
}

var roomName = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,31}$`)

// Provision applies the defaults, loads the page and the matchers, and registers the room with the App.
func (h *Handler) Provision(ctx caddy.Context) error {
	if !roomName.MatchString(h.Room) {
		return fmt.Errorf("waiting_room %q: a name has 1 to 32 characters of a-z, 0-9 and -", h.Room)
	}
	h.admitted, h.roomName, h.admittedVar = metrics.requests.WithLabelValues(h.Room, "admitted"),
		h.Room, admittedVar(h.Room)
	metrics.joins.WithLabelValues(h.Room) // starts at 0, so that the first burst is an increase
	h.log, h.base, h.names = ctx.Logger(), "/.wr/v1/"+h.Room, newCookieNames(h.Room, h.CookieDomain)
	h.Return = cmp.Or(h.Return, h.firstProtectedPath())
	if len(h.Protect) == 0 {
		h.Protect = caddyhttp.MatchPath{"/*"}
	}
	if err := h.Protect.Provision(ctx); err != nil {
		return err
	}
	h.Status = cmp.Or(h.Status, http.StatusAccepted)
	h.Place = cmp.Or(h.Place, caddy.Duration(24*time.Hour))
	h.Mode = cmp.Or(h.Mode, modeEnforce)
	if err := errors.Join(h.provisionMatchers(ctx), h.provisionOrigins()); err != nil {
		return fmt.Errorf("waiting_room %s: %w", h.Room, err)
	}
	var err error
	if h.page, err = page.NewBundled(h.PageDir, draw.VerifyScript); err != nil {
		return fmt.Errorf("waiting_room %s: the page: %w", h.Room, err)
	}
	if h.About != nil {
		if h.about, err = h.About.event(); err != nil {
			return fmt.Errorf("waiting_room %s: %w", h.Room, err)
		}
	}
	if h.PageDir != "" {
		if reason := page.Unused(h.PageDir); reason != "" {
			h.log.Warn("the page directory is not used; serving the default page",
				zap.String("room", h.Room), zap.String("page", h.PageDir), zap.String("why", reason))
		}
	}
	set, given := h.settings()
	if err := set.Validate(); err != nil {
		return fmt.Errorf("waiting_room %s: %w", h.Room, err)
	}
	app, err := ctx.App("waiting_room")
	if err != nil {
		return err
	}
	h.app = app.(*App)
	h.app.pages.Store(h.page.Version(), h.page)
	if h.shared, err = h.app.acquireRoom(h.Room, set, h.Event, given); err != nil {
		return err
	}
	h.keeper = h.shared.keeper
	if h.shared.site == nil || given {
		h.shared.site = h
	}
	if h.CookieDomain != "" {
		h.shared.names = h.names
	}
	if err := errors.Join(h.provisionVerifiers(ctx), h.provisionFilter(ctx), h.provisionEvents()); err != nil {
		return fmt.Errorf("waiting_room %s: %w", h.Room, err)
	}
	return nil
}

// provisionVerifiers sets up the verification of accounts and CAPTCHAs. All sites of a room share the accounts.
func (h *Handler) provisionVerifiers(ctx caddy.Context) (err error) {
	if h.Accounts != nil {
		if err := h.provisionAccounts(ctx); err != nil {
			return err
		}
	}
	if h.Proof != nil {
		if h.captcha, err = captcha.New(h.Proof.URL, h.Proof.SiteKey, h.Proof.Secret, h.log); err != nil {
			return fmt.Errorf("proof: %w", err)
		}
		h.shared.captchas = append(h.shared.captchas, h.captcha)
	}
	return nil
}

// settings returns the room-wide settings with defaults applied, and whether this site sets any of them.
func (h *Handler) settings() (set room.Settings, given bool) {
	set = room.Settings{
		Rate: h.Rate, RateMin: h.RateMin, RateMax: h.RateMax, Auto: h.RateMin != 0 || h.RateMax != 0, MaxActive: h.MaxActive,
		PassLife: time.Duration(h.Pass), Grace: time.Duration(h.Grace),
		StayMax: time.Duration(h.Stay), StayNever: h.StayNever,
		Lobby: time.Duration(h.Lobby), Beacon: h.Beacon, Every: time.Duration(h.Every), Zone: h.Zone,
		Latency: time.Duration(h.Latency), SlowShare: h.SlowShare,
	}
	if h.Opens != nil {
		set.OpensAt = h.Opens.UTC()
	}
	if h.Ends != nil {
		set.EndsAt = h.Ends.UTC()
	}
	given = set != room.Settings{} || h.Event != ""
	return set.WithDefaults(), given
}

// Validate checks the options that are specific to this site. Provision checks the room-wide settings.
func (h *Handler) Validate() error {
	switch h.Status {
	case 200, 202, 429, 503:
	default:
		return fmt.Errorf("waiting_room %s: status %d: want 200, 202, 429 or 503", h.Room, h.Status)
	}
	if !isMode(h.Mode) {
		return fmt.Errorf("waiting_room %s: mode %q: want enforce, shadow or passthrough", h.Room, h.Mode)
	}
	if h.Queue != "" && h.Queue != queueAlways && h.Queue != queueWhenFull {
		return fmt.Errorf("waiting_room %s: queue %q: want always or when_full", h.Room, h.Queue)
	}
	if len(h.activity) > 0 && !h.RenewAuto {
		return fmt.Errorf("waiting_room %s: activity needs renew_auto", h.Room)
	}
	if h.CookieDomain != "" {
		if err := checkCookieDomain(h.CookieDomain); err != nil {
			return fmt.Errorf("waiting_room %s: %w", h.Room, err)
		}
	}
	if time.Duration(h.Place) < time.Minute || time.Duration(h.Place) > 30*24*time.Hour {
		return fmt.Errorf("waiting_room %s: place %v: want 1m to 720h", h.Room, time.Duration(h.Place))
	}
	if h.Return != request.LocalPath(h.Return) {
		return fmt.Errorf("waiting_room %s: return %q: want a path of this site", h.Room, h.Return)
	}
	return nil
}

var (
	_ caddy.Provisioner           = (*Handler)(nil)
	_ caddyfile.Unmarshaler       = (*Handler)(nil)
	_ caddy.Validator             = (*Handler)(nil)
	_ caddyhttp.MiddlewareHandler = (*Handler)(nil)
)

// provisionMatchers loads the matchers of Match, Bypass, Activity and Release.
func (h *Handler) provisionMatchers(ctx caddy.Context) error {
	return errors.Join(
		loadMatchers(ctx, h, "Match", h.Match, &h.match),
		loadMatchers(ctx, h, "Bypass", h.Bypass, &h.bypass),
		loadMatchers(ctx, h, "Activity", h.Activity, &h.activity),
		loadMatchers(ctx, h, "Release", h.Release, &h.release),
	)
}

// loadMatchers loads the matcher modules in the named field of the owner struct, and stores them in *into.
func loadMatchers(ctx caddy.Context, owner any, field string, raw caddyhttp.RawMatcherSets,
	into *caddyhttp.MatcherSets) error {
	if len(raw) == 0 {
		return nil
	}
	loaded, err := ctx.LoadModule(owner, field)
	if err == nil {
		err = into.FromInterface(loaded)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", strings.ToLower(field), err)
	}
	return nil
}

// protects reports whether a request needs a pass.
func (h *Handler) protects(r *http.Request) (bool, error) {
	if protected, err := h.Protect.MatchWithError(r); err != nil || !protected {
		return false, err
	}
	if len(h.match) > 0 {
		if protected, err := h.match.AnyMatchWithError(r); err != nil || !protected {
			return false, err
		}
	}
	signsIn, err := h.shared.accounts.isSignInRequest(r)
	return !signsIn, err
}

// bypasses reports whether r matches Bypass.
func (h *Handler) bypasses(r *http.Request) (bool, error) {
	if len(h.bypass) == 0 {
		return false, nil
	}
	return h.bypass.AnyMatchWithError(r)
}

// firstProtectedPath returns the literal prefix of the first protected path, or "/". It must run before the matchers
// are provisioned, because provisioning converts their paths to lower case.
func (h *Handler) firstProtectedPath() string {
	paths := []string(h.Protect)
	for _, set := range h.Match {
		var more []string
		if json.Unmarshal(set["path"], &more) == nil {
			paths = append(paths, more...)
		}
	}
	for _, path := range paths {
		if path, _, _ = strings.Cut(path, "*"); strings.HasPrefix(path, "/") && !strings.Contains(path, "{") {
			return path
		}
	}
	return "/"
}

func (h *Handler) provisionOrigins() (err error) {
	h.crossOrigin, err = cors.NewProtection(h.Origins)
	return err
}

func (h *Handler) provisionEvents() (err error) {
	h.events, err = roomevents.NewSelector(h.EventPath, h.Event)
	if err == nil && h.EventPath != "" && h.app.cluster == nil {
		return errors.New("event_path requires stockd in the global waiting_room option, because stockd lists the events")
	}
	return err
}
