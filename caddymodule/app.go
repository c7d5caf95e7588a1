package caddymodule

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"unicode"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/caddyconfig/caddyfile"
	"github.com/caddyserver/caddy/v2/modules/caddyevents"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp"
	"github.com/caddyserver/certmagic"
	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"ticketrush/caddymodule/internal/captcha"
	"ticketrush/caddymodule/internal/request"
	"ticketrush/caddymodule/internal/routecheck"
	"ticketrush/caddymodule/line"
	"ticketrush/caddymodule/upstream"
	"ticketrush/pass"
	"ticketrush/room"
)

func init() {
	caddy.RegisterModule(new(App))
}

// App holds the configuration shared by all waiting rooms: the keys that sign places and passes, and the addresses of
// stockd. All of it is optional.
type App struct {
	// Keys is the keyring that signs places and passes: the path of a keys file, or a placeholder that expands to its
	// contents, such as `{file./etc/ticketrush/room.keys}`. The file has a line `current <id> <base64 of 32 bytes>`;
	// `stockd keys new` creates it. stockd verifies passes with the same file. Default: a key is generated at the first
	// start and saved in Caddy's storage. stockd cannot verify its passes.
	Keys string `json:"keys,omitempty"`

	// Stockd lists the stockd nodes that own the rooms, so that several edges can share a queue. They are also the default
	// nodes of the `stockd` directive. Requires Keys. Default: none; this edge owns its rooms.
	Stockd *StockdNodes `json:"stockd,omitempty"`

	// Edge is a name of at most 64 bytes that is unique among the edges of a room. Set it if neither the hostname nor
	// Caddy's data directory survives a restart: a room has at most 255 edges, and forgets an edge only after an hour
	// without contact. Default: the hostname and eight digits of Caddy's instance ID from the data directory.
	Edge string `json:"edge,omitempty"`

	ctx      caddy.Context
	log      *zap.Logger
	keys     *pass.Keyring // nil until Start if the key is generated
	rooms    map[string]*sharedRoom
	counts   *upstream.Counts
	clusters []*upstream.Cluster // started by Start, released by Cleanup
	cluster  *upstream.Cluster   // owns the rooms; nil if this edge does or there are no rooms
	edge     string              // this edge's name
	acquired []string            // rooms to release; Cleanup may run after a partial Provision
	pages    sync.Map            // *page.Page by version
	warn     sync.Once           // guards warnAboutHosts
}

// sharedRoom is the state of a room that all sites of one configuration share.
type sharedRoom struct {
	keeper     *line.Room
	settings   room.Settings
	event      string
	names      cookieNames
	configured bool     // a site has provided settings
	started    bool     // this configuration started the room
	site       *Handler // the site with the settings, or else the first; the admin API reports its filter

	counted atomic.Int64                   // settled places that counted against a network
	proxy   atomic.Pointer[untrustedProxy] // nil until one is detected

	loggedFixes sync.Map // forward-auth errors that were already logged

	accounts *accounts           // nil if no site configures accounts
	captchas []*captcha.Verifier // one per site that configures a CAPTCHA
}

// CaddyModule returns the Caddy module information.
func (*App) CaddyModule() caddy.ModuleInfo {
	return caddy.ModuleInfo{ID: "waiting_room", New: func() caddy.Module { return new(App) }}
}

// Provision loads the keys and registers the metrics. It does not start the rooms.
func (a *App) Provision(ctx caddy.Context) error {
	a.ctx, a.log, a.rooms = ctx, ctx.Logger(), map[string]*sharedRoom{}
	if err := registerMetrics(ctx.GetMetricsRegistry()); err != nil {
		return err
	}
	if err := a.subscribe(); err != nil {
		return err
	}
	var err error
	if a.counts, err = upstream.SharedCounts(); err != nil {
		return err
	}
	if a.edge, err = edgeName(a.Edge); err != nil {
		return err
	}
	if a.Keys == "" {
		return nil
	}
	text, err := upstream.Secret(a.Keys)
	if err != nil {
		return fmt.Errorf("waiting_room keys: %w", err)
	}
	if a.keys, err = pass.ParseKeyring([]byte(text)); err != nil {
		return fmt.Errorf("waiting_room keys %s: %w", a.Keys, err)
	}
	return nil
}

