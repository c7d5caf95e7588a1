package api

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/admin"
)

// permissionMatrix gives the expected result of each operation, for each caller, on the resources of the organiser
// "arts". The callers are:
//
//	nobody            no key, pass or token
//	pass              a visitor with a waiting room pass
//	tokens            the tokens of the hold and the order
//	ops … finance     an operator's key with only that scope
//	arts              the organiser's key, with the scope ops
//	other             another organiser's key, with the scope ops
//	ended, withdrawn  an operator's expired or revoked key, with the scope ops
//
// "yes" means that the request is authorized; if its path names no resource, organisers get only their own data. A
// number is the status of the rejection, with 404 where the resource's existence must stay hidden.
const permissionMatrix = `
                                                   nobody pass tokens ops organiser box_office support sell gate finance arts other ended withdrawn
POST   /v1/charts                                  401    401   401    yes yes       403        403     403  403  403     yes  yes   401   401
POST   /v1/events                                  401    401   401    yes yes       403        403     403  403  403     yes  yes   401   401
GET    /v1/events/{ev}                             yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
PATCH  /v1/events/{ev}                             401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
GET    /v1/events                                  yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   401   401
GET    /v1/events/{ev}/seller                      yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /v1/events/{ev}/seller/logo                 yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /v1/events/{ev}/seller/pages/{page}         yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /v1/sellers/{organiser}                     401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
PUT    /v1/sellers/{organiser}                     401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
GET    /v1/events/{ev}/picture                     yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
POST   /v1/events/{ev}/previews                    401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
POST   /v1/events/{ev}/codes                       401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
GET    /v1/events/{ev}/codes                       401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
GET    /v1/events/{ev}/codes/{batch}               401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
DELETE /v1/events/{ev}/codes/{batch}               401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
GET    /v1/events/{ev}/code                        403    403   403    403 403       403        403     403  403  403     403  403   403   403
POST   /v1/events/{ev}/code/place                  403    403   403    403 403       403        403     403  403  403     403  403   403   403
POST   /v1/events/{ev}/cancellation                401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
GET    /v1/events/{ev}/cancellation                401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
POST   /v1/events/{ev}/postponement                401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
GET    /v1/events/{ev}/report                      401    401   401    yes yes       403        403     403  403  yes     yes  403   401   401
GET    /v1/till/invoices                           401    401   401    yes yes       403        403     403  403  yes     yes  yes   401   401
POST   /v1/till/deposits                           401    401   401    yes 403       403        403     403  403  403     403  403   401   401
POST   /v1/till/entries/{entry}/reversal           401    401   401    yes 403       403        403     403  403  403     403  403   401   401
POST   /v1/orders/{id}/invoice-payments            401    401   401    yes 403       403        403     403  403  403     403  403   401   401
GET    /v1/till                                    401    401   401    yes yes       yes        403     403  403  yes     yes  yes   401   401
GET    /v1/events/{ev}/guests                      401    401   401    yes yes       yes        yes     403  yes  403     yes  403   401   401
POST   /v1/events/{ev}/guests                      401    401   401    yes yes       yes        403     403  403  403     yes  403   401   401
GET    /v1/events/{ev}/changes                     401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
GET    /v1/events/{ev}/allocations                 401    401   401    yes yes       yes        403     403  403  yes     yes  403   401   401
PUT    /v1/events/{ev}/allocations/{name}          401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
GET    /v1/events/{ev}/queue                       401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
GET    /v1/events/{ev}/moves                       401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
POST   /v1/events/{ev}/moves                       401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
DELETE /v1/events/{ev}/moves/{id}                  401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
PUT    /v1/events/{ev}/areas/{area}                401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
GET    /v1/events/{ev}/map                         yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /v1/events/{ev}/availability                yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /v1/events/{ev}/availability/stream         yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /v1/events/{ev}/ticket-rules                yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
PUT    /v1/events/{ev}/ticket-rules                401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
POST   /v1/events/{ev}/holds                       403    yes   403    yes yes       yes        403     yes  403  403     yes  403   401   401
GET    /v1/holds/{id}                              403    403   yes    yes yes       yes        403     403  403  403     yes  404   401   401
PATCH  /v1/holds/{id}                              403    403   yes    yes yes       yes        403     403  403  403     yes  404   401   401
DELETE /v1/holds/{id}                              403    403   yes    yes yes       yes        403     403  403  403     yes  404   401   401
POST   /v1/holds/{id}/order                        403    403   yes    yes yes       yes        403     403  403  403     yes  404   401   401
POST   /v1/holds/{id}/payments                     401    401   401    yes yes       yes        403     403  403  403     yes  404   401   401
POST   /v1/payment-outcomes                        401    401   401    yes yes       yes        403     yes  403  403     yes  yes   401   401
GET    /v1/orders                                  yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /v1/events/{ev}/orders                      401    401   401    yes yes       yes        yes     yes  403  yes     yes  403   401   401
GET    /v1/events/{ev}/buyers                      401    401   401    yes yes       yes        yes     403  403  403     yes  403   401   401
GET    /v1/events/{ev}/buyers/totals               401    401   401    yes yes       yes        yes     403  403  403     yes  403   401   401
GET    /v1/events/{ev}/buyers/export               401    401   401    yes yes       yes        yes     403  403  403     yes  403   401   401
GET    /v1/orders/{id}/ticket-states               401    401   401    yes yes       yes        yes     403  403  403     yes  404   401   401
POST   /v1/order-searches                          401    401   401    yes yes       yes        yes     403  403  403     yes  yes   401   401
PATCH  /v1/orders/{id}/buyer                       401    401   401    yes yes       yes        yes     403  403  403     yes  404   401   401
GET    /v1/orders/{id}                             403    403   yes    yes yes       yes        yes     403  403  403     yes  404   401   401
GET    /v1/orders/{id}/billing                     403    403   yes    yes yes       yes        yes     403  403  403     yes  404   401   401
PUT    /v1/orders/{id}/billing                     403    403   yes    yes yes       yes        yes     403  403  403     yes  404   401   401
POST   /v1/orders/{id}/cancel                      403    403   yes    yes yes       yes        403     403  403  403     yes  404   401   401
POST   /v1/orders/{id}/offer                       403    403   yes    yes yes       yes        403     403  403  403     yes  404   401   401
POST   /v1/orders/{id}/refunds                     403    403   yes    yes yes       yes        yes     403  403  403     yes  404   401   401
POST   /v1/orders/{id}/refunds/{refund}/payment    401    401   401    yes 403       403        403     403  403  403     403  403   401   401
POST   /v1/orders/{id}/payments                    403    403   yes    yes yes       yes        403     403  403  403     yes  404   401   401
GET    /v1/orders/{id}/tickets                     403    403   yes    yes yes       yes        403     403  403  403     yes  404   401   401
GET    /v1/orders/{id}/tickets.html                403    403   yes    yes yes       yes        403     403  403  403     yes  404   401   401
GET    /v1/orders/{id}/tickets.pdf                 403    403   yes    yes yes       yes        403     403  403  403     yes  404   401   401
GET    /v1/orders/{id}/receipt                     403    403   yes    yes yes       yes        yes     403  403  403     yes  404   401   401
GET    /v1/orders/{id}/receipt.html                403    403   yes    yes yes       yes        yes     403  403  403     yes  404   401   401
GET    /v1/orders/{id}/receipt.pdf                 403    403   yes    yes yes       yes        yes     403  403  403     yes  404   401   401
POST   /v1/orders/{id}/links                       403    403   yes    yes yes       yes        yes     403  403  403     yes  404   401   401
PUT    /v1/orders/{id}/tickets/{ticket}/holder     403    403   yes    yes yes       yes        403     403  403  403     yes  403   401   401
GET    /v1/orders/{id}/calendar.ics                403    403   yes    yes yes       yes        yes     403  403  403     yes  404   401   401
POST   /v1/orders/{id}/mails                       403    403   yes    yes yes       yes        yes     403  403  403     yes  404   401   401
POST   /v1/events/{ev}/lost-tickets                yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
POST   /v1/order-links                             yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /v1/tickets/{file}                          403    403   yes    yes yes       yes        403     403  403  403     yes  403   401   401
PUT    /v1/tickets/{ticket}/holder                 403    403   yes    yes yes       yes        403     403  403  403     yes  403   401   401
POST   /v1/tickets/{ticket}/offers                 403    403   yes    yes yes       yes        403     403  403  403     yes  403   401   401
DELETE /v1/tickets/{ticket}/offers/{offer}         403    403   yes    yes yes       yes        403     403  403  403     yes  403   401   401
POST   /v1/ticket-offers                           yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
POST   /v1/ticket-transfers                        yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /v1/rooms                                   401    401   401    yes yes       403        403     403  403  403     yes  yes   401   401
PATCH  /v1/rooms/{room}                            401    401   401    yes 403       403        403     403  403  403     403  403   401   401
POST   /v1/rooms/{room}/changes                    401    401   401    yes 403       403        403     403  403  403     403  403   401   401
GET    /v1/me                                      401    401   401    yes yes       yes        yes     yes  yes  yes     yes  yes   401   401
POST   /v1/session                                 401    401   401    yes yes       yes        yes     yes  yes  yes     yes  yes   401   401
DELETE /v1/session                                 401    401   401    yes yes       yes        yes     yes  yes  yes     yes  yes   401   401
GET    /v1/keys                                    401    401   401    yes yes       403        403     403  403  403     yes  yes   401   401
POST   /v1/keys                                    401    401   401    yes yes       403        403     403  403  403     yes  yes   401   401
DELETE /v1/keys/{name}                             401    401   401    yes yes       403        403     403  403  403     yes  404   401   401
GET    /v1/events/{ev}/gate-bundle                 401    401   401    yes yes       403        403     403  yes  403     yes  403   401   401
GET    /v1/events/{ev}/revocations                 401    401   401    yes yes       403        403     403  yes  403     yes  403   401   401
POST   /v1/events/{ev}/checkins                    401    401   401    yes yes       403        403     403  yes  403     yes  403   401   401
POST   /v1/events/{ev}/door-links                  401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
GET    /v1/events/{ev}/door-links                  401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
DELETE /v1/events/{ev}/door-links/{link}           401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
GET    /v1/events/{ev}/door-links/{link}/qr        401    401   401    yes yes       403        403     403  403  403     yes  403   401   401
GET    /v1/events/{ev}/door/tickets                401    401   401    yes yes       403        403     403  yes  403     yes  403   401   401
POST   /v1/events/{ev}/door/scans                  401    401   401    yes yes       403        403     403  yes  403     yes  403   401   401
POST   /v1/events/{ev}/door/scans/{scan}/undo      401    401   401    yes yes       403        403     403  yes  403     yes  403   401   401
POST   /v1/events/{ev}/door/lookups                401    401   401    yes yes       403        403     403  yes  403     yes  403   401   401
GET    /v1/events/{ev}/door/status                 401    401   401    yes yes       403        403     403  yes  403     yes  403   401   401
GET    /v1/door/                                   yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /v1/door/worker.js                          yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
POST   /v1/door/session                            yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
DELETE /v1/door/session                            yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /v1/door/session                            401    401   401    401 401       401        401     401  401  401     401  401   401   401
GET    /v1/door/tickets                            401    401   401    401 401       401        401     401  401  401     401  401   401   401
POST   /v1/door/scans                              401    401   401    401 401       401        401     401  401  401     401  401   401   401
POST   /v1/door/scans/{scan}/undo                  401    401   401    401 401       401        401     401  401  401     401  401   401   401
POST   /v1/door/lookups                            401    401   401    401 401       401        401     401  401  401     401  401   401   401
GET    /v1/door/status                             401    401   401    401 401       401        401     401  401  401     401  401   401   401
POST   /v1/door/frames                             401    401   401    401 401       401        401     401  401  401     401  401   401   401
GET    /v1/feed                                    401    401   401    yes yes       yes        403     yes  403  403     yes  yes   401   401
POST   /v1/webhooks/{provider}                     401    401   401    401 401       401        401     401  401  401     401  401   401   401
GET    /v1/openapi.yaml                            yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /v1/embed/map.js                            yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /healthz                                    yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /readyz                                     yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /metrics                                    yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /admin                                      yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /admin/status                               401    401   401    yes 403       403        403     403  403  403     yes  yes   401   401
GET    /admin/finance                              yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /admin/events                               yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /admin/counter                              yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /admin/orders                               yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /admin/seller                               yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /admin/keys                                 yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
GET    /admin/finance/overview                     401    401   401    yes 403       403        403     403  403  yes     yes  yes   401   401
GET    /admin/finance/detail                       401    401   401    yes 403       403        403     403  403  yes     yes  404   401   401
GET    /admin/finance/exports/{kind}               401    401   401    yes 403       403        403     403  403  yes     yes  yes   401   401
POST   /admin/finance/exports/{kind}               401    401   401    yes 403       403        403     403  403  yes     yes  yes   401   401
POST   /admin/outbox/retry                         401    401   401    yes 403       403        403     403  403  403     403  403   401   401
GET    /sandbox/pay/{payment}                      yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
POST   /sandbox/pay/{payment}                      yes    yes   yes    yes yes       yes        yes     yes  yes  yes     yes  yes   yes   yes
`

