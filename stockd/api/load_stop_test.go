//go:build load

package api

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/client"
	"ticketrush/internal/bound"
	"ticketrush/ledger"
)

// buyer holds units of an area through the client that edges use.
type buyer struct {
	cluster *client.Client
	passes  []string
	next    atomic.Int64
}

// hold requests one unit and returns the response's status and body.
func (b *buyer) hold() (status int, text string, err error) {
	body := strings.NewReader(`{"items":[{"area":"field","quantity":1}]}`)
	req, err := http.NewRequest("POST", "http://cluster/v1/events/stop/holds", body)
	if err != nil {
		return 0, "", err
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Idempotency-Key", uuid.NewString())
	req.Header.Set("Authorization", b.passes[int(b.next.Add(1))%len(b.passes)])
	answer, err := b.cluster.RoundTrip(req)
	if err != nil {
		return 0, "", err
	}
	defer answer.Body.Close()
	said, err := io.ReadAll(answer.Body)
	return answer.StatusCode, string(said), err
}

// TestLoadStop checks that one of two nodes, with 50,000 live holds, exits within two seconds of SIGTERM without
// failing any concurrent hold.
func TestLoadStop(t *testing.T) {
	const live, within = 50_000, 2 * time.Second
	c := newCluster(t, 2)
	chart := `{"format":"ticketrush-chart/1","name":"field","width":100,"height":100,"focal":{"x":50,"y":0},
		"categories":[{"name":"A","color":"#aa0000"}],
		"areas":[{"id":"field","name":"Field","category":"A","capacity":400000,"polygon":[[0,0],[100,0],[100,100]]}]}`
	c.event("stop", chart, "application/json", `"adult"`, `{"category":"A","type":"adult","face":1000}`)
	cluster, err := client.New(client.Config{Seeds: c.peers})
	if err != nil {
		t.Fatal(err)
	}
	cluster.Start()
	defer cluster.Close()
	b := &buyer{cluster: cluster}
	for i := range 60_000 {
		r, _ := http.NewRequest("GET", "/", nil)
		c.visitor(i)(r)
		b.passes = append(b.passes, r.Header.Get("Authorization"))
	}
	crowd := func(clients int, until func() bool) (held int64) {
		var all sync.WaitGroup
		var count atomic.Int64
		for range clients {
			all.Go(func() {
				for !until() {
					status, text, err := b.hold()
					if err != nil || status != http.StatusCreated && status != http.StatusOK { // 200 is a replay
						t.Errorf("a hold failed: %d %s %v", status, text, err)
						return
					}
					count.Add(1)
				}
			})
		}
		all.Wait()
		return count.Load()
	}
	db, err := ledger.Open(t.Context(), c.dsn, ledger.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	owned := func() (most int64, node int) { // the node with the most live holds
		for i := range c.nodes {
			var n int64
			if err := db.SQL().QueryRowContext(t.Context(), `SELECT count(*)
				FROM ledger.holds h JOIN ledger.part p USING (part) JOIN ledger.sess s ON s.id = p.session WHERE h.state = 1 AND
					s.node = $1`, fmt.Sprintf("n%d", i)).Scan(&n); err != nil {
				t.Fatal(err)
			}
			if n > most {
				most, node = n, i
			}
		}
		return most, node
	}
	most, node := owned()
	for most < live && !t.Failed() {
		var left atomic.Int64
		left.Store(2 * max(live-most, 1000))
		crowd(64, func() bool { return left.Add(-1) < 0 })
		most, node = owned()
	}
	var gone atomic.Bool
	var all sync.WaitGroup
	var meanwhile int64
	before := b.next.Load()
	all.Go(func() { meanwhile = crowd(16, gone.Load) })
	c.until("the buyers are running", func() bool { return b.next.Load() > before+100 })
	begin := time.Now()
	if err := c.runs[node].stop(); err != nil {
		t.Error(err)
	}
	took := time.Since(begin)
	gone.Store(true)
	all.Wait()
	t.Logf("a node with %d live holds exited after %v; %d holds were granted meanwhile",
		most, took.Round(time.Millisecond), meanwhile)
	bound.AtMost(t, "seconds to stop a node with 50,000 holds", took.Seconds(), within.Seconds())
	c.reconcile()
}