// acquireRoom returns the named room, creating it if necessary. The given parameter reports whether the site block
// configures the room's settings and event explicitly. All site blocks that do so for one room must use equal values.
func (a *App) acquireRoom(name string, set room.Settings, event string, given bool) (*sharedRoom, error) {
	shared := a.rooms[name]
	if shared == nil {
		if err := a.connectOwner(); err != nil {
			return nil, err
		}
		value, _, err := line.Rooms.LoadOrNew(name, func() (caddy.Destructor, error) { return line.New(name, a.edge), nil })
		if err != nil {
			return nil, err
		}
		a.acquired = append(a.acquired, name)
		if named := value.(*line.Room).EdgeName; named != a.edge {
			a.log.Warn("the new edge name takes effect only after Caddy is restarted",
				zap.String("room", name), zap.String("edge", named))
		}
		shared = &sharedRoom{keeper: value.(*line.Room), settings: room.Settings{}.WithDefaults(),
			names: newCookieNames(name, "")}
		a.rooms[name] = shared
	}
	if given {
		if shared.configured && (shared.settings != set || shared.event != event) {
			return nil, fmt.Errorf("waiting_room %s is configured twice with different settings: keep one and write only "+
				"`waiting_room %s` elsewhere", name, name)
		}
		shared.settings, shared.event, shared.configured = set, event, true
	}
	return shared, nil
}

// Start starts the rooms that are new in this configuration. Running rooms keep their old settings until all apps have
// started, because Caddy may still reject the configuration.
func (a *App) Start() error {
	if err := routecheck.Check(a.ctx, roomOf); err != nil {
		return err
	}
	a.warn.Do(a.warnAboutHosts)
	if a.keys == nil && len(a.rooms) > 0 {
		keys, err := generatedKeys(a.ctx, a.ctx.Storage())
		if err != nil {
			return fmt.Errorf("waiting_room: keys in Caddy's storage: %w", err)
		}
		a.keys = keys
	}
	line.PresentLog.CompareAndSwap(nil, a.log)
	for _, shared := range a.rooms {
		if !shared.keeper.Started() {
			shared.keeper.Start(a.roomConfig(shared), a.keys, a.log)
			shared.started = true
		}
	}
	for _, c := range a.clusters {
		c.Start() // idempotent; an earlier configuration may have started it
	}
	return nil
}

// activeApp is the App of the last configuration that Caddy accepted. The admin API reads it.
var activeApp atomic.Pointer[App]

// activate applies this configuration to the running rooms. Caddy closes the previous configuration afterwards.
func (a *App) activate() {
	line.PresentLog.Store(a.log)
	activeApp.Store(a)
	for _, shared := range a.rooms {
		if !shared.started {
			shared.keeper.Start(a.roomConfig(shared), a.keys, a.log)
		}
	}
	for _, shared := range a.rooms {
		shared.keeper.WaitForStorageMove()
	}
}

// roomConfig returns the configuration with which a room is started.
func (a *App) roomConfig(shared *sharedRoom) line.RoomConfig {
	u := line.RoomConfig{Settings: shared.settings, Given: shared.configured, Stockd: a.cluster, Storage: a.ctx.Storage()}
	if event := shared.event; event != "" {
		u.Supply = func() *room.Supply { return a.counts.Supply(event) }
	}
	return u
}

// Stop stops each room that no other configuration uses and whose storage closes with this configuration. All other
// rooms stop in Cleanup, after the last request.
func (a *App) Stop() error {
	if _, files := a.ctx.Storage().(*certmagic.FileStorage); files || a.cluster != nil {
		return nil
	}
	var errs []error
	for name, shared := range a.rooms {
		if users, _ := line.Rooms.References(name); users == 1 {
			errs = append(errs, shared.keeper.Destruct())
		}
	}
	return errors.Join(errs...)
}