// parsePermissions returns the callers of permissionMatrix, and their expected results by operation.
func parsePermissions(t *testing.T) (callers []string, rows map[string][]string) {
	t.Helper()
	rows = map[string][]string{}
	for i, line := range strings.Split(strings.TrimSpace(permissionMatrix), "\n") {
		words := strings.Fields(line)
		if i == 0 {
			callers = words
			continue
		}
		if len(words) != len(callers)+2 {
			t.Fatalf("this row lacks a caller: %s", line)
		}
		rows[words[0]+" "+words[1]] = words[2:]
	}
	return callers, rows
}

// key inserts an API key into the ledger, and returns an option that sends it.
func (c *cluster) key(name, organiser string, ends time.Time, scopes ...string) option {
	c.t.Helper()
	c.onLedger(func(db *ledger.DB) error {
		return db.APIKeyInsert(c.t.Context(), ledger.APIKey{ID: uuid.New(), Name: name, Person: "Ada", Scopes: scopes,
			Organiser: organiser, EndsAt: ends}, "trk_"+name)
	})
	return bearerKey("trk_" + name)
}

func (c *cluster) onLedger(do func(db *ledger.DB) error) {
	c.t.Helper()
	db, err := ledger.Open(c.t.Context(), c.dsn, ledger.Options{})
	if err != nil {
		c.t.Fatal(err)
	}
	defer db.Close()
	if err := do(db); err != nil {
		c.t.Fatal(err)
	}
}

