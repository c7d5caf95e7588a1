package api

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/client/shop"
	"ticketrush/pass"
	"ticketrush/stockd/internal/rest"
)

// onBehalfOf sends the API key of a shop with a visitor's pass.
func (w *world) onBehalfOf(visitor byte) option {
	return func(r *http.Request) {
		bearerKey(sellKey)(r)
		r.Header.Set("X-Wr-Pass", w.pass("demo", visitor, 10*time.Minute))
	}
}

func TestKeyWithPassCountsAgainstVisitorLimits(t *testing.T) {
	t.Parallel()
	w := newLimitedWorld(t, 3, 4, 0)
	w.do("POST", holdsOfDemo, best(2, `{"account":"u_1"}`), w.onBehalfOf(1)).want(t, 201, "")
	w.do("POST", holdsOfDemo, best(2, `{"account":"u_2"}`), w.onBehalfOf(1)).wantLimit(t, "tid", 3, 2)
	w.do("POST", holdsOfDemo, best(2, ""), w.admitted(1)).wantLimit(t, "tid", 3, 2)
	w.do("POST", holdsOfDemo, best(3, `{"account":"u_1"}`), w.onBehalfOf(2)).wantLimit(t, "account", 4, 2)

	w = newLimitedWorld(t, 0, 2, 0)
	w.do("POST", holdsOfDemo, best(2, `{"account":"u_1"}`), w.onBehalfOf(1)).want(t, 201, "")
	w.do("POST", holdsOfDemo, best(1, `{"account":"u_2"}`), w.onBehalfOf(1)).wantLimit(t, "tid", 2, 2)
	w.do("POST", holdsOfDemo, best(1, ""), w.onBehalfOf(1)).wantLimit(t, "tid", 2, 2)
	w.server.holds.AccountRequired = true
	w.do("POST", holdsOfDemo, best(1, ""), w.onBehalfOf(2)).want(t, 401, "account-token")
	w.do("POST", holdsOfDemo, best(3, ""), bearerKey(sellKey)).want(t, 201, "")
}

func TestKeyWithInvalidPassIsRejected(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.server.Admits = func(_ context.Context, _ string, token *pass.Token) bool { return token.Tid[15] != 9 }
	for name, text := range map[string]string{
		"garbage": "garbage", "expired": w.pass("demo", 1, -45*time.Second), "other room": w.pass("other", 1, time.Minute),
		"revoked": w.pass("demo", 9, time.Minute),
	} {
		r := w.do("POST", holdsOfDemo, pair, bearerKey(sellKey), header("X-Wr-Pass", text))
		if r.body["type"] != "/problems/admission-required" {
			t.Errorf("%s: %d %s", name, r.status, r.text)
		}
	}
	w.do("POST", holdsOfDemo, pair, w.onBehalfOf(1), bearerKey("unknown")).want(t, 401, "unauthorized")
}

func TestKeyWithPassJoinsWaitlist(t *testing.T) {
	t.Parallel()
	w, holds := allPairsHeld(t)
	w.do("POST", holdsOfDemo, pair, w.onBehalfOf(1)).wantPosition(t, 1, 5)
	w.release(holds[0])
	w.do("POST", holdsOfDemo, pair, w.onBehalfOf(2)).wantPosition(t, 2, 5)
	w.do("POST", holdsOfDemo, pair, w.onBehalfOf(1)).want(t, 201, "")
}

func TestKeyWithPassHasIdempotencyScopePerVisitor(t *testing.T) {
	t.Parallel()
	w, k := newWorld(t), key(uuid.NewString())
	first := w.do("POST", holdsOfDemo, pair, w.onBehalfOf(1), k).want(t, 201, "")
	w.do("POST", holdsOfDemo, pair, w.onBehalfOf(2), k).want(t, 201, "")
	w.do("POST", holdsOfDemo, pair, w.admitted(1), k).want(t, 201, "")
	w.now = w.now.Add(time.Second) // the pass is renewed
	if r := w.do("POST", holdsOfDemo, pair, w.onBehalfOf(1), k).want(t, 200, ""); r.string("id") != first.string("id") {
		t.Errorf("the retry returns %s, want the hold %s", r.text, first.string("id"))
	}
}

func TestHoldWarnsOfLimitsThatWereNotApplied(t *testing.T) {
	t.Parallel()
	w := newLimitedWorld(t, 6, 6, 0)
	const named = `{"account":"u_1"}`
	for _, c := range []struct {
		buyer  string
		caller option
		want   string
	}{
		{"", bearerKey(sellKey), "limits.tid limits.account"},
		{named, bearerKey(sellKey), "limits.tid"},
		{"", w.onBehalfOf(1), "limits.account"},
		{named, w.onBehalfOf(1), ""},
		{"", w.admitted(1), ""},
	} {
		r := w.do("POST", holdsOfDemo, best(1, c.buyer), c.caller).want(t, 201, "")
		var limits []string
		warnings, _ := r.body["warnings"].([]any)
		for _, text := range warnings {
			limits = append(limits, strings.Fields(text.(string))[0])
		}
		if strings.Join(limits, " ") != c.want {
			t.Errorf("warnings %q, want those of %q", warnings, c.want)
		}
	}
}

// The ledger applies the limit per pass, also to holds over several segments, and the Go client sends key and pass.
func TestLimitPerPassAgainstLedger(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	const prices = `{"category":"A","type":"adult","face":8500},{"category":"B","type":"adult","face":5000}`
	c.eventWith("pass", string(chartText()), "application/json", `"adult"`, prices, `{"account":4}`)
	visitor := &http.Request{Header: http.Header{}}
	c.visitor(1)(visitor)
	hold := func(account string, quantity int) result {
		return c.do(0, "POST", "/v1/events/pass/holds", fmt.Sprintf(`{"buyer":{"account":%q},"items":[{"seat":"S-1-%d"},
			{"area":"floor","quantity":%d}]}`, account, quantity, quantity-1), bearerKey(opsKey),
			header("X-Wr-Pass", rest.RawPass(visitor)))
	}
	hold("u_1", 3).want(t, 201, "")
	hold("u_1", 2).wantLimit(t, "account", 4, 3)
	hold("u_2", 2).wantLimit(t, "tid", 4, 3)

	client := shop.New(shop.Options{URL: c.nodes[0].String(), Key: opsKey, Pass: rest.RawPass(visitor)})
	one := shop.HoldRequest{Items: []shop.HoldItem{{Area: "floor", Quantity: 1}}}
	if h, err := client.Hold(t.Context(), "pass", one); err != nil || len(h.Warnings) != 1 {
		t.Errorf("the last ticket: %+v, %v; want a hold with a warning about the account", h, err)
	}
	c.do(0, "POST", "/v1/events/pass/holds", best(1, ""), c.visitor(1)).wantLimit(t, "tid", 4, 4)

	// A file without tid still matches a changed event that was stored with another default.
	stored := c.eventWith("stored", string(chartText()), "application/json", `"adult"`, prices, `{"tid":0,"document":1}`)
	c.change("stored", `{"name":"Renamed"}`).want(t, 200, "")
	c.do(0, "POST", "/v1/events", fmt.Sprintf(`{"slug":"stored","name":"Night","chart":%q,"currency":"EUR","room":"e2e",
		"starts_at":"2037-12-24T19:00:00Z","types":["adult"],"prices":[%s],"limits":{"document":1},"open":true}`,
		stored.string("chart"), prices), bearerKey(opsKey)).want(t, 200, "").shows(t, `"tid":0`)
	c.reconcile()
}
