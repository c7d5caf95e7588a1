package command

import (
	"database/sql"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"ticketrush/stockd/command/failure"
)

const sheetOfSeats = "Block;Reihe;Platz;Kategorie;Pl\xe4tze\r\nParkett;1;1;Gold;\r\nParkett;1;2;Gold;\r\n" +
	"Innenraum;;;Steh/Tanz;200\r\n"

// TestEventFromASheetWithDryRuns runs each event command against a node, first with --dry-run and then without.
func TestEventFromASheetWithDryRuns(t *testing.T) {
	t.Parallel()
	n := newTestNode(t)
	n.start()
	defer n.shutdown()
	db, err := sql.Open("postgres", n.dsn)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	stored := func() (text string) {
		if err := db.QueryRowContext(t.Context(), `SELECT concat_ws(' ', (SELECT count(*) FROM ledger.charts),
			(SELECT sum(ver) FROM ledger.events), (SELECT count(*) FROM ledger.audit_log))`).Scan(&text); err != nil {
			t.Fatal(err)
		}
		return text
	}
	event := func(works, writes bool, want string, args ...string) string {
		t.Helper()
		before := stored()
		code, out, errs := stockd(t, slices.Concat([]string{"event"}, args,
			[]string{"--url", "http://" + n.addr[0], "--api-key-file", n.file("api")})...)
		if (code == failure.Done) != works || !strings.Contains(out+errs, want) || (stored() != before) != writes {
			t.Errorf("%q: exit code %d, want output %q; ledger before %s, after %s\n%s%s", args, code, want, before, stored(),
				out, errs)
		}
		return out
	}
	both := func(dry, done string, args ...string) string {
		t.Helper()
		if out := event(true, false, dry, append(args, "--dry-run")...); !strings.Contains(out, "nothing was changed") {
			t.Errorf("%q: the output does not mention the dry run:\n%s", args, out)
		}
		return event(true, true, done, args...)
	}
	sheet := write(t, "hall.csv", sheetOfSeats)
	create := func(more ...string) []string {
		return append([]string{"create", sheet, "--name", "Großes Fest für alle", "--starts-at", "2033-07-24 20:00",
			"--time-zone", "Europe/Berlin", "--currency", "eur"}, more...)
	}
	for want, args := range map[string][]string{
		"needs --name":                       {"create", sheet},
		"the hall has Gold, Steh/Tanz":       create(),
		"--price: The chart has no category": create("--price", "Silber=5"),
		"is not an amount":                   create("--price", "Gold=1,200"),
		"--ends-at: The event must end":      create("--price", "Gold=5", "--ends-at", "2033-07-24 19:00"),
		"change at 2033-10-30 02:30":         create("--price", "Gold=5", "--ends-at", "2033-10-30 02:30"),
		"change at 2033-03-27 02:30":         create("--price", "Gold=5", "--opens-at", "2033-03-27 02:30"),
		"is not a time":                      create("--price", "Gold=5", "--ends-at", "01/02/2033"),
	} {
		event(false, false, want, args...)
	}
	const slug = "grosses-fest-fur-alle-2033-07-24"
	good := create("--price", "Gold=50+2,50", "--price", "Gold/child=25", "--price", "Steh/Tanz=20")
	both("52.50 EUR", slug+": Großes Fest für alle, 202 places, draft", good...)
	event(true, false, "Sun 2033-07-24 20:00 CEST", good...)
	event(false, false, "belongs to another event", create("--price", "Gold=51", "--dry-run")...)
	late := create("--price", "Gold=51", "--dry-run", "--starts-at", "2033-07-24 22:30")
	event(true, false, slug+"-2230: ", late...)
	event(false, false, "belongs to another event", append(late, "--slug", slug)...)

	id, _, _ := strings.Cut(both("2 seats, 1 areas", "cht_", "import", sheet, "--name", "Hall"), " ")
	both("two: Two, 2 places", "evt_", "create", "--chart", id, write(t, "two.json", `{"slug":"two","name":"Two",
		"starts_at":"2033-01-01T20:00:00Z","currency":"EUR","prices":[{"category":"Gold","type":"adult","face":900}]}`))
	both("would be on_sale", "is on_sale", "open", slug)
	both("would be paused", "is paused", "pause", slug, "--reason", "a storm")
	const moved = "sales end  Mon 2033-07-25 20:00 CEST"
	both(moved, moved, "postpone", slug, "--starts-at", "2033-07-25T20:00:00+02:00", "--reason", "a storm")
	both("would be closed", "is closed", "close", slug)
	both("0.00 EUR would go back", "is cancelled", "cancel", slug, "--reason", "a storm", "--no-wait")
	event(true, false, "was cancelled before", "cancel", slug, "--reason", "a storm", "--dry-run")
	event(false, false, "is cancelled", "postpone", slug, "--starts-at", "2033-07-26T20:00:00Z", "--dry-run")
}

// Older nodes ignore dry_run, but reject a write that has no idempotency key.
func TestDryRunCancelsNothingOnOlderNode(t *testing.T) {
	t.Parallel()
	setenv(t, "STOCKD_API_KEY", "trk_x")
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Idempotency-Key") != "" {
			t.Error("the dry run has an idempotency key, so an older node would cancel the event")
		}
		http.Error(w, `{"type":"/problems/key-missing","title":"No key","status":400}`, http.StatusBadRequest)
	}))
	defer s.Close()
	code, _, errs := stockd(t, "event", "cancel", "fest", "--reason", "rain", "--dry-run", "--url", s.URL)
	if code == failure.Done || !strings.Contains(errs, "Upgrade the nodes") {
		t.Errorf("%d: %s", code, errs)
	}
}