// TestPermissionMatrix calls every operation as every kind of caller. Writes are deliberately invalid, so they change
// nothing; authorization is checked before validation.
func TestPermissionMatrix(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, "STOCKD_FEED=true")
	never := time.Time{}
	as := map[string][]option{
		"nobody": nil, "pass": {c.visitor(1)},
		"arts": {c.key("arts", "arts", never, rest.ScopeOps)}, "other": {c.key("other", "other", never, rest.ScopeOps)},
		"ended":     {c.key("ended", "", time.Now().Add(-time.Hour), rest.ScopeOps)},
		"withdrawn": {c.key("withdrawn", "", never, rest.ScopeOps)},
	}
	for _, role := range admin.Roles() {
		as[role] = []option{c.key(role, "", never, role)}
	}
	c.onLedger(func(db *ledger.DB) error {
		_, err := db.APIKeyRevoke(t.Context(), time.Now(), "withdrawn")
		return err
	})
	c.key("door", "arts", never, rest.ScopeGate)
	names, tokens := c.createResources(as["arts"][0])
	as["tokens"] = tokens

	callers, rows := parsePermissions(t)
	for path, item := range model(t).Model.Paths.PathItems.FromOldest() {
		for method := range item.GetOperations().FromOldest() {
			operation := strings.ToUpper(method) + " " + path
			row, ok := rows[operation]
			if !ok {
				t.Errorf("permissionMatrix lacks %s", operation)
			}
			delete(rows, operation)
			for i, want := range row {
				got := c.probe(strings.ToUpper(method), names.Replace(operation), as[callers[i]])
				if got.verdict() != want {
					t.Errorf("%s by %s: %s, want %s: %.300s", operation, callers[i], got.verdict(), want, got.text)
				}
				if row[0] != "yes" && callers[i] == "other" && strings.Contains(string(got.text), "artsnight") {
					t.Errorf("%s reveals the event to another organiser: %s", operation, got.text)
				}
			}
		}
	}
	for operation := range rows {
		t.Errorf("permissionMatrix has %s, which is not in the contract", operation)
	}
	ended := c.do(0, "GET", "/admin/status", "", as["ended"]...).want(t, 401, "unauthorized")
	if !strings.Contains(ended.string("detail"), "The API key ended expired at ") {
		t.Errorf("%s", ended.text)
	}
	t.Run("organisers", func(t *testing.T) { organisersAreIsolated(t, c, as["arts"][0], as["other"][0]) })
}

