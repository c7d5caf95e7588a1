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

// closableStorage emulates a database storage: each configuration has its own client, which Caddy closes with it.
type closableStorage struct {
	certmagic.Storage `json:"-"`
	Root              string `json:"root"`
	closed            atomic.Bool
}

func init() { caddy.RegisterModule(new(closableStorage)) }

func (*closableStorage) CaddyModule() caddy.ModuleInfo {
	return caddy.ModuleInfo{ID: "caddy.storage.closing", New: func() caddy.Module { return new(closableStorage) }}
}

func (c *closableStorage) Provision(caddy.Context) error {
	c.Storage = &certmagic.FileStorage{Path: c.Root}
	return nil
}

func (c *closableStorage) CertMagicStorage() (certmagic.Storage, error) { return c, nil }

func (c *closableStorage) Cleanup() error {
	c.closed.Store(true)
	return nil
}

var errClosed = errors.New("the client is closed")

func (c *closableStorage) Load(ctx context.Context, key string) ([]byte, error) {
	if c.closed.Load() {
		return nil, errClosed
	}
	return c.Storage.Load(ctx, key)
}

func (c *closableStorage) Store(ctx context.Context, key string, value []byte) error {
	if c.closed.Load() {
		return errClosed
	}
	return c.Storage.Store(ctx, key, value)
}

func (c *closableStorage) List(ctx context.Context, path string, recursive bool) ([]string, error) {
	if c.closed.Load() {
		return nil, errClosed
	}
	return c.Storage.List(ctx, path, recursive)
}

// loadWithStorage loads a configuration that uses a closableStorage in the directory root.
func (e *edge) loadWithStorage(root, site string) {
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
	if err := e.loadConfig([]byte(strings.Replace(string(text), was, is, 1))); err != nil {
		e.t.Fatal(err)
	}
	e.waitForRoom()
}

// The queue survives reloads, a change of storage and a restart, although each configuration closes its storage.
func TestQueueSurvivesStorageChange(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.loadWithStorage("one", shop)
	inside, waits := e.fan(), e.fan()
	inside.enter()
	place := waits.join().json(t)
	for i, root := range []string{"one", "two", "two", "one", "stop", "one"} {
		if root == "stop" {
			e.stop()
			continue
		}
		e.loadWithStorage(root, shop)
		if a := inside.get("/buy/"); a.StatusCode != 200 {
			t.Errorf("%d, storage %s: status %d with the pass", i, root, a.StatusCode)
		}
		if again := waits.join().json(t); again["rank"] != place["rank"] {
			t.Errorf("%d, storage %s: the place has rank %v, before %v", i, root, again["rank"], place["rank"])
		}
		if r := e.demoRoom(); r["inside"] != 1.0 {
			t.Errorf("%d, storage %s: %v", i, root, r)
		}
	}
	e.fan().enter() // the room can still store new admissions
}

// Caddy starts its apps in random order, so the test repeats the failing reload.
func TestRejectedReloadChangesNothing(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", shop)
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	other := strings.ReplaceAll(shop, "max_active 3", "max_active 1\nends 2020-01-01T00:00:00Z")
	for range 8 {
		if err := e.load("", other+"\n}\nhttp://"+taken.Addr().String()+" {\nrespond x"); err == nil {
			t.Fatal("the reload succeeded although its port is in use")
		}
		r := e.demoRoom()
		if r["max_active"] != 3.0 || r["state"] == "ended" {
			t.Fatalf("a rejected configuration is in effect: %v", r)
		}
	}
	e.fan().enter()
	e.mustLoad("", strings.ReplaceAll(shop, "max_active 3", "max_active 7"))
	if r := e.demoRoom(); r["max_active"] != 7.0 {
		t.Errorf("the accepted configuration is not in effect: %v", r)
	}
}
