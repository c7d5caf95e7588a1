//go:build compat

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
	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/internal/testkit/nodetest"
	"ticketrush/ledger"
	"ticketrush/pass"
)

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

// mixedNodes is a cluster during a rolling upgrade. Each node runs either the current code (start) or the last release
// (startReleased). The methods ownerOf and reconcile only see nodes of the current code.
type mixedNodes struct {
	*nodes
	secrets []byte
}

// newMixedNodes prepares n nodes on a ledger that the last release created. Call migrate before start.
func newMixedNodes(t *testing.T, n int) *mixedNodes {
	t.Helper()
	c := &mixedNodes{nodes: &nodes{t: t, dsn: ledgertest.Released(t).DSN, all: make([]*nodetest.Node, n),
		sessionTTL: testkit.Timeout}}
	var err error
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

func (c *mixedNodes) migrate() {
	c.t.Helper()
	if _, err := ledger.Migrate(c.t.Context(), c.dsn); err != nil {
		c.t.Fatal(err)
	}
}

// startReleased starts node i as a process of the last release. It does not wait until the node is ready. The returned
// function crashes the node, and lets its session expire at once.
func (c *mixedNodes) startReleased(i int) (crash func()) {
	c.t.Helper()
	cmd := exec.Command(testkit.Released(c.t, testkit.LastRelease, "stockd"), "serve")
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
		"STOCKD_SESSION_TTL=1m",
	}
	p := startServerProcess(c.t, cmd)
	return func() {
		p.kill()
		c.exec("UPDATE ledger.sess SET expires_at = clock_timestamp() WHERE internal_addr = $1", c.internal[i])
	}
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

// startEdge runs the current Caddy or that of the last release, with the nodes as the owner of the room demo.
func (c *mixedNodes) startEdge(e *edge, version, site string) {
	c.t.Helper()
	if version == "released" {
		e.startReleased(testkit.LastRelease, c.global(e, "edge"), site)
	} else {
		e.mustLoad(c.global(e, "edge"), site)
	}
}

// TestRoomMovesBetweenReleasedAndCurrentNodes runs an edge of each version through an upgrade and a rollback of the
// room's owner. Both owners crash, so that their successors have to replay the journal.
func TestRoomMovesBetweenReleasedAndCurrentNodes(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"current", "released"} {
		t.Run(version+" edge", func(t *testing.T) {
			t.Parallel()
			checkRoomMoves(t, version)
		})
	}
}

func checkRoomMoves(t *testing.T, version string) {
	c, e := newMixedNodes(t, 2), newChildEdge(t)
	crashReleased := c.startReleased(0)
	c.startEdge(e, version, shared)
	c.migrate()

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

	crashReleased()
	c.start(1)
	current := c.ownerOf(e, "demo")
	visit("the current owner")

	c.crash(current)
	c.startReleased(0)
	visit("the released owner after the rollback")
}

// The options queue, renew and release work with an edge of one version and an owner of the other. An owner of the
// edge's version then takes over the room, with its direct admissions.
func TestAnySiteAcrossVersions(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"current", "released"} {
		t.Run(version+" edge", func(t *testing.T) {
			t.Parallel()
			c, s := newMixedNodes(t, 2), prepareAnySite(t)
			c.migrate()
			var takeOver func()
			if version == "current" {
				crash := c.startReleased(0)
				takeOver = func() { crash(); c.start(1) }
			} else {
				c.start(0)
				takeOver = func() { c.crash(c.ownerOf(s.edge, "demo")); c.startReleased(1) }
			}
			c.startEdge(s.edge, version, s.config("pass 10m;grace 1s;queue when_full;renew auto;release /buy/thanks"))
			// A visitor gets a place when the owner confirms the pass, and loses it when the owner frees the slot.
			finishVisit := func(f *fan) {
				t.Helper()
				s.until("the owner has confirmed the pass", func() bool {
					return f.get("/buy/style.css").fromSite() && f.cookie("wr_demo_place") != ""
				})
				s.until("the owner has freed the slot", func() bool {
					wantSite(t, f.get("/buy/thanks"))
					return f.cookie("wr_demo_place") == ""
				})
				wantSite(t, f.get("/buy/thanks"))
			}
			arrive := func() *fan {
				f := s.browser()
				s.until("the visitor is admitted without a claim", func() bool { return f.get("/buy/").fromSite() })
				return f
			}
			finishVisit(arrive())
			second := arrive()
			takeOver()
			finishVisit(second)
		})
	}
}
