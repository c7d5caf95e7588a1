package api

import (
	"strings"
	"testing"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
)

func TestPreviewShowsOnlyItsDraft(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, "STOCKD_SHOP_URL=https://tickets.example.org/")
	key := c.key("arts", "arts", time.Time{}, rest.ScopeOps)
	if me := c.do(0, "GET", "/v1/me", "", key).want(t, 200, ""); me.string("shop_url") != "https://tickets.example.org" {
		t.Errorf("%s", me.text)
	}
	plan := c.do(0, "POST", "/v1/charts", string(chartText()), key).want(t, 201, "")
	for _, slug := range []string{"draft", "other"} {
		c.do(0, "POST", "/v1/events", strings.Replace(eventOf(slug, plan), `,"open":true`, "", 1), key).want(t, 201, "")
	}
	c.change("draft", `{"picture":"`+pixelURL+`"}`).want(t, 200, "")
	link := c.do(0, "POST", "/v1/events/draft/previews", "", key).want(t, 201, "")
	until, _ := time.Parse(time.RFC3339, link.string("expires_at"))
	if time.Until(until).Round(time.Hour) != 24*time.Hour {
		t.Errorf("the preview expires at %s, want in a day", until)
	}
	query := strings.TrimPrefix(link.string("path"), "/events/draft")

	if shown := c.do(0, "GET", "/v1/events/draft"+query, "").want(t, 200, ""); shown.body["general_admission"] != nil {
		t.Errorf("an event with seats: %s", shown.text)
	}
	c.do(0, "GET", "/v1/events/draft/picture"+query, "").want(t, 200, "")
	for _, path := range []string{"draft", "draft?preview=x", "other" + query} {
		c.do(0, "GET", "/v1/events/"+path, "").want(t, 404, "not-found")
	}
	c.onLedger(func(db *ledger.DB) error {
		_, err := db.APIKeyRevoke(t.Context(), time.Now(), "arts")
		return err
	})
	c.do(0, "GET", "/v1/events/draft"+query, "").want(t, 404, "not-found")
}
