//go:build load

package api

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/lib/pq"

	"ticketrush/client"
	"ticketrush/internal/bound"
	"ticketrush/ledger"
	"ticketrush/stockd/stock"
)

// pastEvent copies an event as a closed one that took place two months ago. pastStock adds its sold seats.
const pastEvent = `
WITH e AS (
    INSERT INTO ledger.events(uid, slug, name, chart, state, starts_at, currency, hold_ttl_s, max_hold_ttl_s,
        limit_tid, limit_account, limit_document)
    SELECT gen_random_uuid(), $2, name, chart, 'closed', now() - interval '60 days', currency, hold_ttl_s,
    	max_hold_ttl_s,
        0, 0, 0
      FROM ledger.events WHERE id = $1 RETURNING id),
n AS (INSERT INTO ledger.sections(event, section, name)
      SELECT e.id, s.section, s.name FROM e, ledger.sections s WHERE s.event = $1),
p AS (INSERT INTO ledger.price_tiers SELECT e.id, t.category, t.type, t.category_name, t.type_name, t.face, t.fee, t.tax
        FROM e, ledger.price_tiers t WHERE t.event = $1)
SELECT id FROM e`

const pastStock = `
WITH g AS (
    INSERT INTO ledger.segments(event, segment, part, section, name, area, score, home, opened, capacity, sold)
    SELECT $2, s.segment, ($3::int[])[s.segment], s.section, s.name, s.area, s.score, s.home, s.opened, s.capacity,
           s.capacity
      FROM ledger.segments s WHERE s.event = $1)
INSERT INTO ledger.seats(event, seat, segment, label, category, state, ver, hold, order_id, attempt)
SELECT $2, s.seat, s.segment, s.label, s.category, 3, 3, $4, $4, 1 FROM ledger.seats s WHERE s.event = $1`

// TestLoadPastEvents checks that 100 past events, with 20,000 sold seats each, slow a failover by at most 25%.
func TestLoadPastEvents(t *testing.T) {
	const sections, events, times = 40, 100, 5
	c := newCluster(t, 3, "STOCKD_SESSION_TTL=3s", "STOCKD_BALANCE_AFTER=500ms", "STOCKD_MOVE_COOLDOWN=1s")
	var csv strings.Builder
	csv.WriteString("section,row,seat,category,x,y,flags\n")
	for s := range sections {
		for n := range 500 {
			fmt.Fprintf(&csv, "S%d,%d,%d,A,%d,%d,\n", s, n/25+1, n%25+1, 10*(n%25)+400*(s%8), 10*(n/25)+400*(s/8))
		}
	}
	c.event("stop", csv.String(), "text/csv", `"adult"`, `{"category":"A","type":"adult","face":1000}`)
	cluster, err := client.New(client.Config{Seeds: c.peers, Budget: time.Minute, Tries: 10_000})
	if err != nil {
		t.Fatal(err)
	}
	cluster.Start()
	defer cluster.Close()
	visitor := 0
	killed := func() time.Duration { // time from a crash until every section sells again
		last := len(c.runs) - 1
		begin := time.Now()
		c.runs[last].crash()
		var all sync.WaitGroup
		for s := range sections {
			visitor++
			pass, _ := http.NewRequest("GET", "/", nil)
			c.visitor(visitor)(pass)
			all.Go(func() {
				body := fmt.Sprintf(`{"best_available":{"quantity":1,"sections":["S%d"]}}`, s)
				key := uuid.NewString()
				for {
					req, _ := http.NewRequest("POST", "http://cluster/v1/events/stop/holds", strings.NewReader(body))
					req.Header = http.Header{
						"Content-Type": {"application/json"}, "Idempotency-Key": {key}, "Authorization": pass.Header["Authorization"],
					}
					answer, err := cluster.RoundTrip(req)
					if err != nil {
						t.Error(err)
						return
					}
					answer.Body.Close()
					if answer.StatusCode/100 == 2 {
						return
					}
				}
			})
		}
		all.Wait()
		took := time.Since(begin)
		c.runs[last] = c.start(c.runs[last].cmd.Path, c.runs[last].cmd.Env[len(os.Environ()):]...)
		c.until("the node has its stock again", func() bool { return c.raw(last, "/readyz") == http.StatusOK })
		return took
	}
	median := func() time.Duration {
		var list []time.Duration
		for range times {
			list = append(list, killed().Round(time.Millisecond))
		}
		t.Log(list)
		slices.Sort(list)
		return list[times/2]
	}
	without := median()
	db, err := ledger.Open(t.Context(), c.dsn, ledger.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	conn, err := db.SQL().Conn(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	// Disable triggers, to insert two million rows quickly.
	if _, err := conn.ExecContext(t.Context(), `SET session_replication_role = replica`); err != nil {
		t.Fatal(err)
	}
	for i := range events {
		var id int
		if err := conn.QueryRowContext(t.Context(), pastEvent, 1, fmt.Sprintf("past-%d", i)).Scan(&id); err != nil {
			t.Fatal(err)
		}
		parts := make([]int32, sections)
		for s := range parts {
			parts[s] = int32(stock.PartitionOf(stock.EventID(id), stock.SegmentNo(s+1)))
		}
		if _, err := conn.ExecContext(t.Context(), pastStock, 1, id, pq.Array(parts), uuid.New()); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := conn.ExecContext(t.Context(), `UPDATE ledger.catalog_version SET ver = ver + 1`); err != nil {
		t.Fatal(err)
	}
	for i := range c.nodes {
		c.until("the past events are known", func() bool {
			return c.raw(i, fmt.Sprintf("/v1/events/past-%d", events-1)) == http.StatusOK
		})
	}
	with := median()
	t.Logf("failover takes %v; with %d past events, %v", without, events, with)
	bound.AtMost(t, "time of a failover with past events over without", with.Seconds()/without.Seconds(), 1.25)
}

// crash kills the process and waits for it to exit.
func (r *run) crash() {
	r.killed.Store(true)
	_ = r.cmd.Process.Kill()
	_ = r.stop()
}