// verdict converts a response to a cell of permissionMatrix.
func (r result) verdict() string {
	refusals := []int{http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound}
	if slices.Contains(refusals, r.status) || r.status >= 500 {
		return fmt.Sprint(r.status)
	}
	return "yes"
}

// probe sends a request that has no effect: a write has an unknown field and no idempotency key.
func (c *cluster) probe(method, operation string, as []option) result {
	_, path, _ := strings.Cut(operation, " ")
	if strings.HasSuffix(path, "/stream") { // a stream never ends, so read only its status
		r, err := http.NewRequestWithContext(c.t.Context(), method, c.nodes[0].String()+path, http.NoBody)
		if err != nil {
			c.t.Fatal(err)
		}
		for _, o := range as {
			o(r)
		}
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			c.t.Fatal(err)
		}
		defer answer.Body.Close()
		return result{status: answer.StatusCode}
	}
	body := ""
	if method != http.MethodGet && method != http.MethodDelete {
		body = `{"no such member":1}`
	}
	return c.do(0, method, path, body, append(slices.Clone(as), without("Idempotency-Key"))...)
}

// createResources creates an organiser's event with a hold, an order and tickets. It returns a replacer for the
// placeholders in permissionMatrix, and the tokens of the hold and the order.
func (c *cluster) createResources(organiser option) (names *strings.Replacer, tokens []option) {
	c.t.Helper()
	plan := c.do(0, "POST", "/v1/charts", string(chartText()), organiser).want(c.t, 201, "")
	for _, slug := range []string{"artsnight", "off"} {
		c.do(0, "POST", "/v1/events", eventOf(slug, plan), organiser).want(c.t, 201, "")
	}
	c.change("artsnight", `{"picture":"`+pixelURL+`"}`).want(c.t, 200, "")
	c.do(0, "PUT", "/v1/sellers/arts", `{"name":"Arts","terms":{"text":"Be kind."},"logo":"`+logoURL(c.t)+`"}`, organiser,
		header("If-Match", `"0"`)).want(c.t, 200, "")
	c.codes("artsnight", "fans", 1, `"presale":true`)
	c.do(0, "POST", "/v1/events/off/cancellation", `{"reason":"rain"}`, organiser).want(c.t, 202, "")
	hold := func(seat string) result {
		body := `{"items":[{"seat":"` + seat + `"}]}`
		return c.do(0, "POST", "/v1/events/artsnight/holds", body, c.visitor(2)).want(c.t, 201, "")
	}
	live, sold := hold("N-1-1"), hold("N-1-3")
	order := c.do(0, "POST", "/v1/holds/"+sold.string("id")+"/order", ``, holdToken(sold)).want(c.t, 201, "")
	ticket := c.pay(0, order).body["tickets"].([]any)[0].(map[string]any)["id"].(string)
	offer := c.do(0, "POST", "/v1/tickets/"+ticket+"/offers", ``, orderToken(order)).want(c.t, 201, "")
	paid := c.do(0, "GET", "/v1/orders/"+order.string("id"), "", orderToken(order)).want(c.t, 200, "")
	payment := paid.body["payments"].([]any)[0].(map[string]any)["pay_url"].(string)
	move := c.do(0, "PUT", "/v1/events/artsnight/areas/floor", `{"capacity":50}`, organiser).want(c.t, 200, "")
	names = strings.NewReplacer(
		"/moves/{id}", "/moves/"+move.string("id"), "{area}", "floor", "{link}", "x", "{scan}", "x",
		"GET /v1/events/{ev}/cancellation", "GET /v1/events/off/cancellation", "{ev}", "artsnight",
		"/v1/holds/{id}", "/v1/holds/"+live.string("id"), "{id}", order.string("id"),
		"{batch}", "fans", "{ticket}", ticket, "{file}", ticket+".svg", "{offer}", offer.string("id"),
		"{provider}", "sandbox", "/sandbox/pay/{payment}", payment[strings.Index(payment, "/sandbox/"):],
		"{refund}", "ref_1", "{organiser}", "arts", "{page}", "terms",
		"{kind}", "orders", "{name}", "door", "/finance/detail", "/finance/detail?of="+order.string("id"))
	return names, []option{holdToken(live), orderToken(order)}
}

