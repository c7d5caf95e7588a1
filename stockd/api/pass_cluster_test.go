package api

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/client"
	"ticketrush/pass"
	"ticketrush/room"
	"ticketrush/room/host"
)

const clusterKey = "0123456789abcdef"

// testEdge is a minimal edge for a waiting room that the nodes own.
type testEdge struct {
	t     *testing.T
	c     *cluster
	nodes *client.Client
	room  *client.Room
	edge  *room.Edge
}

func newTestEdge(t *testing.T, c *cluster, name string) *testEdge {
	t.Helper()
	nodes, err := client.New(client.Config{Seeds: c.peers, InternalKey: clusterKey})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(nodes.Close)
	now := time.Now()
	d := &testEdge{t, c, nodes, nodes.Room(name), room.NewEdge("edge", uint64(now.UnixNano()), now)}
	set := room.Settings{Rate: 1000, MaxActive: 1000, PassLife: 10 * time.Minute}
	c.until("the room is entered", func() bool { _, err := d.room.Enter(t.Context(), set); return err == nil })
	c.until("the room is open", d.sync)
	return d
}

func (d *testEdge) sync() bool {
	sent := time.Now()
	report := d.edge.Report(sent)
	answer, err := d.room.Sync(d.t.Context(), &report)
	if err == nil {
		d.edge.Took(sent, time.Now(), &report, answer)
	}
	return err == nil
}

// admit joins the queue as a new visitor and returns the visitor's ID and pass.
func (d *testEdge) admit(name string) (tid room.Tid, text string) {
	d.t.Helper()
	tid = room.Tid(uuid.New())
	rank, err := d.edge.Join(time.Now(), tid, room.ClassArrival)
	if err != nil {
		d.t.Fatal(err)
	}
	var s room.Session
	d.c.until("a pass", func() bool {
		d.sync()
		claim := room.Claim{Tid: tid, Rank: rank, Until: time.Now().Add(time.Second)}
		claimed, err := d.room.Claim(d.t.Context(), claim)
		s = claimed.Session
		return err == nil && claimed.Granted
	})
	text, err = d.c.keys.Sign(&pass.Token{
		Type: pass.Pass, Room: pass.RoomNumber(name), Edition: d.edge.Edition(), Renewal: s.Renewal, Tid: tid, Rank: s.Rank,
		Issued: time.UnixMilli(s.Issued), Expires: time.UnixMilli(s.Expires),
	})
	if err != nil {
		d.t.Fatal(err)
	}
	return tid, text
}

// throughEdge sends a hold through the edge's client and returns the status. A non-empty tid means that the edge has
// verified the pass itself.
func (d *testEdge) throughEdge(slug, text, tid string) int {
	d.t.Helper()
	body := []byte(`{"items":[{"area":"floor"}]}`)
	url := "http://x/v1/events/" + slug + "/holds"
	r, err := http.NewRequestWithContext(d.t.Context(), http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		d.t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Idempotency-Key", uuid.NewString())
	r.Header.Set("Authorization", "WaitingRoom "+text)
	if tid != "" {
		r.Header.Set("X-Wr-Tid", tid)
	}
	resp, err := d.nodes.RoundTrip(r)
	if err != nil {
		d.t.Fatal(err)
	}
	defer resp.Body.Close()
	_, _ = io.Copy(io.Discard, resp.Body)
	return resp.StatusCode
}

// rejectsRevokedPasses checks that no node accepts the pass of a visitor who has left or was banned, or a pass of the
// previous edition.
func rejectsRevokedPasses(t *testing.T, c *cluster) {
	const slug, name = "doors", "doors"
	plan := c.do(0, "POST", "/v1/charts?name=doors", string(chartText()), bearerKey(opsKey)).want(t, 201, "")
	event := fmt.Sprintf(`{"slug":%q,"name":"Night","chart":%q,"starts_at":"2037-12-24T19:00:00Z","currency":"EUR",
		"room":%q,"types":["adult","child"],"prices":[%s],"open":true}`, slug, plan.string("id"), name, e2ePrices)
	c.do(0, "POST", "/v1/events", event, bearerKey(opsKey)).want(t, 201, "")
	d := newTestEdge(t, c, name)
	hold := func(what, text string, status int) {
		t.Helper()
		kind := map[int]string{403: "admission-required"}[status]
		for node := range c.nodes {
			c.until("the event is known", func() bool { return c.raw(node, "/v1/events/"+slug) == http.StatusOK })
			r := c.do(node, "POST", "/v1/events/"+slug+"/holds", `{"items":[{"area":"floor"}]}`,
				header("Authorization", "WaitingRoom "+text))
			if r.status != status || kind != "" && r.body["type"] != "/problems/"+kind {
				t.Errorf("%s: node %d returns %d, want %d: %s", what, node, r.status, status, r.text)
			}
		}
		if got := d.throughEdge(slug, text, ""); got != status {
			t.Errorf("%s: through an edge that does not verify the pass: %d, want %d", what, got, status)
		}
	}
	left, leftPass := d.admit(name)
	banned, bannedPass := d.admit(name)
	_, stays := d.admit(name)
	hold("admitted visitor", leftPass, http.StatusCreated)
	if err := d.room.Leave(t.Context(), left); err != nil {
		t.Fatal(err)
	}
	if err := d.room.Ban(t.Context(), banned, time.Now().Add(time.Hour)); err != nil {
		t.Fatal(err)
	}
	hold("visitor who left", leftPass, http.StatusForbidden)
	hold("banned visitor", bannedPass, http.StatusForbidden)
	hold("remaining visitor", stays, http.StatusCreated)
	// The node trusts an edge's verification, but only for the visitor that the edge names.
	if got := d.throughEdge(slug, leftPass, left.String()); got != http.StatusCreated {
		t.Errorf("pass verified by the edge: status %d", got)
	}
	if got := d.throughEdge(slug, leftPass, banned.String()); got != http.StatusForbidden {
		t.Errorf("pass of a different visitor than the edge named: status %d", got)
	}
	if err := d.room.Change(t.Context(), host.Change{Action: "edition", Reason: "test"}); err != nil {
		t.Fatal(err)
	}
	hold("pass of the previous edition", stays, http.StatusForbidden)
}
