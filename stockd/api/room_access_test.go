package api

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/events"
	"ticketrush/stockd/internal/rest/orders"
)

// TestAccess checks the isolation of organisers and the tokens of staff on two nodes.
func TestAccess(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2, "STOCKD_INTERNAL_KEY="+clusterKey)
	for name, test := range map[string]func(*testing.T, *cluster){
		"foreign room":       rejectsForeignRoom,
		"access code uses":   limitsAccessCodeUses,
		"room claims":        claimsRooms,
		"concurrent claims":  claimsRoomOnce,
		"shared objects":     isolatesSharedObjects,
		"revocation":         revokesBoundTokens,
		"opener":             keepsTokenOfOpener,
		"key rotation":       keepsBuyersOfShop,
		"support link":       keepsCookieOfSupportLink,
		"reserved organiser": reservesOperatorSeries,
		"offers":             bindsOffers,
		"audit":              auditsTicketAccess,
		"guest links":        bindsGuestLinks,
		"draft for a holder": opensDraftForHolders,
		"queue":              reportsQueue,
	} {
		t.Run(name, func(t *testing.T) { test(t, c) })
	}
}

func (c *cluster) organiser(name string) option { return c.key(name, name, time.Time{}, rest.ScopeOps) }

// eventBody returns the body of an event in a room, with additional fields and a chart of the operator.
func (c *cluster) eventBody(slug, room, more string) string {
	chart := strings.Replace(string(chartText()), "Little theatre", "Shared hall", 1)
	body := eventOf(slug, c.do(0, "POST", "/v1/charts", chart, bearerKey(opsKey)))
	return strings.Replace(body, `"room":"e2e"`, `"room":"`+room+`"`+more, 1)
}

func (c *cluster) attach(slug, room, more string, by option) result {
	return c.do(0, "POST", "/v1/events", c.eventBody(slug, room, more), by)
}

func (c *cluster) room(name string) (access ledger.RoomAccess) {
	c.onLedger(func(db *ledger.DB) (err error) {
		access, err = db.RoomAccess(c.t.Context(), name)
		return err
	})
	return access
}

func (c *cluster) auditOf(subject string) (entries string) {
	c.onLedger(func(db *ledger.DB) error {
		return db.SQL().QueryRowContext(c.t.Context(), `SELECT coalesce(string_agg(action || ': ' || (detail ->> 'detail'),
			'; ' ORDER BY id), '') FROM ledger.audit_log WHERE subject = $1`, subject).Scan(&entries)
	})
	return entries
}