// eventOf returns the body of a new event that uses the given chart.
func eventOf(slug string, plan result) string {
	return fmt.Sprintf(`{"slug":%q,"name":"Night","chart":%q,"starts_at":"2037-12-24T19:00:00Z","currency":"EUR",
		"room":"e2e","types":["adult","child"],"prices":[%s],"open":true}`, slug, plan.string("id"), e2ePrices)
}

// organisersAreIsolated checks that an organiser cannot list or use another organiser's events, charts and orders.
func organisersAreIsolated(t *testing.T, c *cluster, arts, other option) {
	slugs := func(key option) (list []string) {
		for _, e := range c.do(0, "GET", "/admin/status", "", key).want(t, 200, "").body["events"].([]any) {
			list = append(list, e.(map[string]any)["slug"].(string))
		}
		return list
	}
	if list := slugs(arts); !slices.Equal(list, []string{"artsnight", "off"}) {
		t.Errorf("arts sees %q", list)
	}
	if list := slugs(other); len(list) != 0 {
		t.Errorf("another organiser sees %q", list)
	}
	for key, want := range map[*option]int{&arts: 2, &other: 1} { // lines, including the header
		rows := c.do(0, "GET", "/admin/finance/exports/orders", "", *key).want(t, 200, "")
		if n := strings.Count(string(rows.text), "\n"); n != want {
			t.Errorf("%d lines, want %d: %s", n, want, rows.text)
		}
		c.do(0, "GET", "/admin/finance/exports/settlement", "", *key).want(t, 403, "forbidden")
	}
	theirs := result{body: c.do(0, "GET", "/v1/events/artsnight", "").body}
	theirs.body["id"] = theirs.body["chart"]
	c.do(0, "POST", "/v1/events", eventOf("x", theirs), other).want(t, 422, "invalid")
	// Importing an identical chart grants access to it.
	plan := c.do(0, "POST", "/v1/charts", string(chartText()), other).want(t, 201, "")
	c.do(0, "POST", "/v1/charts", string(chartText()), other).want(t, 200, "")
	named := strings.Replace(eventOf("x", plan), "{", `{"organiser":"arts",`, 1)
	c.do(0, "POST", "/v1/events", named, other).want(t, 403, "forbidden")
	c.do(0, "PATCH", "/v1/rooms/e2e", `{"open_to":["other"]}`, bearerKey(opsKey)).want(t, 200, "")
	if ev := c.do(0, "POST", "/v1/events", eventOf("x", plan), other).want(t, 201, ""); ev.string("organiser") != "other" {
		t.Errorf("%s", ev.text)
	}
	if list := slugs(other); !slices.Equal(list, []string{"x"}) {
		t.Errorf("another organiser sees %q", list)
	}
	// An unannounced draft is invisible to other organisers.
	draft := strings.Replace(eventOf("secret", plan), `,"open":true`, "", 1)
	c.do(0, "POST", "/v1/events", draft, other).want(t, 201, "")
	c.do(0, "GET", "/v1/events/secret", "", other).want(t, 200, "")
	for _, path := range []string{"", "/map", "/availability", "/ticket-rules", "/report", "/changes", "/gate-bundle"} {
		c.do(0, "GET", "/v1/events/secret"+path, "", arts).want(t, 404, "not-found")
	}
	c.do(0, "POST", "/v1/events/secret/holds", `{"items":[{"seat":"N-1-1"}]}`, arts).want(t, 404, "not-found")
}
