package caddymodule

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"

	"ticketrush/internal/testkit"
	"ticketrush/internal/testkit/nodetest"
	"ticketrush/ledger"
	"ticketrush/ledger/pgdev"
	"ticketrush/pass"
)

// releasedFile returns the path of a file of the last release, 548a8fb; scripts/released.sh lists the names. The first
// call in a checkout builds the file from the git history.
func releasedFile(t testing.TB, name string) string {
	t.Helper()
	testkit.SkipIfShort(t, "builds the last release")
	return strings.TrimSpace(commandOutput(t, exec.CommandContext(t.Context(), "../scripts/released.sh", name)))
}

// commandOutput runs a command and returns its standard output. It fails the test if the command fails.
func commandOutput(t testing.TB, cmd *exec.Cmd) string {
	t.Helper()
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", cmd.Args[0], err, out, &stderr)
	}
	return string(out)
}

// startPostgres runs a server with fsync on, which the stockd program requires, and returns its connection string.
func startPostgres(t testing.TB) string {
	t.Helper()
	return testkit.StartPostgres(t, pgdev.Options{Durable: true}).DSN("postgres")
}

// mixedNodes is a cluster during a rolling upgrade. Each node runs either the current code (start) or the last release
// (startReleased). The methods ownerOf and reconcile only see nodes of the current code.
type mixedNodes struct {
	*nodes
	secrets []byte
}

// newMixedNodes prepares n nodes on a ledger that the last release created and the current code migrated.
func newMixedNodes(t *testing.T, n int) *mixedNodes {
	t.Helper()
	c := &mixedNodes{nodes: &nodes{t: t, dsn: startPostgres(t), all: make([]*nodetest.Node, n)}}
	migrate := exec.CommandContext(t.Context(), releasedFile(t, "stockd"), "migrate")
	migrate.Env = []string{"STOCKD_POSTGRES=" + c.dsn}
	commandOutput(t, migrate)
	_, err := ledger.Migrate(t.Context(), c.dsn)
	if err != nil {
		t.Fatal(err)
	}
	if c.keys, err = pass.NewKeysFile(); err != nil {
		t.Fatal(err)
	}
	if c.secrets, err = pass.NewKeysFile(); err != nil {
		t.Fatal(err)
	}
	for range n {
		c.gossip = append(c.gossip, fmt.Sprintf("127.0.0.1:%d", freePort(t)))
		c.internal = append(c.internal, fmt.Sprintf("127.0.0.1:%d", freePort(t)))
	}
	return c
}

// startReleased starts node i as a process of the last release. It does not wait until the node is ready.
func (c *mixedNodes) startReleased(i int) *serverProcess {
	c.t.Helper()
	cmd := exec.Command(releasedFile(c.t, "stockd"), "serve")
	cmd.Env = []string{
		fmt.Sprintf("STOCKD_NODE=n%d", i),
		fmt.Sprintf("STOCKD_API_ADDR=127.0.0.1:%d", freePort(c.t)),
		"STOCKD_INTERNAL_ADDR=" + c.internal[i],
		"STOCKD_GOSSIP_ADDR=" + c.gossip[i],
		"STOCKD_JOIN=" + strings.Join(c.gossip, ","),
		"STOCKD_POSTGRES=" + c.dsn,
		"STOCKD_ROOM_KEYS=" + string(c.keys),
		"STOCKD_SECRETS=" + string(c.secrets),
		"STOCKD_INTERNAL_KEY=" + nodesKey,
		"STOCKD_GOSSIP_KEY=" + base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{1}, 32)), // as in nodes.start
		"STOCKD_SANDBOX=true",
	}
	return startServerProcess(c.t, cmd)
}

// serverProcess is a running stockd node or Caddy.
type serverProcess struct {
	t    testing.TB
	cmd  *exec.Cmd
	once sync.Once
}

// startServerProcess starts cmd and stops it at the end of the test. A failed test prints its log.
func startServerProcess(t testing.TB, cmd *exec.Cmd) *serverProcess {
	t.Helper()
	var log bytes.Buffer
	cmd.Stderr = &log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	n := &serverProcess{t: t, cmd: cmd}
	t.Cleanup(func() {
		n.stop()
		if t.Failed() {
			t.Logf("log of %s:\n%s", cmd.Path, &log)
		}
	})
	return n
}

// stop shuts the server down gracefully and waits for it to exit.
func (n *serverProcess) stop() {
	n.once.Do(func() {
		_ = n.cmd.Process.Signal(syscall.SIGTERM) // Wait reports a process that has already failed
		if err := n.cmd.Wait(); err != nil {
			n.t.Errorf("the server exited with %v", err)
		}
	})
}

// kill simulates a crash.
func (n *serverProcess) kill() {
	n.once.Do(func() {
		_ = n.cmd.Process.Kill()
		_ = n.cmd.Wait() // always "signal: killed"
	})
}

// postUntilAvailable posts to an endpoint of the room demo, and retries while the room has no reachable owner.
func (f *fan) postUntilAvailable(endpoint string) (a response) {
	f.t.Helper()
	f.until("the owner responds to "+endpoint, func() bool {
		a = f.do("POST", "/.wr/v1/demo/"+endpoint, "{}")
		return a.StatusCode != http.StatusServiceUnavailable
	})
	return a
}

// TestRoomMovesBetweenReleasedAndCurrentNodes runs the current edge through an upgrade and a rollback of the room's
// owner. Both owners crash, so that their successors have to replay the journal.
func TestRoomMovesBetweenReleasedAndCurrentNodes(t *testing.T) {
	c, e := newMixedNodes(t, 2), newEdge(t)
	old := c.startReleased(0)
	e.mustLoad(c.global(e, "edge"), shared)

	// visit takes one visitor through a whole visit, and leaves a second one inside.
	var inside []*fan
	visit := func(owner string) {
		t.Helper()
		for _, f := range inside {
			if a := f.postUntilAvailable("renew"); a.StatusCode != http.StatusOK {
				t.Fatalf("%s: renewing a pass of an earlier owner: %d %s", owner, a.StatusCode, a.text)
			}
		}
		f := e.fan()
		first := f.enter()["pass"]
		if a := f.postUntilAvailable("renew"); a.StatusCode != http.StatusOK || a.json(t)["pass"] == first {
			t.Fatalf("%s: renew: %d %s", owner, a.StatusCode, a.text)
		}
		if a := f.get("/buy/"); a.text != "the shop" {
			t.Errorf("%s: request with the renewed pass: %d %s", owner, a.StatusCode, a.text)
		}
		renewed := f.cookie("wr_demo_pass")
		if a := f.postUntilAvailable("leave"); a.StatusCode != http.StatusNoContent {
			t.Fatalf("%s: leave: %d %s", owner, a.StatusCode, a.text)
		}
		if a := f.do("GET", "/buy/", "", bearer(renewed)...); a.StatusCode != http.StatusTooManyRequests {
			t.Errorf("%s: request after leave: %d %s", owner, a.StatusCode, a.text)
		}
		stays := e.fan()
		stays.enter()
		inside = append(inside, stays)
		e.until(fmt.Sprintf("%s counts %d visitors inside", owner, len(inside)), func() bool {
			return e.demoRoom()["inside"] == float64(len(inside))
		})
	}
	visit("the released owner")

	old.kill()
	c.start(1)
	current := c.ownerOf(e, "demo")
	visit("the current owner")

	current.Crash()
	c.startReleased(0)
	visit("the released owner after the rollback")
}
