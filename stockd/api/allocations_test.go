package api

import (
	"bufio"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/events"
	"ticketrush/stockd/internal/rest/holds"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// allocationTest manages one event of a cluster as its organiser. The event has row N-1 with 20 seats, row S-1 with 10,
// a floor of 50 units in five segments, and an empty allocation named sponsor.
type allocationTest struct {
	*testing.T
	c    *cluster
	slug string
}

func (s allocationTest) request(method, path, body string, options ...option) result {
	s.Helper()
	return s.c.do(0, method, "/v1/events/"+s.slug+path, body, append([]option{bearerKey(opsKey)}, options...)...)
}

func (s allocationTest) move(body string, moved float64) result {
	s.Helper()
	r := s.request("POST", "/moves", body).want(s, 201, "")
	if r.body["moved"] != moved {
		s.Fatalf("%s: %s, want %v moved", body, r.text, moved)
	}
	return r
}

// wantCounts checks each allocation's name and its capacity, free, held and sold counts.
func (s allocationTest) wantCounts(want string) events.AllocationsDoc {
	s.Helper()
	var doc events.AllocationsDoc
	if err := json.Unmarshal(s.request("GET", "/allocations?seats=1", "").want(s, 200, "").text, &doc); err != nil {
		s.Fatal(err)
	}
	got := ""
	for _, a := range doc.Allocations {
		got += fmt.Sprint(a.Name, a.CountsDoc)
	}
	if got != want {
		s.Fatalf("%s, want %s", got, want)
	}
	return doc
}

// awaitTotals waits until the availability reports the wanted totals.
func (s allocationTest) awaitTotals(query string, want rest.CountsDoc) (doc holds.AvailabilityDoc) {
	s.Helper()
	s.c.until(fmt.Sprint(s.slug, query, " shows ", want), func() bool {
		return json.Unmarshal(s.request("GET", "/availability"+query, "").text, &doc) == nil && doc.Totals == want
	})
	return doc
}

func (s allocationTest) buy(body string) {
	s.Helper()
	h := s.request("POST", "/holds", body).want(s, 201, "")
	s.c.pay(0, s.c.do(0, "POST", "/v1/holds/"+h.string("id")+"/order", ``, holdToken(h)).want(s, 201, ""))
}

func (s allocationTest) wantBody(r result, words ...string) {
	s.Helper()
	for _, want := range words {
		if !strings.Contains(string(r.text), want) {
			s.Errorf("%q is missing: %s", want, r.text)
		}
	}
}

func TestAllocations(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	for _, test := range []struct {
		slug string
		run  func(allocationTest)
	}{
		{"upgrade", allocationTest.upgrade},
		{"seats", allocationTest.seats},
		{"standing", allocationTest.standing},
		{"later", allocationTest.scheduled},
		{"capacity", allocationTest.capacity},
		{"retried", allocationTest.retriedCapacity},
		{"invalid", allocationTest.invalidRequests},
		{"together", allocationTest.concurrent},
		{"members", allocationTest.members},
		{"stream", allocationTest.stream},
		{"commands", allocationTest.commands},
		{"left", allocationTest.resumeMove},
	} {
		t.Run(test.slug, func(t *testing.T) {
			c.event(test.slug, string(chartText()), "application/json", `"adult","child"`, e2ePrices)
			s := allocationTest{t, c, test.slug}
			s.request("PUT", "/allocations/sponsor", `{"access":"key"}`).want(t, 200, "")
			test.run(s)
		})
	}
	if notes := c.reconcile().Notes; len(notes) > 0 {
		t.Error(notes)
	}
}

// upgrade checks that a node of the previous version blocks moves, and cannot start once stock has been moved.
func (s allocationTest) upgrade() {
	const old = `INSERT INTO ledger.sess(node, api_addr, internal_addr, expires_at)
		VALUES ('elder', '', '', now() + interval '1 hour') RETURNING id`
	s.c.onLedger(func(db *ledger.DB) error {
		if err := db.FormatSet(s.Context(), 1); err != nil {
			return err
		}
		var session int64
		if err := db.SQL().QueryRowContext(s.Context(), old).Scan(&session); err != nil {
			return err
		}
		s.wantBody(s.request("POST", "/moves", `{"to":"sponsor","quantity":1}`).want(s, 409, "illegal-transition"), "elder")
		if err := db.SessionEnd(s.Context(), session); err != nil {
			return err
		}
		s.move(`{"to":"sponsor","quantity":1}`, 1)
		if _, err := db.SQL().ExecContext(s.Context(), old); err == nil || !strings.Contains(err.Error(), "upgrade it") {
			s.Errorf("an old node opens a session: %v", err)
		}
		return nil
	})
}

func (s allocationTest) seats() {
	s.buy(`{"items":[{"seat":"N-1-1"}]}`)
	row := `{"to":"Sponsor","rows":["N-1"],"reason":"contract"}`
	s.wantBody(s.request("POST", "/moves?dry_run=true", row).want(s, 201, ""), `"moved":19`)
	s.wantBody(s.request("POST", "/moves", `{"to":"sponsor","seats":["S-1-1","N-1-1"]}`).want(s, 409, "seat-taken"),
		`["N-1-1"]`)
	s.wantCounts("public{80 79 0 1}sponsor{0 0 0 0}")
	once := key(uuid.NewString())
	for range 2 {
		s.wantBody(s.request("POST", "/moves", row, once).want(s, 201, ""), `"moved":19`, "stay where they are: 1")
	}
	s.request("POST", "/moves", `{"to":"sponsor","rows":["S-1"]}`, once).want(s, 422, "key-reused")
	s.wantBody(s.request("GET", "/changes", ""), "rows N-1 from public to sponsor; reason: contract",
		"sponsor: access key")
	s.awaitTotals("?allocation=sponsor", rest.CountsDoc{Capacity: 19, Free: 19, Held: 0, Sold: 0})
	if seats := s.awaitTotals("?seats=1", rest.CountsDoc{Capacity: 61, Free: 60, Held: 0, Sold: 1}).Seats["1"]; seats !=
		base64.StdEncoding.EncodeToString(stock.Pack(slices.Repeat([]stock.State{stock.Sold}, 20))) {
		s.Errorf("the map offers the sponsor's row: %s", seats)
	}
	fan := s.c.visitor(1)
	s.request("GET", "/availability?allocation=sponsor", "", fan).want(s, 422, "invalid")
	s.request("POST", "/holds", `{"items":[{"seat":"N-1-5"}],"allocation":"sponsor"}`, fan).want(s, 422, "invalid")
	s.request("POST", "/holds", `{"items":[{"seat":"N-1-5"}],"on_conflict":"nearest"}`, fan).want(s, 409, "seat-taken")
	s.request("POST", "/holds", `{"items":[{"seat":"N-1-5"},{"seat":"S-1-1"}]}`).want(s, 409, "seat-taken")
	s.request("POST", "/holds", `{"best_available":{"quantity":1,"categories":["A"]}}`).want(s, 409, "sold-out")
	s.wantBody(s.request("POST", "/holds", `{"best_available":{"quantity":2}}`, fan).want(s, 201, ""), "S-1-")
	s.buy(`{"best_available":{"quantity":3},"allocation":"sponsor"}`)
	if doc := s.wantCounts("public{61 58 2 1}sponsor{19 16 0 3}"); len(doc.Allocations[1].Seats) != 19 {
		s.Errorf("%v", doc.Allocations[1].Seats)
	}
	s.request("PUT", "/allocations/sponsor", `{"access":"nobody"}`).want(s, 200, "")
	s.request("POST", "/holds", `{"best_available":{"quantity":1},"allocation":"sponsor"}`).want(s, 403, "forbidden")
	s.move(`{"to":"public","sections":["N"],"quantity":6}`, 6)
	s.move(`{"to":"sponsor","categories":["B"],"quantity":11}`, 11) // 8 seats, then 3 units
	s.wantCounts("public{56 53 2 1}sponsor{24 21 0 3}")
}

func (s allocationTest) standing() {
	floor := func(n int, allocation string) string {
		return fmt.Sprintf(`{"items":[{"area":"floor","quantity":%d}],"allocation":%q}`, n, allocation)
	}
	for range 10 { // races with capacity transfers between the floor's segments
		s.move(`{"to":"sponsor","area":"floor"}`, 50)
		s.move(`{"from":"sponsor","to":"public"}`, 50)
	}
	s.move(`{"to":"sponsor","area":"floor","quantity":45}`, 45)
	s.request("POST", "/holds", floor(6, "")).want(s, 409, "all-held")
	s.buy(floor(5, ""))
	s.awaitTotals("", rest.CountsDoc{Capacity: 35, Free: 30, Held: 0, Sold: 5})
	s.c.until("sold out", func() bool {
		return s.request("POST", "/holds", floor(1,
			"")).string("type") == "/problems/sold-out"
	})
	h := s.request("POST", "/holds", floor(40, "sponsor")).want(s, 201, "")
	s.request("POST", "/holds", floor(6, "sponsor")).want(s, 409, "all-held")
	s.awaitTotals("?allocation=sponsor", rest.CountsDoc{Capacity: 45, Free: 5, Held: 40, Sold: 0})
	s.move(`{"from":"sponsor","to":"public"}`, 5)
	s.c.do(0, "DELETE", "/v1/holds/"+h.string("id"), "", holdToken(h))
	s.wantCounts("public{40 35 0 5}sponsor{40 40 0 0}")
	s.request("PUT", "/allocations/sponsor", `{"access":"everybody"}`).want(s, 200, "")
	s.request("POST", "/holds", floor(42, "")).want(s, 201, "")
	s.wantCounts("public{40 33 2 5}sponsor{40 0 40 0}")
}

// members checks that a sale code unlocks its allocation, regardless of the waitlist for public seats.
func (s allocationTest) members() {
	s.request("PUT", "/allocations/sponsor", `{"access":"code"}`).want(s, 200, "")
	code := saleCode(s.c.codes(s.slug, "club", 1, `"uses":0,"allocations":["sponsor"]`)[0])
	s.move(`{"to":"sponsor","rows":["N-1"],"quantity":18}`, 18)
	s.request("POST", "/holds", pair, s.c.visitor(1)).want(s, 201, "")
	if n := s.awaitTotals("", rest.CountsDoc{Capacity: 62, Free: 60, Held: 2, Sold: 0}).WithCode; n != 18 {
		s.Errorf("a code unlocks %d seats, want 18", n)
	}
	theirs := s.request("GET", "/availability", "", without("Authorization"), code)
	if s.wantBody(theirs, `"totals":{"capacity":80`); !strings.Contains(theirs.header.Get("Cache-Control"), "private") {
		s.Errorf("%v", theirs.header)
	}
	for node := range 2 { // only one of the nodes owns the waitlist
		s.c.do(node, "POST", "/v1/events/members/holds", pair, s.c.visitor(2)).want(s, 409, "all-held")
		s.c.do(node, "POST", "/v1/events/members/holds", pair, s.c.visitor(3+node), code).want(s, 201, "")
	}
	s.wantCounts("public{62 60 2 0}sponsor{18 14 4 0}")
}

func (s allocationTest) scheduled() {
	tomorrow := fmt.Sprintf(`,"at":%q}`, rest.FormatTime(time.Now().Add(24*time.Hour)))
	s.move(`{"to":"sponsor","from":"public"`+tomorrow, 0)
	second := s.move(`{"to":"public","from":"sponsor","area":"floor","quantity":60`+tomorrow, 0)
	s.wantBody(second, "planned", "would be rejected now")
	never := "/moves/" + s.move(`{"to":"public","rows":["N-1"]`+tomorrow, 0).string("id")
	s.request("DELETE", "/moves/"+second.string("id")+"?dry_run=true", "").want(s, 200, "")
	for range 2 {
		s.wantBody(s.request("DELETE", never+"?reason=typo", "").want(s, 200, ""), "cancelled")
	}
	s.wantCounts("public{80 80 0 0}sponsor{0 0 0 0}")
	s.c.onLedger(func(db *ledger.DB) error {
		_, err := db.SQL().ExecContext(s.Context(), `UPDATE ledger.moves SET due_at = due_at - interval '24 hours'`)
		return err
	})
	s.c.until("both are done", func() bool {
		return strings.Count(string(s.request("GET", "/moves", "").text),
			`"done"`) == 2
	})
	s.wantCounts("public{50 50 0 0}sponsor{30 30 0 0}")
	s.wantBody(s.request("GET", "/moves", ""), "Only 50 of 60")
	s.request("DELETE", "/moves/"+second.string("id"), "").want(s, 409, "illegal-transition")
}

func (s allocationTest) capacity() {
	s.buy(`{"items":[{"area":"floor","quantity":4}]}`)
	s.move(`{"to":"sponsor","area":"floor","quantity":3}`, 3)
	s.wantBody(s.request("PUT", "/areas/floor", `{"capacity":6}`).want(s, 409, "not-enough"), `"least_capacity":7`)
	s.move(`{"from":"sponsor","to":"public"}`, 3)
	s.request("PUT", "/areas/floor?dry_run=true", `{"capacity":9}`).want(s, 200, "")
	s.wantBody(s.request("PUT", "/areas/floor", `{"capacity":4}`).want(s, 200, ""), "from 50 to 4", `"moved":46`)
	s.request("POST", "/holds", `{"items":[{"area":"floor"}]}`).want(s, 409, "sold-out")
	for range 2 {
		s.request("PUT", "/areas/floor", `{"capacity":68,"reason":"barriers"}`).want(s, 200, "")
	}
	s.request("POST", "/holds", `{"items":[{"area":"floor","quantity":64}]}`).want(s, 201, "")
	s.request("POST", "/holds", `{"items":[{"area":"floor"}]}`).want(s, 409, "all-held")
	s.awaitTotals("", rest.CountsDoc{Capacity: 98, Free: 30, Held: 64, Sold: 4})
	s.wantBody(s.request("GET", "/map", ""), `"capacity":68`)
	s.wantBody(s.request("GET", "", ""), `"capacity":98`)
}

// retriedCapacity checks that the retry of a capacity change neither repeats it nor waits for other moves. Otherwise a
// client whose timeout is shorter than the change never gets a response, and each of its retries adds work.
func (s allocationTest) retriedCapacity() {
	same := key(uuid.NewString())
	first := s.request("PUT", "/areas/floor", `{"capacity":60}`, same).want(s, 200, "")
	s.request("PUT", "/areas/floor", `{"capacity":70}`, same).want(s, 200, "") // another body is another request
	s.request("PUT", "/areas/floor", `{"capacity":75}`, without("Idempotency-Key")).want(s, 200, "")
	// The engine rejects this move's step, so it stays incomplete.
	stuck := owner.Move{ID: uuid.New(), Steps: []owner.MoveStep{{Segment: 1, Allot: stock.Allot{Resize: true}}}}
	s.c.onLedger(func(db *ledger.DB) error {
		events, err := db.Events(s.Context())
		if err != nil {
			return err
		}
		stuck.Event = events[len(events)-1].ID
		return db.MoveInsert(s.Context(), ledger.Move{ID: stuck.ID, State: ledger.MoveRunning, Request: []byte("{}"),
			DueAt: time.Now()}, stuck)
	})
	retry := s.request("PUT", "/areas/floor", `{"capacity":60}`, same).want(s, 200, "")
	if retry.string("id") != first.string("id") || retry.header.Get("Idempotency-Replayed") != "true" {
		s.Errorf("the retry returned %s, want a replay of %s", retry.text, first.text)
	}
	if moves := s.request("GET", "/moves", "").text; strings.Count(string(moves), "capacity of area") != 3 {
		s.Errorf("three requests and a retry made these moves: %s", moves)
	}
	// A first attempt that buyers have thwarted is not replayed as a success once the units are free again.
	s.c.onLedger(func(db *ledger.DB) error {
		_, err := db.SQL().Exec("UPDATE ledger.moves SET state = 'cancelled', ended_at = now() WHERE id = $1", stuck.ID)
		if err == nil {
			_, err = db.SQL().Exec(`UPDATE ledger.moves SET request = request || '{"expected": 1000}'
				WHERE event = $1 AND request->>'what' LIKE '% to 60'`, stuck.Event)
		}
		return err
	})
	s.request("PUT", "/areas/floor", `{"capacity":60}`, same).want(s, 409, "not-enough")
	s.wantCounts("public{105 105 0 0}sponsor{0 0 0 0}")
}

func (s allocationTest) invalidRequests() {
	for body, why := range map[string]string{
		`{"to":"sponsr","rows":["N-1"]}`:                            "Create it first",
		`{"to":"sponsor"}`:                                          "Select what to move",
		`{"to":"sponsor","from":"public","seats":[]}`:               "no seat or unit",
		`{"to":"sponsor","from":"public","categories":[]}`:          "no seat or unit",
		`{"to":"sponsor","from":"sponsor"}`:                         "the same",
		`{"to":"sponsor","from":"x"}`:                               "no allocation",
		`{"to":"public","area":"floor"}`:                            "comes from",
		`{"to":"sponsor","rows":["N-1","1"]}`:                       "/rows/1",
		`{"to":"sponsor","seats":["N-1-1","N-9-9"]}`:                "/seats/1",
		`{"to":"sponsor","sections":["N","X"]}`:                     "/sections/1",
		`{"to":"sponsor","categories":["A","Z"]}`:                   "/categories/1",
		`{"to":"sponsor","area":"N"}`:                               "no area",
		`{"to":"sponsor","area":"floor","quantity":0}`:              "at least 1",
		`{"to":"sponsor","quantity":1,"at":"2020-01-01T00:00:00Z"}`: "has passed",
		`{"to":"sponsor","quantity":1,"at":"2999-01-01T00:00:00Z"}`: "is over",
	} {
		s.wantBody(s.request("POST", "/moves", body).want(s, 422, "invalid"), why)
	}
	s.wantBody(s.request("POST", "/moves", `{"to":"sponsor","quantity":81}`).want(s, 409, "not-enough"), `"free":80`)
	s.request("DELETE", "/moves/nothing", "").want(s, 404, "not-found")
	s.request("PUT", "/areas/N", `{"capacity":1}`).want(s, 404, "not-found")
	for _, body := range []string{`{}`, `{"capacity":-1}`, `{"capacity":1000001}`} {
		s.request("PUT", "/areas/floor", body).want(s, 422, "invalid")
	}
	for _, name := range []string{"Public", "%20", "a%00", "%ff", strings.Repeat("x", 61)} {
		s.request("PUT", "/allocations/"+name, `{"access":"key"}`).want(s, 422, "invalid")
	}
	s.request("PUT", "/allocations/press?dry_run=true", `{"access":"key"}`).want(s, 200, "")
	s.wantCounts("public{80 80 0 0}sponsor{0 0 0 0}")
	for i := 2; i < stock.AllocationsMax; i++ {
		s.request("PUT", fmt.Sprint("/allocations/a", i), `{"access":"key"}`).want(s, 200, "")
	}
	s.request("PUT", "/allocations/more", `{"access":"key"}`).want(s, 422, "invalid")
	s.move(`{"to":"a63","seats":["N-1-1"],"area":"floor"}`, 51)
	s.buy(`{"items":[{"seat":"N-1-1","type":"child"},{"area":"floor"}],"allocation":"a63"}`)
}

// concurrent checks that simultaneous moves never move a seat or unit twice.
func (s allocationTest) concurrent() {
	var all sync.WaitGroup
	var moved [6]float64
	for i := range moved {
		all.Go(func() {
			r := s.c.do(i, "POST", "/v1/events/together/moves", `{"to":"sponsor","quantity":15}`, bearerKey(opsKey))
			if moved[i], _ = r.body["moved"].(float64); r.status != http.StatusCreated {
				s.wantBody(r, "not-enough")
			}
		})
	}
	all.Wait()
	sum := 0
	for _, n := range moved {
		sum += int(n)
	}
	s.wantCounts(fmt.Sprintf("public{%d %[1]d 0 0}sponsor{%d %[2]d 0 0}", 80-sum, sum))
}

func (s allocationTest) stream() {
	s.move(`{"to":"sponsor","seats":["S-1-1"]}`, 1)
	ctx, cancel := context.WithTimeout(s.Context(), time.Minute)
	defer cancel()
	r, _ := http.NewRequestWithContext(ctx, "GET", s.c.nodes[1].String()+"/v1/events/stream/availability/stream", nil)
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		s.Fatal(err)
	}
	defer answer.Body.Close()
	lines := bufio.NewScanner(answer.Body)
	comes := func(text string) {
		for lines.Scan() {
			if strings.Contains(lines.Text(), text) {
				return
			}
		}
		s.Fatalf("the stream has no %s: %v", text, lines.Err())
	}
	comes(`"totals":{"capacity":79`)
	s.move(`{"to":"sponsor","seats":["S-1-3"]}`, 1)
	comes(`"seats":[[2,3]]`)
	s.wantBody(result{text: lines.Bytes()}, `"capacity":8,"free":8`)
	s.request("PUT", "/allocations/sponsor", `{"access":"everybody"}`).want(s, 200, "")
	comes(`"totals":{"capacity":80`)
}

