package api

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/boxoffice"
)

func (c *boxOfficeTest) invite(query, table string, options ...option) result {
	c.t.Helper()
	return c.do(0, "POST", c.path+"/guests?"+query, table, append(options, c.clerk, header("Content-Type", "text/csv"))...)
}

func (c *boxOfficeTest) wantUntouched() {
	c.t.Helper()
	c.csv(c.path+"/guests?view=all", c.clerk)
	if free := c.available(); free != 80 {
		c.t.Errorf("%d seats and units are free, want 80", free)
	}
}

func guestsGetTickets(t *testing.T, c *boxOfficeTest) {
	const list = "Presse\n\nVorname;Name;E-Mail;Anzahl;Block;Reihe;Platz;Notiz\nZoe;Z;zoe@example.org;;north;1;1, " +
		"2;=1+1\n" +
		"Émile;E;;;;;S-1-2;\nAda;L;;2;Floor;;;\nSumme;;;5\n"
	if doc := decoded[boxoffice.GuestsDoc](t, c.invite("dry_run=true", list)); doc.Tickets != 5 || !doc.DryRun {
		t.Errorf("%+v", doc)
	}
	c.wantUntouched()
	same := key(uuid.NewString())
	first := c.invite("reason=press+night&site=https://example.org", list, same).want(t, 201, "")
	if again := c.invite("site=https://example.org", list, same).want(t, 200,
		""); string(again.text) != string(first.text) {
		t.Errorf("%s\n%s", first.text, again.text)
	}
	c.invite("", "name\nOther", same).want(t, 422, "key-reused")
	c.invite("", "name\nADA L").want(t, 422, "invalid")
	c.invite("again=true&dry_run=true", "name\nADA L").want(t, 200, "")

	guests := decoded[boxoffice.GuestsDoc](t, first).Guests
	o := c.do(1, "POST", "/v1/order-links", `{"link":"`+strings.TrimPrefix(guests[0].Link, "https://example.org/o/#")+`"}`)
	if o.string("state") != "issued" || o.body["total"] != 0.0 {
		t.Errorf("%s", o.text)
	}
	c.do(1, "GET", guests[0].PDF, "", orderToken(o)).want(t, 200, "")
	door := c.key("door", "", time.Time{}, rest.ScopeGate)
	c.do(1, "POST", c.path+"/checkins", fmt.Sprintf(`{"gate":"list","scans":[{"ticket":%q,"at":%q}]}`,
		guests[0].Waiting[0],
		rest.FormatTime(time.Now())), door).want(t, 200, "")
	c.do(1, "POST", "/v1/orders/"+guests[2].Order+"/cancel", "{}", c.clerk).want(t, 200, "")
	c.csv(c.path+"/guests?view=all", door, "Émile E,1,0,S-1-2,adult,", `Zoe Z,2,1,"N-1-1, N-1-2",adult,'=1+1`)
	if seen := string(c.do(0, "GET", c.path+"/guests", "", door).text); strings.ContainsAny(seen, "@#") {
		t.Errorf("the gate role sees addresses or links: %s", seen)
	}
	log := string(c.do(0, "GET", c.path+"/changes", "", bearerKey(opsKey)).text)
	if !strings.Contains(log, "press night") || strings.Contains(log, "Zoe") {
		t.Errorf("changes: %s", log)
	}
}

func guestListErrors(t *testing.T, c *boxOfficeTest) {
	refused := c.invite("", `name,email,tickets,type,category,section,seats
Good,,,,,,N-1-1
,a@example.org
Mail,nobody
Words,,two
None,,0
Type,,,senior
Category,,,,Z
Section,,,,,West
Seat,,,,,,N-9-9
Twice,,,,,,N-1-1
Count,,2,,,,N-1-5
Price,,,child,B
Many,,11,,,S
Good too`).want(t, 422, "invalid")
	var lines string
	for _, e := range refused.body["errors"].([]any) {
		lines += strings.Replace(e.(map[string]any)["pointer"].(string), "/line/", " ", 1)
	}
	if lines != " 3 4 5 6 7 8 9 10 11 12 13 14" {
		t.Errorf("%s", refused.text)
	}
	for _, table := range []string{"", "name\n", "Ada\nGrace", "%PDF-1", "PK\x03\x04", "name\nA\x00da",
		"name\n" + strings.Repeat("Ada\n", 400_000)} {
		c.invite("", table).want(t, 422, "invalid")
	}
	for _, query := range []string{"allocation=x", "type=x", "site=example.org", "dry_run=yes"} {
		c.invite(query, "name\nAda").want(t, 422, "invalid")
	}
	c.wantUntouched()
}