// Cleanup releases the rooms and connections. A room that no configuration uses any more saves its state and stops.
func (a *App) Cleanup() error {
	a.warn.Do(a.warnAboutHosts) // `caddy validate` skips Start, and the routes are incomplete during Provision
	var errs []error
	for _, name := range a.acquired {
		_, err := line.Rooms.Delete(name)
		errs = append(errs, err)
	}
	for _, c := range a.clusters {
		errs = append(errs, c.Release())
	}
	if a.counts != nil {
		errs = append(errs, a.counts.Release())
	}
	return errors.Join(errs...)
}

// keysFile caches the keys last generated or loaded from Caddy's storage, so that they survive a change of storage.
var keysFile atomic.Pointer[[]byte]

// generatedKeys loads the keyring from Caddy's storage, and creates it there if it does not exist.
func generatedKeys(ctx context.Context, storage certmagic.Storage) (*pass.Keyring, error) {
	key := path.Join("waiting_room", "room.keys")
	text, err := storage.Load(ctx, key)
	if errors.Is(err, fs.ErrNotExist) {
		if err := storage.Lock(ctx, "waiting_room_keys"); err != nil {
			return nil, err
		}
		defer func() { _ = storage.Unlock(context.WithoutCancel(ctx), "waiting_room_keys") }()
		text, err = storage.Load(ctx, key)
		if errors.Is(err, fs.ErrNotExist) {
			if last := keysFile.Load(); last != nil {
				text, err = *last, nil
			} else {
				text, err = pass.NewKeysFile()
			}
			if err == nil {
				err = storage.Store(ctx, key, text)
			}
		}
	}
	if err != nil {
		return nil, err
	}
	keysFile.Store(&text)
	return pass.ParseKeyring(text)
}

// warnAboutHosts logs each host of a site that the site's cookie_domain does not cover.
func (a *App) warnAboutHosts() {
	if len(a.rooms) == 0 {
		return
	}
	routecheck.EachHost(a.ctx, func(handler caddyhttp.MiddlewareHandler, host string) {
		if h, ok := handler.(*Handler); ok && h.CookieDomain != "" && !request.InDomain(host, h.CookieDomain) {
			a.log.Warn("cookie_domain does not cover this host of the site, so its visitors get status 421; "+
				"name a domain that includes the host, or remove cookie_domain",
				zap.String("room", h.Room), zap.String("host", host), zap.String("cookie_domain", h.CookieDomain))
		}
	})
}

// roomOf implements routecheck.RoomOf.
func roomOf(handler caddyhttp.MiddlewareHandler) (string, bool) {
	if h, ok := handler.(*Handler); ok {
		return h.Room, true
	}
	return "", false
}

var (
	_ caddy.App             = (*App)(nil)
	_ caddyfile.Unmarshaler = (*App)(nil)
	_ caddy.Provisioner     = (*App)(nil)
	_ caddy.CleanerUpper    = (*App)(nil)
	_ upstream.App          = (*App)(nil)
)

// Configuration types that are implemented in package upstream.
type (
	// StockdNodes configures the addresses and credentials of the stockd nodes.
	StockdNodes = upstream.StockdNodes
	// StockdTransport routes each request to the stockd node that owns the requested resource.
	StockdTransport = upstream.Transport
	// StockCounts briefly caches availability responses.
	StockCounts = upstream.StockCounts
)

// Cluster connects to the given stockd nodes. If the argument lists no nodes, it uses those of the global option.
// Cleanup releases the connection.
func (a *App) Cluster(nodes StockdNodes) (*upstream.Cluster, error) {
	if len(nodes.Nodes) == 0 && a.Stockd != nil {
		nodes = *a.Stockd
	}
	c, err := upstream.Connect(nodes, line.LastingSlog())
	if err == nil {
		a.clusters = append(a.clusters, c)
	}
	return c, err
}

// Counts returns the process-wide cache of availability responses.
func (a *App) Counts() *upstream.Counts { return a.counts }