func (s allocationTest) commands() {
	run := func(line, want string) string {
		words := strings.Fields(line)
		cmd := exec.CommandContext(s.Context(), s.c.runs[0].cmd.Path,
			append([]string{"event", words[0], s.slug}, words[1:]...)...)
		cmd.Env = append(os.Environ(), "STOCKD_API_KEY="+opsKey, "STOCKD_URL="+s.c.nodes[0].String())
		out, _ := cmd.CombinedOutput()
		s.wantBody(result{text: []byte(strings.Join(strings.Fields(string(out)), " "))}, want)
		return string(out)
	}
	run("allocation press/TV --access key", "press/TV: access key, 0 places")
	run("move --to press/TV --rows N-1 --dry-run", "20 would move")
	run("move --to press/TV --from public --seats=", "There is no seat")
	run("move --to press/TV --seats N-1-1,N-1-2 --seats S-1-1 --reason cameras", "3 moved")
	id, _, _ := strings.Cut(run("move --to public --from press/TV --at 2037-12-24T12:00:00+01:00", "is planned"), " ")
	run("cancel-move "+id, "cancelled: all places from press/TV to public")
	run("capacity floor 70", "from 50 to 70")
	run("moves", `3 Ada seats N-1-1, N-1-2, S-1-1 to press/TV "cameras"`)
	run("allocations --seats", "floor 70 70 0 0 sponsor key 0 0 0 0 press/TV key 3 3 0 0 press/TV: N-1-1, N-1-2, S-1-1")
}

