package caddymodule

import (
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// Places and passes survive twenty reloads, half of which Caddy rejects, while 500 visitors poll and some are admitted.
func TestReloadsUnderLoad(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	const crowd, reloads, slots = 500, 20, 100
	site := func(limit int) string {
		return strings.NewReplacer("max_active 3", "max_active "+strconv.Itoa(limit), "pass 1m", "pass 10m",
			"rate 200", "rate 1000").Replace(shop)
	}
	e.mustLoad("", site(slots))
	people, ranks, inside := make([]*fan, crowd), make([]any, crowd), 0
	for i := range people {
		people[i] = e.fan()
		ranks[i] = people[i].join().json(t)["rank"]
	}
	for i := range reloads {
		var g sync.WaitGroup
		for n, p := range people {
			g.Go(func() {
				switch a := p.get("/.wr/v1/demo/place"); {
				case n >= inside && n < inside+slots/reloads:
					p.enter()
				case a.StatusCode != 200 || a.json(t)["rank"] != ranks[n]:
					t.Errorf("reload %d: the visitor with rank %v got %d %s", i, ranks[n], a.StatusCode, a.text)
				case n < inside && p.get("/buy/").StatusCode != 200:
					t.Errorf("reload %d: an admitted visitor was rejected", i)
				}
			})
		}
		limit, text := slots+i, site(slots+i)
		refused := i%2 == 1
		if refused {
			limit--
			text += "\n}\nhttp://" + taken.Addr().String() + " {\nrespond x"
		}
		if err := e.load("", text); (err != nil) != refused {
			t.Errorf("reload %d: %v", i, err)
		}
		g.Wait()
		inside += slots / reloads
		if r := e.demoRoom(); r["max_active"] != float64(limit) ||
			r["inside"] != float64(inside) || r["joined"] != float64(crowd) {
			t.Errorf("after reload %d, with max_active %d and %d inside: %v", i, limit, inside, r)
		}
	}
}