func rejectsForeignRoom(t *testing.T, c *cluster) {
	ops, rival := bearerKey(opsKey), c.organiser("rival")
	newTestEdge(t, c, "arena")
	change := func(body string) result { return c.do(1, "PATCH", "/v1/rooms/arena", body, ops).want(t, 200, "") }
	issue := func(name string, by option) result {
		return c.do(0, "POST", "/v1/events/side/codes", `{"name":"`+name+`","count":1,"terms":{"places":255}}`, by)
	}
	redeem := func(batch result) result {
		code := decoded[events.BatchDoc](t, batch).Codes[0].Code
		return c.do(1, "POST", "/v1/events/side/code/place", "", saleCode(code))
	}
	wantControl := func(status int, shown string) {
		t.Helper()
		c.do(1, "POST", "/v1/rooms/arena/changes", `{"action":"rate","rate":5,"reason":"x"}`, rival).want(t, status, "")
		c.do(1, "GET", "/admin/status", "", rival).want(t, 200, "").shows(t, shown)
	}

	c.attach("side", "arena", "", rival).want(t, 403, "forbidden") // only an edge has served the room
	c.attach("arena", "arena", "", ops).want(t, 201, "")
	c.attach("side", "arena", "", rival).want(t, 403, "forbidden").shows(t, "stockd room open arena rival")
	c.do(0, "POST", "/v1/events?dry_run=true", c.eventBody("side", "arena", ""), rival).want(t, 403, "forbidden")
	c.do(0, "GET", "/v1/events/side", "", ops).want(t, 404, "not-found")
	c.do(0, "GET", "/v1/rooms", "", rival).shows(t, `{"rooms":[]}`)

	change(`{"open_to":["rival","third"],"reason":"festival"}`)
	c.do(0, "GET", "/v1/rooms", "", rival).shows(t, `"name":"arena","open_to":["rival"]`)
	c.attach("side", "arena", "", rival).want(t, 201, "")
	own, operators := issue("own", rival), issue("operators", ops)
	redeem(own).want(t, 200, "")
	wantControl(403, `!"name":"arena"`)

	change(`{"withdraw_from":["rival"]}`).shows(t, `"open_to":["third"]`, "The event side uses the room")
	redeem(own).want(t, 403, "code-refused").shows(t, `"no-place"`)
	redeem(operators).want(t, 200, "")
	issue("more", rival).want(t, 403, "forbidden")
	c.do(0, "POST", "/v1/events/side/codes?dry_run=true", `{"name":"dry","count":1,"terms":{"places":1}}`, rival).
		want(t, 403, "forbidden")
	c.do(0, "POST", "/v1/events/side/codes", `{"name":"early","count":1,"terms":{"presale":true}}`, rival).want(t, 201, "")
	c.attach("side", "arena", "", rival).want(t, 200, "").shows(t, `"room":"arena"`) // a retry finds the stored event

	change(`{"organiser":"rival"}`)
	redeem(own).want(t, 200, "")
	wantControl(204, `"name":"arena"`)
	for action, shown := range map[string]string{"passthrough": `"passthrough":true`, "enforce": `!"passthrough"`} {
		body := `{"action":"` + action + `","reason":"x"}`
		c.do(0, "POST", "/v1/rooms/arena/changes", body, rival).want(t, 403, "forbidden")
		c.do(0, "POST", "/v1/rooms/arena/changes", body, ops).want(t, 204, "")
		for node := range 2 {
			c.do(node, "GET", "/admin/status", "", rival).want(t, 200, "").shows(t, shown)
		}
	}
	if got := c.auditOf("arena"); !strings.Contains(got, "access: owner the operator, open to [rival third]; reason") {
		t.Errorf("audit log: %s", got)
	}
	for _, body := range []string{`{}`, `{"organiser":"The Arts"}`, `{"open_to":[""]}`,
		`{"open_to":["a"],"withdraw_from":["a"]}`} {
		c.do(0, "PATCH", "/v1/rooms/arena", body, ops).want(t, 422, "invalid")
	}
	c.do(0, "PATCH", "/v1/rooms/No_Room", `{"organiser":""}`, ops).want(t, 422, "invalid")
}

// The access code has as many uses as the sale code has places, and each node returns the same one.
func limitsAccessCodeUses(t *testing.T, c *cluster) {
	ops := bearerKey(opsKey)
	newTestEdge(t, c, "club")
	c.attach("club", "club", "", ops).want(t, 201, "")
	var room ledger.Room
	c.onLedger(func(db *ledger.DB) (err error) {
		room, err = db.RoomByName(t.Context(), "club")
		return err
	})
	for _, places := range []int{1, 3, 255} {
		batch := c.do(0, "POST", "/v1/events/club/codes",
			fmt.Sprintf(`{"name":"for-%d","count":1,"terms":{"places":%[1]d}}`, places), ops).want(t, 201, "")
		redeem := func(node int) string {
			return c.do(node, "POST", "/v1/events/club/code/place", "",
				saleCode(decoded[events.BatchDoc](t, batch).Codes[0].Code)).
				want(t, 200, "").string("access_code")
		}
		access := redeem(0)
		if _, uses, err := c.keys.AccessCodes("club", uint16(room.Edition)).Read(access); err != nil || uses != places {
			t.Errorf("the access code has %d uses, %v; want %d", uses, err, places)
		}
		if again := redeem(1); again != access {
			t.Errorf("a second request returns the access code %s, want %s", again, access)
		}
	}
}

