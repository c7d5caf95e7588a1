package demo

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"

	"ticketrush"
	"ticketrush/client/shop"
)

// edge describes one Caddy instance. Its directory, log and PID file are named after it.
type edge struct {
	name               string
	http, https, admin int // ports
}

func (d *Demo) firstEdge() edge {
	return edge{name: "caddy", http: d.ports.HTTP, https: d.ports.HTTPS, admin: d.ports.Admin}
}

var passOption = regexp.MustCompile(`(?m)^([ \t]*pass[ \t]+)\S+`)

// prepareCaddyfile writes the embedded Caddyfile to the demo's directory if Options.Caddyfile is empty. If Options.Pass
// is set, it writes a copy with that TTL.
func (d *Demo) prepareCaddyfile() (err error) {
	o, text := &d.options, ticketrush.Caddyfile
	if o.Caddyfile != "" {
		if o.Pass == 0 {
			return nil
		}
		if text, err = os.ReadFile(o.Caddyfile); err != nil {
			return err
		}
	}
	if o.Pass != 0 {
		if !passOption.Match(text) {
			return fmt.Errorf("%w: %s has no pass option to override; add one to its waiting room", ErrMissing, o.Caddyfile)
		}
		text = passOption.ReplaceAll(text, []byte("${1}"+o.Pass.String()))
	}
	o.Caddyfile = d.dir.path("Caddyfile")
	return os.WriteFile(o.Caddyfile, text, 0o600)
}

// startCaddy runs a Caddy with the demo's Caddyfile.
func (d *Demo) startCaddy(e edge) error {
	c, err := d.dir.start(childSpec{
		name: e.name, path: d.options.Caddy, env: d.caddyEnv(e),
		args: []string{"run", "--config", d.options.Caddyfile, "--adapter", "caddyfile", "--pidfile",
			d.dir.path(e.name + ".pid")},
	})
	if err != nil {
		return err
	}
	d.caddies = append(d.caddies, c)
	d.watch(c)
	return nil
}

// AddEdge starts another Caddy in front of the same nodes, with the same Caddyfile and its own ports. It waits until
// the edge is ready and returns its URL.
func (d *Demo) AddEdge(ctx context.Context) (string, error) {
	release, err := lockPorts(ctx)
	if err != nil {
		return "", err
	}
	defer release()
	p, err := Ports{HTTP: d.ports.HTTP, HTTPS: d.ports.HTTPS, Admin: d.ports.Admin, Site: d.ports.Site}.pick(isFree)
	if err != nil {
		return "", err
	}
	e := edge{name: "caddy-" + strconv.Itoa(len(d.caddies)+1), http: p.HTTP, https: p.HTTPS, admin: p.Admin}
	if err := os.Mkdir(d.dir.path(e.name), 0o700); err != nil {
		return "", err
	}
	if err := d.startCaddy(e); err != nil {
		return "", err
	}
	url := "http://" + loopbackAddr(e.http)
	return url, d.waitFor(ctx, map[string]string{e.name: url + "/.wr/v1/" + d.options.Room + "/frontier"})
}

// caddyEnv returns the environment variables that supply the Caddyfile's ports and paths.
func (d *Demo) caddyEnv(e edge) []string {
	var nodes []string
	for _, addr := range d.nodeAddrs(d.ports.Internal) {
		nodes = append(nodes, "http://"+addr)
	}
	home := d.dir.path(e.name)
	return append(childEnv(),
		"HOME="+home, "XDG_DATA_HOME="+home, "XDG_CONFIG_HOME="+home,
		"CADDY_ADMIN=unix/"+d.dir.path(e.name, "admin.sock")+"|0220",
		"HTTP_PORT="+strconv.Itoa(e.http), "HTTPS_PORT="+strconv.Itoa(e.https), "ADMIN_PORT="+strconv.Itoa(e.admin),
		"ROOM_KEYS_FILE="+d.dir.path("keys", "room.keys"), "INTERNAL_KEY_FILE="+d.dir.path("keys", "internal.key"),
		"SITE="+loopbackAddr(d.ports.Site), "STOCKD_NODES="+strings.Join(nodes, " "),
		"ROOM_RATE="+strconv.Itoa(d.options.Rate), "ROOM_MAX_ACTIVE="+strconv.Itoa(d.options.MaxActive),
		"ROOM_OPTIONS="+d.options.RoomOptions,
	)
}

// ReloadEdge makes the first Caddy reload its configuration and keys.
func (d *Demo) ReloadEdge(ctx context.Context) error {
	cmd := exec.CommandContext(ctx, d.options.Caddy, "reload", "--force", "--config",
		d.options.Caddyfile, "--adapter", "caddyfile")
	cmd.Env = d.caddyEnv(d.firstEdge())
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("caddy reload: %w\n%s", err, out)
	}
	return nil
}

// Caddy returns a client of the first Caddy's admin API.
func (d *Demo) Caddy() *shop.Client {
	return shop.New(shop.Options{URL: "http://localhost", Retry: shop.Once, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", d.dir.path("caddy", "admin.sock"))
		},
	}})
}
