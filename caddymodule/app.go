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

	"ticketrush/caddymodule/internal/routecheck"
	"ticketrush/caddymodule/line"
	"ticketrush/caddymodule/upstream"
	"ticketrush/pass"
	"ticketrush/room"
)

func init() {
	caddy.RegisterModule(new(App))
}

// App holds what all waiting rooms share: the keys that sign places and passes, and where stockd is. It needs no
// configuration: without any, a key is made and kept in Caddy's storage.
type App struct {
	// Keys is the keyring that signs places and passes: the path of a keys file, or a placeholder for its text such as
	// `{file./etc/ticketrush/room.keys}`. The file has a line `current <id> <base64 of 32 bytes>`; `stockd keys new` makes
	// one. stockd verifies passes with the same file. Default: a key made at the first start and kept in Caddy's storage,
	// which stockd does not know.
	Keys string `json:"keys,omitempty"`

	// Stockd names nodes of stockd. They own the rooms then, so that many edges share one line; and they are those of the
	// `stockd` directive. Needs Keys. Default: none; this edge owns its rooms alone.
	Stockd *StockdNodes `json:"stockd,omitempty"`

	// Edge is this edge's name among those of its rooms, unique and at most 64 bytes. Set it where neither the host's name
	// nor Caddy's data directory outlives a restart: a room has 255 edges at most, and frees the slot of one after an hour
	// of silence. Default: the host's name and eight digits of Caddy's instance id, which is stored in the data directory.
	Edge string `json:"edge,omitempty"`

	ctx      caddy.Context
	log      *zap.Logger
	keys     *pass.Keyring // nil until Start when it is generated
	rooms    map[string]*sharedRoom
	counts   *upstream.Counts
	clusters []*upstream.Cluster // to start, and to give back
	cluster  *upstream.Cluster   // that owns the rooms; nil: this edge does, or there are none
	edge     string              // its name
	acquired []string            // names of keepers to give back; Cleanup may run after half a Provision
	pages    sync.Map            // *page.Page by version
}

// sharedRoom is a room as the sites of one configuration use it.
type sharedRoom struct {
	keeper     *line.Keeper
	settings   room.Settings
	event      string
	names      cookieNames
	configured bool     // settings came from a site, not from defaults
	started    bool     // this configuration has started the keeper
	site       *Handler // whose filter ops see: the one with settings, else any

	counted atomic.Int64                   // places of networks
	proxy   atomic.Pointer[untrustedProxy] // nil until one is detected

	loggedFixes sync.Map // the errors about forward auth that were logged

	accounts *accounts // of the site's customers; nil: the room knows none
}

// CaddyModule returns the Caddy module information.
func (*App) CaddyModule() caddy.ModuleInfo {
	return caddy.ModuleInfo{ID: "waiting_room", New: func() caddy.Module { return new(App) }}
}

// Provision reads the keys and registers the metrics. It starts nothing.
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

// acquireRoom returns the room for a site. Sites that share a room may leave the settings to one of them.
func (a *App) acquireRoom(name string, set room.Settings, event string, given bool) (*sharedRoom, error) {
	use := a.rooms[name]
	if use == nil {
		if err := a.connectOwner(); err != nil {
			return nil, err
		}
		value, _, err := line.Rooms.LoadOrNew(name, func() (caddy.Destructor, error) { return line.New(name, a.edge), nil })
		if err != nil {
			return nil, err
		}
		a.acquired = append(a.acquired, name)
		if named := value.(*line.Keeper).EdgeName; named != a.edge {
			a.log.Warn("the room keeps this edge's name until Caddy is restarted",
				zap.String("room", name), zap.String("edge", named))
		}
		use = &sharedRoom{keeper: value.(*line.Keeper), settings: room.Settings{}.WithDefaults(),
			names: newCookieNames(name, "")}
		a.rooms[name] = use
	}
	if given {
		if use.configured && (use.settings != set || use.event != event) {
			return nil, fmt.Errorf("waiting_room %s is configured twice with different settings: keep one and write only "+
				"`waiting_room %s` elsewhere", name, name)
		}
		use.settings, use.event, use.configured = set, event, true
	}
	return use, nil
}

// Start begins to keep the rooms that the configuration before does not have. Those that run go on as they are until
// everything has started: Caddy may still refuse this configuration.
func (a *App) Start() error {
	if err := routecheck.Check(a.ctx, roomOf); err != nil {
		return err
	}
	if a.keys == nil && len(a.rooms) > 0 {
		keys, err := generatedKeys(a.ctx, a.ctx.Storage())
		if err != nil {
			return fmt.Errorf("waiting_room: keys in Caddy's storage: %w", err)
		}
		a.keys = keys
	}
	line.PresentLog.CompareAndSwap(nil, a.log)
	for _, use := range a.rooms {
		if !use.keeper.Runs() {
			use.keeper.Start(a.roomConfig(use), a.keys, a.log)
			use.started = true
		}
	}
	for _, c := range a.clusters {
		c.Start() // once; another configuration may have done it
	}
	return nil
}

// activeApp is the configuration that Caddy has accepted last, for the admin API.
var activeApp atomic.Pointer[App]