// guestListRollsBack makes the last statement of the transaction fail, and checks that nothing remains of the list.
func guestListRollsBack(t *testing.T, c *boxOfficeTest) {
	const list = "name,tickets\nAda,25\nGrace,40\nZoe,1"
	c.execute("ALTER TABLE ledger.desk_payments ADD CONSTRAINT broken CHECK (false) NOT VALID")
	same := key(uuid.NewString())
	failed := c.invite("", list, same)
	c.execute("ALTER TABLE ledger.desk_payments DROP CONSTRAINT broken")
	failed.want(t, 500, "")
	c.wantUntouched()
	c.invite("", list, same).want(t, 201, "")
}

func guestListsRace(t *testing.T, c *boxOfficeTest) {
	var clerks sync.WaitGroup
	statuses := make([]int, 4)
	for i := range statuses {
		clerks.Go(func() { statuses[i] = c.invite("", "name,tickets\nAda,3\nGrace,4").status })
	}
	clerks.Wait()
	if slices.Sort(statuses); !slices.Equal(statuses, []int{201, 422, 422, 422}) || c.available() != 73 {
		t.Errorf("statuses %v, %d seats and units free", statuses, c.available())
	}
}

// guestListIsRetried sends one request to two nodes at once, as an edge does after a timeout. The venue is too small
// for two copies of the list.
func guestListIsRetried(t *testing.T, c *boxOfficeTest) {
	var tries sync.WaitGroup
	statuses, same := make([]int, 2), key(uuid.NewString())
	for i := range statuses {
		tries.Go(func() {
			statuses[i] = c.do(i, "POST", c.path+"/guests", "name,+1\n"+strings.Repeat("Ada,1\n", 40), c.clerk, same,
				header("Content-Type", "text/csv")).status
		})
	}
	tries.Wait()
	if slices.Sort(statuses); !slices.Equal(statuses, []int{200, 201}) || c.available() != 0 {
		t.Errorf("statuses %v, %d seats and units free", statuses, c.available())
	}
}

func guestsOfAnAllocation(t *testing.T, c *boxOfficeTest) {
	ops := bearerKey(opsKey)
	decoded[any](t, c.do(0, "PUT", c.path+"/allocations/press", `{"access":"key"}`, ops))
	for _, move := range []string{`"rows":["S-1"]`, `"area":"floor","quantity":20`} {
		c.do(0, "POST", c.path+"/moves", `{"to":"press",`+move+`}`, ops).want(t, 201, "")
	}
	c.invite("", "name,seat\nAda,S-1-1").want(t, 422, "invalid")
	c.invite("allocation=press", "name,tickets\nAda,31").want(t, 422, "invalid")
	c.invite("allocation=press", "name,tickets,seat\nAda,27\nGrace,,S-1-1").want(t, 201, "")
	c.csv(c.path+"/report?by=allocation", ops, "public,50,0,0,0,0.00,EUR,0,0.00,0,0.00,0,0.00",
		"press,30,0,0,28,0.00,EUR,0,0.00,28,1400.00,0,0.00")
}

// guestsFillVenue checks that rows without a preference do not take the seats that later rows request.
func guestsFillVenue(t *testing.T, c *boxOfficeTest) {
	list := "name,tickets,section,seats\n" + strings.Repeat("Party,3\n", 23) + "South,10,S\nBest,,,N-1-20\n"
	c.invite("", list+"One more").want(t, 422, "invalid")
	c.wantUntouched()
	if doc := decoded[boxoffice.GuestsDoc](t, c.invite("", list)); doc.Tickets != 80 || c.available() != 0 {
		t.Errorf("%+v", doc)
	}
}

func guestsByName(t *testing.T, c *boxOfficeTest) {
	c.do(0, "PUT", c.path+"/ticket-rules", `{"names":"required"}`, bearerKey(opsKey)).want(t, 200, "")
	doc := decoded[boxoffice.GuestsDoc](t, c.do(0, "POST", c.path+"/guests", `{"guests":[{"name":"Ada L","tickets":2}]}`,
		c.clerk))
	tickets := c.do(0, "GET", "/v1/orders/"+doc.Guests[0].Order+"/tickets", "", c.clerk)
	if strings.Count(string(tickets.text), "Ada L") != 1 || len(doc.Warnings) != 1 {
		t.Errorf("%v: %s", doc.Warnings, tickets.text)
	}
}

func guestsWhoDeclinedGetNoTickets(t *testing.T, c *boxOfficeTest) {
	c.invite("", "name,status\nAnn,yes\nBob,maybe").want(t, 422, "invalid")
	if none := c.invite("", "name,status\nBob,declined").want(t, 422, "invalid"); !strings.Contains(string(none.text),
		"line 2") {
		t.Errorf("%s", none.text)
	}
	c.wantUntouched()
	doc := decoded[boxoffice.GuestsDoc](t, c.invite("", "name,status,seat\nAnn,yes,Ｎ－１－２\nBob,declined,N-1-1"))
	if doc.Tickets != 1 || doc.Guests[0].Places[0] != "N-1-2" || len(doc.Warnings) != 1 {
		t.Errorf("%+v", doc)
	}
}
