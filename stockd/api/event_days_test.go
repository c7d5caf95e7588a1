package api

import (
	"strings"
	"testing"
)

// limitsTypesToDays checks the days of a festival from Monday 24 to Wednesday 26 December 2035.
func limitsTypesToDays(t *testing.T, c *cluster) {
	ops := bearerKey(opsKey)
	created := c.gala("days", `,"time_zone":"Europe/Berlin","ends_at":"2035-12-27T02:00:00Z",
		"access":[{"type":"insider","access":"key"}],"days":{"insider":["2035-12-26","2035-12-24"]}`)
	c.do(0, "POST", "/v1/events", created, ops).want(t, 200, "")
	c.do(0, "POST", "/v1/events", strings.Replace(created, `"2035-12-26",`, "", 1), ops).want(t, 409, "slug-taken")
	c.change("days", `{"days":{"adult":["2035-12-25"]}}`).want(t, 200, "").shows(t,
		`"days":{"adult":["2035-12-25"],"insider":["2035-12-24","2035-12-26"]}`, "already sold",
		`{"member":"days/adult","from":"","to":"2035-12-25"}`)
	c.do(2, "GET", "/v1/events/days", "").shows(t, `"days":{"adult":["2035-12-25"]}`,
		`"time_zone_names":{"+01:00":"CET","+02:00":"CEST"}`)
	c.do(0, "GET", "/v1/events/days/changes", "", ops).shows(t, "days/adult 2035-12-25")
	c.change("days?dry_run=true", `{"days":{"adult":["2035-12-25","2035-12-26"]}}`).want(t, 200, "").
		shows(t, "!already sold")
	for body, want := range map[string]string{
		`{"days":{"adult":["2035-12-27"]}}`:  "choose from 2035-12-24 to 2035-12-26",
		`{"days":{"adult":["Monday"]}}`:      "is not a date",
		`{"days":{"child":["2035-12-24"]}}`:  "There is no ticket type",
		`{"ends_at":"2035-12-26T02:00:00Z"}`: "valid on 2035-12-26, after the event's end",
		`{"time_zone":"Pacific/Auckland"}`:   "", // the start is then on 25 December
	} {
		if r := c.change("days?dry_run=true", body); want == "" {
			r.want(t, 200, "").shows(t, `{"member":"days/adult","from":"2035-12-25","to":"2035-12-26"}`)
		} else {
			r.want(t, 422, "invalid").shows(t, want)
		}
	}

	const postpone = "/v1/events/days/postponement"
	c.do(0, "POST", postpone, `{"starts_at":"2036-07-01T18:00:00Z","ends_at":"2036-07-02T20:00:00Z"}`, ops).
		want(t, 422, "invalid").shows(t, "valid on 2036-07-03")
	c.do(0, "POST", postpone, `{"starts_at":"2036-07-01T18:00:00Z","message":"`+strings.Repeat("x", 1001)+`"}`, ops).
		want(t, 422, "invalid").shows(t, "/message")
	c.do(0, "POST", postpone+"?dry_run=true", `{"starts_at":"2036-07-01T18:00:00Z","message":"Sorry"}`, ops).
		want(t, 200, "").shows(t, "The message will not be sent")
	c.do(0, "POST", postpone, `{"starts_at":"2036-07-01T18:00:00Z"}`, ops).want(t, 200, "").
		shows(t, `"adult":["2036-07-02"]`)
	c.change("days", `{"days":{"adult":[],"insider":[]}}`).want(t, 200, "").shows(t, `!"days":{`)
}
