package caddymodule

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"ticketrush/client"
	"ticketrush/client/transit"
	"ticketrush/internal/testkit"
	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/internal/testkit/nodetest"
	"ticketrush/ledger/reconcile"
	"ticketrush/pass"
	"ticketrush/room"
)

const nodesKey = nodetest.InternalKey

// apiStatus is the response of the nodes to every request for their public API, which they do not implement.
const apiStatus = http.StatusTeapot

// nodes runs real stockd nodes in the test process on a real Postgres, and holds the files that edges need for them.
type nodes struct {
	t        *testing.T
	dsn      string
	keys     []byte
	gossip   []string
	internal []string
	all      []*nodetest.Node

	sessionTTL time.Duration // 0 for the default

	ca   string // path of the CA certificate; empty for plain HTTP
	cert string // path of the nodes' certificate
}

// newNodes prepares n nodes. Call start to run each. Their sessions outlast any stall of the machine, so use crash to
// fail a node over.
func newNodes(t *testing.T, n int) *nodes {
	t.Helper()
	c := &nodes{t: t, all: make([]*nodetest.Node, n), sessionTTL: testkit.Timeout}
	c.dsn = ledgertest.Database(t).DSN
	var err error
	if c.keys, err = pass.NewKeysFile(); err != nil {
		t.Fatal(err)
	}
	for range n {
		c.gossip = append(c.gossip, fmt.Sprintf("127.0.0.1:%d", freePort(t)))
		c.internal = append(c.internal, fmt.Sprintf("127.0.0.1:%d", freePort(t)))
	}
	return c
}

// global returns the global options that connect an edge to the nodes. The edge gets only the edge key.
func (c *nodes) global(e *edge, name string) string {
	keys, key := e.write("room.keys", string(c.keys)), e.write("edge.key", pass.EdgeKey(nodesKey))
	text := "waiting_room {\n keys " + keys + "\n edge " + name + "\n stockd"
	if c.ca != "" {
		return text + " https://" + strings.Join(c.internal, " https://") + " {\n key " + key + "\n ca " + c.ca + "\n }\n }"
	}
	return text + " http://" + strings.Join(c.internal, " http://") + " {\n key " + key + "\n }\n }"
}

func (c *nodes) start(i int) {
	c.t.Helper()
	keys, err := pass.ParseKeyring(c.keys)
	if err != nil {
		c.t.Fatal(err)
	}
	cfg, options := nodetest.ClusterConfig(c.dsn, c.gossip, i), nodetest.Options{RoomKeys: keys}
	cfg.InternalAddr, cfg.SessionTTL = c.internal[i], c.sessionTTL
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(apiStatus) }))
	c.t.Cleanup(api.Close)
	cfg.APIAddr = api.Listener.Addr().String()
	if c.ca != "" {
		log := slog.New(slog.DiscardHandler)
		cfg.TLS, cfg.TLSRequired = true, true
		if options.Certificate, err = transit.OpenCertificate(c.cert, "", log); err != nil {
			c.t.Fatal(err)
		}
		if cfg.Trust, err = transit.OpenTrust(c.ca, log); err != nil {
			c.t.Fatal(err)
		}
	}
	c.all[i] = nodetest.Start(c.t, cfg, options)
}

// ownerOf waits until a running node owns the room, and returns it.
func (c *nodes) ownerOf(e *edge, name string) (owner *nodetest.Node) {
	c.t.Helper()
	e.until("a node owns "+name, func() bool {
		for _, n := range c.all {
			if n != nil && n.Running() && n.Promising() && n.Local(client.PartitionOfRoom(name)) {
				owner = n
				return true
			}
		}
		return false
	})
	return owner
}

// crash crashes a node, and lets its session expire at once.
func (c *nodes) crash(n *nodetest.Node) {
	c.t.Helper()
	n.Crash()
	c.exec("UPDATE ledger.sess SET expires_at = clock_timestamp() WHERE internal_addr = $1", n.InternalAddr)
}

// reschedule changes the stored settings of the room demo, and restarts its owner, which reads them only at the start.
// It stands in for the passing of time, because a test cannot set the ledger's clock.
func (c *nodes) reschedule(e *edge, change func(*room.Settings)) {
	c.t.Helper()
	owner := c.ownerOf(e, "demo")
	rooms, err := owner.Ledger().Rooms(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	var settings room.Settings
	if err := json.Unmarshal(rooms[0].Settings, &settings); err != nil {
		c.t.Fatal(err)
	}
	change(&settings)
	text, err := json.Marshal(settings)
	if err != nil {
		c.t.Fatal(err)
	}
	c.exec("UPDATE ledger.rooms SET settings = $1", string(text))
	owner.Shutdown(c.t)
	c.start(slices.Index(c.all, owner))
}

func (c *nodes) exec(statement string, args ...any) {
	c.t.Helper()
	db, err := sql.Open("postgres", c.dsn)
	if err != nil {
		c.t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.ExecContext(c.t.Context(), statement, args...); err != nil {
		c.t.Fatal(err)
	}
}

// reconcile returns the number of discrepancies in the ledger.
func (c *nodes) reconcile() (discrepancies int, err error) {
	for _, n := range c.all {
		if n == nil || !n.Running() {
			continue
		}
		report, err := reconcile.Run(context.Background(), n.Ledger(), reconcile.Options{})
		if err != nil {
			return 0, err
		}
		for _, check := range report.Checks {
			discrepancies += len(check.Breaks)
		}
		return discrepancies, nil
	}
	return 0, errors.New("no node is running")
}
