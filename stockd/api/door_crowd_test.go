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
	ticket  string
	arrival int    // the phase of its first entry
	entry   string // the ID of its latest scan at any gate, if that is an entry
	inside  bool   // according to the scans that the server has
}

// crowdModel holds the expected outcome of the scans so far.
type crowdModel struct {
	doubles map[string]string // maps the ID of a double entry to that of the entry which it repeats
	queue   []doorScan        // the scans of the offline scanner
}

// record notes that a person has passed a gate.
func (m *crowdModel) record(v *crowdVisitor, id, direction string) {
	if direction == "out" {
		id = ""
	} else if v.entry != "" {
		m.doubles[id] = v.entry
	}
	v.entry = id
}

// crowd lets 1,000 tickets pass three scanners. The third is offline at first, and its clock is wrong.
//
// Offline and online phases alternate. A node corrects an upload's times only up to the request's latency, so the test
// dates the phases an hour apart. Their order then does not depend on the machine's speed.
func (d *doorTest) crowd() {
	const phases = 8
	t, random := d.t, rand.New(rand.NewPCG(36, 1000))
	phones := []option{d.phone("North", false), d.phone("South", false), d.phone("Cellar", false)}
	visitors, m := d.inviteCrowd(phones[0], 1000), crowdModel{doubles: map[string]string{}}
	for i := range visitors {
		visitors[i].arrival = random.IntN(phases)
	}
	for phase := range phases {
		for i := range visitors {
			v, direction := &visitors[i], "in"
			if phase < v.arrival || phase > v.arrival && random.IntN(4) > 0 {
				continue
			}
			if v.entry != "" && random.IntN(2) == 0 { // otherwise the holder returns, or a friend tries a copy
				direction = "out"
			}
			if phase%2 == 1 {
				d.passOnline(&m, v, direction, phones[:1+random.IntN(4)/3])
				continue
			}
			scan := doorScan{uuid.NewString(), v.ticket, direction, time.Now().Add(time.Duration(phase-phases) * time.Hour)}
			m.queue = append(m.queue, scan)
			m.record(v, scan.ID, direction)
		}
		d.execute(`SET LOCAL session_replication_role = replica; UPDATE ledger.door_scans SET at = at - interval '1 hour'
			WHERE event = (SELECT id FROM ledger.events WHERE slug = 'crowd')`)
	}
	random.Shuffle(len(m.queue), func(i, j int) { m.queue[i], m.queue[j] = m.queue[j], m.queue[i] })
	d.syncTwice(&m, phones[2])
	for i := range visitors {
		visitors[i].inside = visitors[i].entry != ""
	}
	// All three are online. Visitors leave, return, and try a ticket that is inside.
	for range 150 {
		d.passOnline(&m, &visitors[random.IntN(len(visitors))], []string{"in", "in", "out"}[random.IntN(3)], phones)
	}
	inside := len(slices.DeleteFunc(visitors, func(v crowdVisitor) bool { return !v.inside }))
	d.wantCounts(phones[2], fmt.Sprint(1000, inside, len(m.doubles)))
	t.Logf("%d offline scans, %d double entries, %d inside", len(m.queue), len(m.doubles), inside)
}

// passOnline scans an exit with the last phone, or an entry with all phones at once.
func (d *doorTest) passOnline(m *crowdModel, v *crowdVisitor, direction string, phones []option) {
	if direction == "out" {
		want := map[bool]string{true: "ok", false: "not-inside"}[v.inside]
		if got := d.scanDirectly(0, phones[len(phones)-1], uuid.NewString(), v.ticket, "out"); got != want {
			d.t.Fatalf("the exit of ticket %s: %q, want %q", v.ticket, got, want)
		}
		m.record(v, "", "out")
	} else if id := d.race(v, phones); id != "" {
		m.record(v, id, "in")
	}
	v.inside = direction == "in"
}

// syncTwice uploads the queue twice, and checks the reported double entries. A batch may report an entry whose exit is
// still to come, so only the second pass must report nothing else.
func (d *doorTest) syncTwice(m *crowdModel, phone option) {
	for pass := range 2 {
		reported := map[string]string{}
		for batch := range slices.Chunk(m.queue, 300) {
			for _, c := range d.upload(phone, 7*time.Hour, batch...).Conflicts {
				reported[c.Scan.ID] = c.Kind + " " + c.Previous.ID
			}
		}
		missed := maps.Clone(m.doubles)
		maps.DeleteFunc(missed, func(id, previous string) bool { return reported[id] == "double-entry "+previous })
		if len(missed) > 0 || pass == 1 && len(reported) != len(m.doubles) {
			d.t.Errorf("pass %d reported %d conflicts and missed %d of %d", pass, len(reported), len(missed), len(m.doubles))
		}
	}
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

// race scans a ticket with all phones at once, through both nodes. It checks that exactly one admits it, or none if it
// is inside, and returns the ID of that scan.
func (d *doorTest) race(v *crowdVisitor, phones []option) (id string) {
	results, ids := make([]string, len(phones)), make([]string, len(phones))
	var scans sync.WaitGroup
	for i, phone := range phones {
		ids[i] = uuid.NewString()
		scans.Go(func() { results[i] = d.scanDirectly(i%2, phone, ids[i], v.ticket, "in") })
	}
	scans.Wait()
	want := slices.Repeat([]string{"again"}, len(phones))
	if i := max(0, slices.Index(results, "ok")); !v.inside {
		want[i], id = "ok", ids[i]
	}
	if !slices.Equal(results, want) {
		d.t.Fatalf("ticket %s: %q, want %q", v.ticket, results, want)
	}
	return id
}

// scanDirectly returns the result of a scan, or an error's text. It skips the contract check, which would serialize
// the scans, and retries after 503.
func (d *doorTest) scanDirectly(node int, phone option, id, ticket, direction string) string {
	for {
		r, err := http.NewRequestWithContext(d.t.Context(), http.MethodPost, d.nodes[node].String()+"/v1/door/scans",
			strings.NewReader(fmt.Sprintf(`{"id":%q,"ticket":%q,"direction":%q}`, id, ticket, direction)))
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
