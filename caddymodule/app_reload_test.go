package caddymodule

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/certmagic"
)

// closing is a storage as those of databases are: each configuration has a client of its own, which Caddy closes.
type closing struct {
	certmagic.Storage `json:"-"`
	Root              string `json:"root"`
	closed            atomic.Bool
}

func init() { caddy.RegisterModule(new(closing)) }

func (*closing) CaddyModule() caddy.ModuleInfo {
	return caddy.ModuleInfo{ID: "caddy.storage.closing", New: func() caddy.Module { return new(closing) }}
}

func (c *closing) Provision(caddy.Context) error {
	c.Storage = &certmagic.FileStorage{Path: c.Root}
	return nil
}

func (c *closing) CertMagicStorage() (certmagic.Storage, error) { return c, nil }

func (c *closing) Cleanup() error {
	c.closed.Store(true)
	return nil
}

var errClosed = errors.New("the client is closed")

func (c *closing) Load(ctx context.Context, key string) ([]byte, error) {
	if c.closed.Load() {
		return nil, errClosed
	}
	return c.Storage.Load(ctx, key)
}

func (c *closing) Store(ctx context.Context, key string, value []byte) error {
	if c.closed.Load() {
		return errClosed
	}
	return c.Storage.Store(ctx, key, value)
}

func (c *closing) List(ctx context.Context, path string, recursive bool) ([]string, error) {
	if c.closed.Load() {
		return nil, errClosed
	}
	return c.Storage.List(ctx, path, recursive)
}

// keptIn loads a configuration whose storage is a database's, in that folder.
func (e *edge) keptIn(root, site string) {
	e.t.Helper()
	text, err := e.adapt(fmt.Sprintf(globals, "") + "HTTP {\n" + site + "\n}\n")
	if err != nil {
		e.t.Fatal(err)
	}
	was := `"storage":{"module":"file_system","root":"` + e.dir + `/storage"}`
	is := `"storage":{"module":"closing","root":"` + e.dir + "/" + root + `"}`
	if !strings.Contains(string(text), was) {
		e.t.Fatalf("no storage in %s", text)
	}
	if err := loadConfig([]byte(strings.Replace(string(text), was, is, 1))); err != nil {
		e.t.Fatal(err)
	}
	e.kept()
}

// TestALineOutlivesItsStorage: reloads, moves and a restart with a storage that is closed with its configuration.
func TestALineOutlivesItsStorage(t *testing.T) {
	e := newEdge(t)
	e.keptIn("one", shop)
	inside, waits := e.fan(), e.fan()
	inside.enter()
	place := waits.join().json(t)
	for i, root := range []string{"one", "two", "two", "one", "stop", "one"} {
		if root == "stop" {
			if err := caddy.Stop(); err != nil {
				t.Fatal(err)
			}
			continue
		}
		e.keptIn(root, shop)
		if a := inside.get("/buy/"); a.StatusCode != 200 {
			t.Errorf("%d, storage %s: the pass is answered %d", i, root, a.StatusCode)
		}
		if again := waits.join().json(t); again["rank"] != place["rank"] {
			t.Errorf("%d, storage %s: the place has rank %v, before %v", i, root, again["rank"], place["rank"])
		}
		if r := e.ops("GET", "/waiting_room/rooms/demo", "").json(t); r["inside"] != 1.0 {
			t.Errorf("%d, storage %s: %v", i, root, r)
		}
	}
	e.fan().enter() // what is decided after all that is stored
}

// TestARefusedReloadChangesNothing: Caddy starts its apps in any order, so it is tried some times.
func TestARefusedReloadChangesNothing(t *testing.T) {
	e := newEdge(t)
	e.mustLoad("", shop)
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	other := strings.ReplaceAll(shop, "max_active 3", "max_active 1\nends 2020-01-01T00:00:00Z")
	for range 8 {
		if err := e.load("", other+"\n}\nhttp://"+taken.Addr().String()+" {\nrespond x"); err == nil {
			t.Fatal("a port that is taken was listened on")
		}
		r := e.ops("GET", "/waiting_room/rooms/demo", "").json(t)
		if r["max_active"] != 3.0 || r["state"] == "ended" {
			t.Fatalf("a configuration that was refused is in force: %v", r)
		}
	}
	e.fan().enter()
	e.mustLoad("", strings.ReplaceAll(shop, "max_active 3", "max_active 7"))
	if r := e.ops("GET", "/waiting_room/rooms/demo", "").json(t); r["max_active"] != 7.0 {
		t.Errorf("a configuration that was accepted is not in force: %v", r)
	}
}