// resumeMove checks that the surviving node completes a move that was accepted before the other node stopped, and loads
// the results of earlier moves.
func (s allocationTest) resumeMove() {
	s.move(`{"to":"sponsor","seats":["S-1-1"],"area":"floor","quantity":21}`, 21)
	s.buy(`{"items":[{"area":"floor"}],"allocation":"sponsor"}`)
	s.c.onLedger(func(db *ledger.DB) error {
		events, err := db.Events(s.Context())
		if err != nil {
			return err
		}
		eight := stock.Allot{To: 1, Seats: []byte{0xff}}
		return db.MoveInsert(s.Context(), ledger.Move{ID: uuid.New(), State: ledger.MoveRunning, Request: []byte("{}"),
			DueAt: time.Now()}, owner.Move{Event: events[len(events)-1].ID, Quantity: 10,
			Steps: []owner.MoveStep{{Segment: 1, Allot: eight}, {Segment: 2, Allot: eight}}})
	})
	if err := s.c.runs[1].stop(); err != nil {
		s.Fatal(err)
	}
	s.awaitTotals("?allocation=sponsor", rest.CountsDoc{Capacity: 31, Free: 30, Held: 0, Sold: 1})
	s.wantCounts("public{49 49 0 0}sponsor{31 30 0 1}")
}
