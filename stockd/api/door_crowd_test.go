package api

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"
)

// crowdVisitor is the model of one ticket.
type crowdVisitor struct {
	ticket    string
	inside    bool // the last person who passed a gate with this ticket went in
	lostTrack bool // the offline scanner has scanned it since the last upload
}

// crowd lets 1,000 tickets pass three scanners. The third is offline at first, and its clock is wrong.
//
// A node corrects an upload's times only up to the request's latency. The offline scans are therefore dated two hours
// back, before all online scans, so that the order does not depend on the machine's speed.
func (d *doorTest) crowd() {
	t, random := d.t, rand.New(rand.NewPCG(36, 1000))
	phones := []option{d.phone("North", false), d.phone("South", false), d.phone("Cellar", false)}
	visitors := d.inviteCrowd(phones[0], 1000)

	// The cellar admits some visitors without a network. Some leave again, and some lend their ticket to a friend.
	var queue []doorScan
	doubles := map[string]bool{}
	for i := range visitors[:400] {
		v := &visitors[i]
		for step, direction := range strings.Fields([]string{"in", "in out", "in out in", "in in"}[random.IntN(4)]) {
			scan := doorScan{uuid.NewString(), v.ticket, direction, time.Now().Add(time.Duration(step-12) * 10 * time.Minute)}
			if direction == "in" && v.inside {
				doubles[scan.ID] = true
			}
			v.inside, v.lostTrack, queue = direction == "in", true, append(queue, scan)
		}
	}
	// Meanwhile the two online scanners see most tickets, some of them at the same moment.
	for i := range visitors {
		if v := &visitors[i]; !v.lostTrack || random.IntN(3) == 0 {
			if id := d.race(v, phones[:1+random.IntN(4)/3], true); v.inside {
				doubles[id] = true
			}
			v.inside = true
		}
	}
	// The cellar uploads its queue in any order, and twice. A batch may report an entry whose exit is still to come, so
	// only the second pass is exact.
	random.Shuffle(len(queue), func(i, j int) { queue[i], queue[j] = queue[j], queue[i] })
	for pass := range 2 {
		reported := map[string]bool{}
		for batch := range slices.Chunk(queue, 300) {
			for _, c := range d.upload(phones[2], 7*time.Hour, batch...).Conflicts {
				reported[c.Scan.ID] = c.Kind == "double-entry"
			}
		}
		missed := slices.DeleteFunc(slices.Collect(maps.Keys(doubles)), func(id string) bool { return reported[id] })
		if len(missed) > 0 || pass == 1 && len(reported) != len(doubles) {
			t.Errorf("pass %d reported %d conflicts and missed %d of %d", pass, len(reported), len(missed), len(doubles))
		}
	}
	// All three are online. Visitors leave, return, and try a ticket that is inside.
	for range 200 {
		v := &visitors[random.IntN(len(visitors))]
		if v.inside && random.IntN(2) == 0 {
			d.do(0, "POST", "/v1/door/scans", fmt.Sprintf(`{"id":%q,"ticket":%q,"direction":"out"}`, uuid.New(), v.ticket),
				phones[2]).want(t, 200, "")
			v.inside = false
		}
		if random.IntN(4) > 0 {
			d.race(v, phones, !v.inside)
			v.inside = true
		}
	}
	inside := len(slices.DeleteFunc(visitors, func(v crowdVisitor) bool { return !v.inside }))
	d.wantCounts(phones[2], fmt.Sprint(1000, inside, len(doubles)))
	t.Logf("%d offline scans, %d double entries, %d inside", len(queue), len(doubles), inside)
}

// inviteCrowd issues n standing tickets, and reads them as a scanner does.
func (d *doorTest) inviteCrowd(phone option, n int) (visitors []crowdVisitor) {
	ops := bearerKey(opsKey)
	d.do(0, "PUT", d.path+"/areas/floor", fmt.Sprintf(`{"capacity":%d}`, n), ops).want(d.t, 200, "")
	list := "name,tickets,section\n"
	for i := range n / 20 {
		list += fmt.Sprintf("Group %d,20,floor\n", i)
	}
	d.do(0, "POST", d.path+"/guests", list, ops, header("Content-Type", "text/csv")).want(d.t, 201, "")
	for _, row := range d.poll(phone, "").Tickets {
		visitors = append(visitors, crowdVisitor{ticket: row[0].(string)})
	}
	if len(visitors) != n {
		d.t.Fatalf("the feed has %d tickets, want %d", len(visitors), n)
	}
	return visitors
}

// race scans a ticket with all phones at once, through both nodes. It checks that exactly one admits it, or none unless
// admit is set, and returns the ID of that scan.
func (d *doorTest) race(v *crowdVisitor, phones []option, admit bool) (id string) {
	results, ids := make([]string, len(phones)), make([]string, len(phones))
	var scans sync.WaitGroup
	for i, phone := range phones {
		ids[i] = uuid.NewString()
		scans.Go(func() { results[i] = d.scanDirectly(i%2, phone, ids[i], v.ticket) })
	}
	scans.Wait()
	want := slices.Repeat([]string{"again"}, len(phones))
	if i := max(0, slices.Index(results, "ok")); admit {
		want[i], id = "ok", ids[i]
	}
	if !slices.Equal(results, want) {
		d.t.Fatalf("ticket %s: %q, want %q", v.ticket, results, want)
	}
	return id
}

// scanDirectly returns the result of an entry, or an error's text. It skips the contract check, which would serialize
// the scans, and retries after 503.
func (d *doorTest) scanDirectly(node int, phone option, id, ticket string) string {
	for {
		r, err := http.NewRequestWithContext(d.t.Context(), http.MethodPost, d.nodes[node].String()+"/v1/door/scans",
			strings.NewReader(fmt.Sprintf(`{"id":%q,"ticket":%q}`, id, ticket)))
		if err != nil {
			return err.Error()
		}
		r.Header.Set("Content-Type", "application/json")
		phone(r)
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			return err.Error()
		}
		var verdict struct{ Result, Detail string }
		err = json.NewDecoder(response.Body).Decode(&verdict)
		response.Body.Close()
		if err != nil {
			return err.Error()
		}
		if response.StatusCode != http.StatusServiceUnavailable {
			return verdict.Result + verdict.Detail
		}
	}
}