func claimsRooms(t *testing.T, c *cluster) {
	ops, early, late := bearerKey(opsKey), c.organiser("early"), c.organiser("late")
	c.do(0, "POST", "/v1/events?dry_run=true", c.eventBody("late-1", "tour", ""), late).want(t, 200, "")
	c.attach("early-1", "tour", "", early).want(t, 201, "")
	c.attach("early-2", "tour", "", early).want(t, 201, "")
	c.attach("late-1", "tour", "", late).want(t, 403, "forbidden").shows(t, "!early")
	c.attach("early-1", "spare", "", late).want(t, 409, "slug-taken")
	c.attach("early-3", "spare", "", early).want(t, 201, "") // the failed request has claimed nothing

	c.attach("late-1", "tour", `,"organiser":"late"`, ops).want(t, 201, "").
		shows(t, "passes from early to the operator", "is not open to late")
	c.attach("early-4", "tour", "", early).want(t, 403, "forbidden")
	const want = "room.claim: owner early, by the event early-1; room.claim: owner the operator, by the event late-1"
	if got := c.auditOf("tour"); got != want {
		t.Errorf("audit log: %s", got)
	}

	c.do(0, "PATCH", "/v1/rooms/kept", `{"organiser":"late"}`, ops).want(t, 200, "")
	c.attach("early-4", "kept", "", early).want(t, 403, "forbidden")
	c.attach("kept", "kept", "", ops).want(t, 201, "").shows(t, "belongs to late")
	newTestEdge(t, c, "served")
	c.attach("late-2", "served", `,"organiser":"late"`, ops).want(t, 201, "").shows(t, "!The room")
	for _, room := range []string{"kept", "served"} {
		if got := c.room(room); got.Organiser != "late" {
			t.Errorf("%+v, want the owner late", got)
		}
	}
}

func claimsRoomOnce(t *testing.T, c *cluster) {
	statuses := make([]int, 6)
	start := make(chan struct{})
	var requests sync.WaitGroup
	for i := range statuses {
		name := fmt.Sprint("racer-", i)
		by, body := c.organiser(name), c.eventBody(name, "race", "")
		requests.Go(func() {
			<-start
			statuses[i] = c.do(i, "POST", "/v1/events", body, by).status
		})
	}
	close(start)
	requests.Wait()
	owner := c.room("race").Organiser
	for i, status := range statuses {
		if (status != http.StatusForbidden) != (owner == fmt.Sprint("racer-", i)) || owner == "" {
			t.Fatalf("owner %q, statuses %v", owner, statuses)
		}
	}
}

func reservesOperatorSeries(t *testing.T, c *cluster) {
	ops := bearerKey(opsKey)
	const newKey = `{"name":"house-gate","person":"Ada","roles":["gate"],"organiser":"house"}`
	c.do(0, "POST", "/v1/keys", newKey, ops).want(t, 422, "invalid").shows(t, "invoice series")
	c.attach("house-1", "", `,"organiser":"house"`, ops).want(t, 422, "invalid").shows(t, "invoice series")

	// An organiser that already has the name keeps it.
	c.attach("house-1", "", "", c.organiser("house")).want(t, 201, "")
	c.attach("house-2", "", `,"organiser":"house"`, ops).want(t, 201, "")
	c.do(0, "POST", "/v1/keys", newKey, ops).want(t, 201, "")
}