// activate makes this configuration the one in force. Caddy closes the one before when it returns.
func (a *App) activate() {
	line.PresentLog.Store(a.log)
	activeApp.Store(a)
	for _, use := range a.rooms {
		if !use.started {
			use.keeper.Start(a.roomConfig(use), a.keys, a.log)
		}
	}
	for _, use := range a.rooms {
		use.keeper.Moved()
	}
}

// roomConfig is how a room is kept by this configuration.
func (a *App) roomConfig(use *sharedRoom) line.Keeping {
	u := line.Keeping{Settings: use.settings, Given: use.configured, Stockd: a.cluster, Storage: a.ctx.Storage()}
	if event := use.event; event != "" {
		u.Supply = func() *room.Supply { return a.counts.Supply(event) }
	}
	return u
}

// Stop ends the rooms that no other configuration uses when their storage ends with this one. All others end in
// Cleanup, after the last request.
func (a *App) Stop() error {
	if _, files := a.ctx.Storage().(*certmagic.FileStorage); files || a.cluster != nil {
		return nil
	}
	var errs []error
	for name, use := range a.rooms {
		if users, _ := line.Rooms.References(name); users == 1 {
			errs = append(errs, use.keeper.Destruct())
		}
	}
	return errors.Join(errs...)
}

// Cleanup releases the rooms. One that no configuration uses any more stores its state and ends.
func (a *App) Cleanup() error {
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

// keysFile is the last one that this process made or found in Caddy's storage. It goes along to another storage.
var keysFile atomic.Pointer[[]byte]

// generatedKeys reads the keyring that stands in Caddy's storage, or makes one there.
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

// Names that programs know from here.
type (
	// StockdNodes says where stockd is and how to speak to it.
	StockdNodes = upstream.StockdNodes
	// StockdTransport sends each request to the node of stockd that owns what it is about.
	StockdTransport = upstream.Transport
	// StockCounts keeps the answers about what is left for a moment.
	StockCounts = upstream.StockCounts
)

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

func (a *App) Counts() *upstream.Counts { return a.counts }

// connectOwner finds out who owns the rooms of this configuration.
func (a *App) connectOwner() (err error) {
	if a.Stockd == nil || a.cluster != nil {
		return nil
	}
	if a.Keys == "" {
		return errors.New("waiting_room: with stockd, which owns the rooms, name the `keys` file that stockd has as well " +
			"(room_keys_file); " +
			"a key that this edge makes for itself is good nowhere else")
	}
	a.cluster, err = a.Cluster(*a.Stockd)
	return err
}

// startedHandler puts a configuration in force once all of its apps have started, and lets its rooms tell their events: only
// then may the events' app be used.
type startedHandler struct {
	app    *App
	events *caddyevents.App
}

func (b startedHandler) Handle(context.Context, caddy.Event) error {
	b.app.activate()
	emit := func(name string, data map[string]any) { b.events.Emit(b.app.ctx, name, data) }
	for _, use := range b.app.rooms {
		use.keeper.Emit(emit)
	}
	return nil
}

// subscribe subscribes to the events of Caddy's start and stop.
func (a *App) subscribe() error {
	app, err := a.ctx.App("events")
	if err != nil {
		return err
	}
	events := app.(*caddyevents.App)
	return errors.Join(events.On("started", startedHandler{a, events}), events.On("stopping", stoppingHandler{}))
}

// stoppingHandler handles the end of a configuration: by a reload, or because Caddy exits.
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

// edgeNameMax bounds the name of an edge, bytes.
const edgeNameMax = 64

// edgeName returns this edge's name among those of its rooms: the one that is configured, else one that only this data
// directory of Caddy has.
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
		return "", fmt.Errorf("waiting_room: a name for this edge: %w; give one with `edge`", err)
	}
	name, err := os.Hostname()
	if err != nil {
		name = "edge"
	}
	digits := id.String()[:8]
	return fmt.Sprintf("%.*s-%s", edgeNameMax-1-len(digits), name, digits), nil
}

// metrics are the part of line.Metrics that counts requests.
var metrics = struct {
	requests, claims, joins, handovers, settled, rules *prometheus.CounterVec
}{
	requests: line.Counter("ticketrush_room_requests_total", "Requests to protected paths, by what was decided.", "room",
		"decision"),
	claims: line.Counter("ticketrush_room_claims_total", "Claims, by their result.", "room", "result"),
	joins:  line.Counter("ticketrush_room_joins_total", "Places given.", "room"),
	settled: line.Counter("ticketrush_filter_places_total",
		"Places that count from then on, by what their visitors have shown.", "room", "by"),
	rules: line.Counter("ticketrush_filter_rules_total",
		"Visitors whom a rule suspects, each time that their place is looked at.", "room", "rule"),
	handovers: line.Counter("ticketrush_room_handovers_total",
		"Places that go from one device to another: codes given (offered), used (taken), and refused.", "room", "result"),
}

// registerMetrics enters the collectors into a configuration's registry; several apps and sites may do so.
func registerMetrics(reg *prometheus.Registry) error {
	err := reg.Register(line.Metrics)
	if already := (prometheus.AlreadyRegisteredError{}); errors.As(err, &already) {
		return nil
	}
	return err
}