// connectOwner connects to the stockd nodes that own the rooms, if any are configured. It is idempotent.
func (a *App) connectOwner() (err error) {
	if a.Stockd == nil || a.cluster != nil {
		return nil
	}
	if a.Keys == "" {
		return errors.New("waiting_room: stockd requires `keys`: use the same file as stockd's room_keys_file, " +
			"because other processes cannot verify a key that this edge generates")
	}
	a.cluster, err = a.Cluster(*a.Stockd)
	return err
}

// startedHandler handles Caddy's "started" event. It activates the configuration and lets the rooms emit events,
// because the events app cannot be used before all apps have started.
type startedHandler struct {
	app    *App
	events *caddyevents.App
}

func (b startedHandler) Handle(context.Context, caddy.Event) error {
	b.app.activate()
	emit := func(name string, data map[string]any) { b.events.Emit(b.app.ctx, name, data) }
	for _, shared := range b.app.rooms {
		shared.keeper.Emit(emit)
	}
	return nil
}

// subscribe registers the handlers for Caddy's "started" and "stopping" events.
func (a *App) subscribe() error {
	app, err := a.ctx.App("events")
	if err != nil {
		return err
	}
	events := app.(*caddyevents.App)
	return errors.Join(events.On("started", startedHandler{a, events}), events.On("stopping", stoppingHandler{}))
}

// stoppingHandler handles Caddy's "stopping" event. It ends open streams if Caddy exits, but not on a reload.
type stoppingHandler struct{}

func (stoppingHandler) Handle(context.Context, caddy.Event) error {
	if caddy.Exiting() {
		upstream.Exit()
	}
	return nil
}

var (
	_ caddyevents.Handler = startedHandler{}
	_ caddyevents.Handler = stoppingHandler{}
)

// edgeNameMax is the maximum length of an edge name in bytes.
const edgeNameMax = 64

// edgeName validates and returns the configured edge name. The default is unique to Caddy's data directory.
func edgeName(given string) (string, error) {
	if given != "" {
		name, err := caddy.NewReplacer().ReplaceOrErr(given, true, true)
		if err != nil {
			return "", fmt.Errorf("waiting_room edge: %w", err)
		}
		if name == "" || len(name) > edgeNameMax || strings.ContainsFunc(name,
			func(c rune) bool { return !unicode.IsPrint(c) }) {
			return "", fmt.Errorf("waiting_room edge %q: want 1 to %d printable bytes", name, edgeNameMax)
		}
		return name, nil
	}
	id, err := caddy.InstanceID()
	if err != nil {
		return "", fmt.Errorf("waiting_room: derive the edge name: %w; set it with the option `edge`", err)
	}
	name, err := os.Hostname()
	if err != nil {
		name = "edge"
	}
	digits := id.String()[:8]
	return fmt.Sprintf("%.*s-%s", edgeNameMax-1-len(digits), name, digits), nil
}

// metrics holds the request counters, which are part of line.Metrics.
var metrics = struct {
	requests, claims, joins, handovers, settled, rules *prometheus.CounterVec
}{
	requests: line.Counter("ticketrush_room_requests_total", "Requests to protected paths, by decision.", "room",
		"decision"),
	claims: line.Counter("ticketrush_room_claims_total", "Claims, by result.", "room", "result"),
	joins:  line.Counter("ticketrush_room_joins_total", "Places issued.", "room"),
	settled: line.Counter("ticketrush_filter_places_total",
		"Places settled, by how they passed the bot filter.", "room", "by"),
	rules: line.Counter("ticketrush_filter_rules_total",
		"New places that matched a suspect rule.", "room", "rule"),
	handovers: line.Counter("ticketrush_room_handovers_total",
		"Handovers of a place to another device, by result: offered, taken or refused.", "room", "result"),
}

// registerMetrics adds the collectors to a configuration's registry. It is idempotent.
func registerMetrics(reg *prometheus.Registry) error {
	err := reg.Register(line.Metrics)
	if already := (prometheus.AlreadyRegisteredError{}); errors.As(err, &already) {
		return nil
	}
	return err
}