// isolatesSharedObjects refers to one organiser's objects in the requests of another. TestPermissionMatrix covers the
// first object of each path.
func isolatesSharedObjects(t *testing.T, c *cluster) {
	victim, intruder := c.organiser("victim"), c.organiser("intruder")
	chart := c.do(0, "POST", "/v1/charts", strings.Replace(string(chartText()), "Little theatre", "Own", 1), victim)
	event := c.do(0, "POST", "/v1/events", strings.Replace(eventOf("theirs", chart), "e2e", "theirs", 1), victim).
		want(t, 201, "")
	c.attach("mine", "mine", "", intruder).want(t, 201, "")
	picture := c.change("theirs", `{"picture":"`+pixelURL+`"}`).string("picture")
	code := c.codes("theirs", "fans", 1, `"presale":true`)[0]
	c.codes("mine", "own", 1, `"presale":true`)
	c.do(0, "PUT", "/v1/events/theirs/allocations/press", `{"access":"code"}`, victim)
	move := c.do(0, "PUT", "/v1/events/theirs/areas/floor", `{"capacity":60}`, victim).want(t, 200, "")
	theirs, mine := c.sell(t, "theirs", "N-1-1", victim), c.sell(t, "mine", "N-1-1", intruder)
	offer := c.do(0, "POST", theirs.ticket+"/offers", "", victim).want(t, 201, "")
	invoice := decoded[orders.ReceiptDoc](t, c.do(0, "GET", theirs.path+"/receipt", "", victim)).Documents[0].Number
	ticket, order := strings.TrimPrefix(theirs.ticket, "/v1/tickets/"), theirs.order.string("id")
	ticketCode := c.do(0, "GET", theirs.ticket, "", victim).string("code")
	search := func(text string) string { return `{"text":"` + text + `"}` }
	_, digest, _ := strings.Cut(picture, "?")

	for _, test := range []struct {
		object, request, body string
		status                int
		shows                 string
	}{
		{"room", "POST /v1/events", c.eventBody("x", "theirs", ""), 403, "!victim"},
		{"chart", "POST /v1/events", strings.Replace(eventOf("x", chart), "e2e", "", 1), 422, "/chart"},
		{"chart in a dry run", "POST /v1/events?dry_run=true", strings.Replace(eventOf("x", chart), "e2e", "", 1), 422,
			"/chart"},
		{"slug", "POST /v1/events", c.eventBody("theirs", "", ""), 409, "!victim"},
		{"slug in a dry run", "POST /v1/events?dry_run=true", c.eventBody("theirs", "", ""), 409, "!victim"},
		{"organiser of an event", "POST /v1/events", c.eventBody("x", "", `,"organiser":"victim"`), 403, ""},
		{"organiser of a key", "POST /v1/keys", `{"name":"x","person":"x","roles":["gate"],"organiser":"victim"}`, 403, ""},
		{"journal", "POST /v1/keys", `{"name":"` + event.string("id") + `","person":"x","roles":["gate"]}`, 422, "/name"},
		{"key", "DELETE /v1/keys/victim", "", 404, ""},
		{"picture", "GET /v1/events/mine/picture?" + digest, "", 404, ""},
		{"code batch", "GET /v1/events/mine/codes/fans", "", 404, ""},
		{"sale code", "DELETE /v1/events/mine/codes/own?code=" + code, "", 404, ""},
		{"allocation of a hold", "POST /v1/events/mine/holds", `{"items":[{"area":"floor"}],"allocation":"press"}`, 422, ""},
		{"allocation of codes", "POST /v1/events/mine/codes", `{"name":"x","count":1,"terms":{"allocations":["press"]}}`,
			422, ""},
		{"move", "DELETE /v1/events/mine/moves/" + move.string("id"), "", 404, ""},
		{"hold", "POST /v1/holds/" + theirs.order.string("hold") + "/order", "", 404, ""},
		{"event of a till", "GET /v1/till?event=theirs", "", 404, ""},
		{"till", "GET /v1/till?by=order&person=Ada", "", 200, "!" + order},
		{"event of a search", "POST /v1/order-searches", `{"text":"N-1-1","event":"theirs"}`, 422, "/event"},
		{"order in a search", "POST /v1/order-searches", search(order), 200, "!" + order},
		{"ticket in a search", "POST /v1/order-searches", search(ticket), 200, "!" + order},
		{"seat in a search", "POST /v1/order-searches", search("N-1-1"), 200, "!" + order},
		{"invoice in a search", "POST /v1/order-searches", search(invoice), 200, "!" + order},
		{"invoice", "GET /admin/finance/detail?of=" + invoice, "", 404, ""},
		{"ticket in the accounts", "GET /admin/finance/detail?of=" + ticket, "", 404, ""},
		{"ticket of an order", "PUT " + mine.path + "/tickets/" + ticket + "/holder", `{"name":"X"}`, 403, ""},
		{"offer", "DELETE " + mine.ticket + "/offers/" + offer.string("id"), "", 404, ""},
		{"ticket of a scan", "POST /v1/events/mine/checkins",
			fmt.Sprintf(`{"gate":"a","scans":[{"ticket":%q,"at":%q}]}`, ticket, rest.FormatTime(time.Now())), 200,
			`!"result":"ok"`},
		{"code of a scan", "POST /v1/events/mine/checkins", `{"gate":"a","code":"` + ticketCode + `"}`, 200,
			`!"result":"ok"`},
	} {
		t.Run(test.object, func(t *testing.T) {
			method, path, _ := strings.Cut(test.request, " ")
			c.do(0, method, path, test.body, intruder).want(t, test.status, "").shows(t, test.shows)
		})
	}
	c.do(0, "GET", "/v1/events/mine/code", "", saleCode(code)).want(t, 403, "code-refused")
	c.do(0, "POST", "/v1/ticket-offers", `{"code":"`+offer.string("code")+`"}`).want(t, 200, "")
	if slices.ContainsFunc(c.auditLog(t, "theirs"), func(e events.ChangeDoc) bool { return e.Key == "intruder" }) {
		t.Error("the intruder has written to the victim's audit log")
	}
}
