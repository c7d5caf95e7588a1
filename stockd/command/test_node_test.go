package command

import (
	"context"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"ticketrush/client/shop"
	"ticketrush/internal/testkit"
	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/test/freeport"
)

// The event of the tests that recover from a loss.
const (
	runbookEvent = "spring-tour"
	runbookChart = `{"format": "ticketrush-chart/1", "name": "Hall", "width": 20, "height": 9, "focal": {"x": 0, "y": 0},
		"categories": [{"name": "A", "color": "#112233"}],
		"areas": [{"id": "F", "name": "Floor", "category": "A", "capacity": 3, "polygon": [[0,5],[1,5],[1,6]]}],
		"sections": [{"id": "N", "name": "North", "category": "A", "rows": [{"name": "1", "seats": [
		{"name": "1", "x": 1, "y": 1}, {"name": "2", "x": 2, "y": 1}, {"name": "3", "x": 3, "y": 1},
		{"name": "4", "x": 4, "y": 1}, {"name": "5", "x": 5, "y": 1}, {"name": "6", "x": 6, "y": 1},
		{"name": "7", "x": 7, "y": 1}]}]}]}`
)

// testNode is a node that a test configures, starts and stops through the command line.
type testNode struct {
	t      testing.TB
	dir    string
	dsn    string
	config string    // path of the configuration file
	addr   [3]string // API, internal, gossip
	ca     string    // CA certificate file; empty for plain HTTP
	exited chan int
	errs   strings.Builder
	stop   func()
}

// newTestNode prepares a ledger, key files and an API key. It does not start the node.
func newTestNode(t testing.TB) *testNode {
	t.Helper()
	return newTestNodeOn(t, ledgertest.Durable(t).DSN)
}

// newTestNodeOn is newTestNode with an existing ledger.
func newTestNodeOn(t testing.TB, dsn string) *testNode {
	t.Helper()
	n := &testNode{t: t, dir: t.TempDir(), dsn: dsn, addr: [3]string(freeport.Addrs(3))}
	for kind, name := range map[string]string{"new": "secrets", "internal": "internal"} {
		if code, _, errs := stockd(t, "keys", kind, "--out", n.file(name)); code != 0 {
			t.Fatal(errs)
		}
	}
	n.config = write(t, "stockd.toml", `node = "n1"
api_addr = "`+n.addr[0]+`"
internal_addr = "`+n.addr[1]+`"
gossip_addr = "`+n.addr[2]+`"
postgres = "`+dsn+`"
secrets_file = "`+n.file("secrets")+`"
room_keys_file = "`+n.file("secrets")+`"
internal_key_file = "`+n.file("internal")+`"
`)
	if code, _, errs := stockd(t, "apikey", "create", "--config", n.config, "--person", "a test", "--out",
		n.file("api"), "ops"); code != 0 {
		t.Fatal(errs)
	}
	return n
}

func (n *testNode) file(name string) string { return filepath.Join(n.dir, name) }

// start runs the node until shutdown is called or the test finishes.
func (n *testNode) start(flags ...string) {
	n.t.Helper()
	ctx, stop := context.WithCancel(n.t.Context())
	n.exited, n.stop = make(chan int, 1), stop
	n.errs.Reset()
	go func() {
		n.exited <- run(ctx, append([]string{"serve", "--config", n.config}, flags...),
			console{out: io.Discard, err: &n.errs})
	}()
	for deadline := time.Now().Add(testkit.Timeout); ; {
		conn, err := net.Dial("tcp", n.addr[0])
		if err == nil {
			conn.Close()
			return
		}
		select {
		case code := <-n.exited:
			n.t.Fatalf("the node exited with code %d\n%s", code, n.errs.String())
		case <-time.After(10 * time.Millisecond):
		}
		if time.Now().After(deadline) {
			n.t.Fatal("timed out waiting for the node to listen")
		}
	}
}

// shutdown stops the node gracefully, like SIGTERM.
func (n *testNode) shutdown() {
	n.t.Helper()
	n.stop()
	if code := <-n.exited; code != 0 {
		n.t.Errorf("the node exited with code %d\n%s", code, n.errs.String())
	}
}

func seat(n int) shop.HoldItem { return shop.HoldItem{Seat: fmt.Sprint("N-1-", n)} }
