package command

import (
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/command/failure"
)

// TestOrganiser checks the validation and output of revenue recognition and payouts.
func TestOrganiser(t *testing.T) {
	t.Parallel()
	dsn := useEmptyLedger(t)
	expectOutput(t, failure.Failed, []string{"organiser", "recognise", "gala"}, `event "gala"`, "not")
	for args, want := range map[[3]string]string{
		{"jazz-club", "1,234", "EUR"}: "thousands or with decimals: write thousands without a mark, 1234",
		{"jazz-club", "1.005", "EUR"}: "1.005", {"jazz-club", "0", "EUR"}: "must be positive",
		{"jazz-club", "1", "XXQ"}: "XXQ",
	} {
		expectOutput(t, failure.Misused, []string{"organiser", "payout", args[0], args[1], args[2], "--reference", "r"}, want)
	}
	expectOutput(t, failure.Misused, []string{"organiser", "payout", "jazz-club", "1", "EUR"}, "--reference")
	expectOutput(t, failure.Failed, []string{"organiser", "payout", "jazz-club", "1", "EUR", "--reference", "r"},
		"more than is owed", "stockd organiser show")

	db, err := ledger.Open(t.Context(), dsn, ledger.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	chart, err := db.ChartInsert(t.Context(), ledger.Chart{UID: uuid.New(), Name: "hall", Body: []byte("{}")})
	if err != nil {
		t.Fatal(err)
	}
	exec := func(sql string, args ...any) {
		t.Helper()
		if _, err := db.SQL().ExecContext(t.Context(), sql, args...); err != nil {
			t.Fatal(err)
		}
	}
	exec(`INSERT INTO ledger.events(uid, slug, name, chart, state, starts_at, currency, hold_ttl_s, max_hold_ttl_s,
		limit_tid, limit_account, limit_document, organiser)
		VALUES ($1, 'gala', 'Gala', $2, 'on_sale', $3, 'EUR', 600, 1200, 0, 0, 0, 'jazz-club')`, uuid.New(), chart,
		time.Now().Add(time.Hour))
	issuer := write(t, "issuer.txt", "Jazz Club e.V.\n")
	expectOutput(t, failure.Done, []string{"invoice", "issuer", "jazzclub", "--file", issuer},
		"warning: no event has the organiser jazzclub yet")
	for _, series := range []string{"jazz-club", "house"} {
		if _, out, errs := stockd(t, "invoice", "issuer", series, "--file", issuer); errs != "" ||
			!strings.Contains(out, series+" from now on are issued by Jazz Club e.V.") {
			t.Errorf("the issuer of %s: %s%s", series, out, errs)
		}
	}
	expectOutput(t, failure.Failed, []string{"organiser", "recognise", "gala"}, "gala: the event has not begun")
	exec(`UPDATE ledger.events SET starts_at = now() - interval '1 hour'`)
	expectOutput(t, failure.Failed, []string{"organiser", "recognise", "gala"}, "not closed yet",
		"stockd event close gala")
	exec(`UPDATE ledger.events SET state = 'closed'`)
	expectOutput(t, failure.Done, []string{"organiser", "recognise", "gala"}, "gala: there is nothing to post")
	exec(`SELECT ledger.post('test', 1::smallint, '1200', '2400:' || e.id, 'EUR', 12345, NULL, ledger.open_day(),
		now()) FROM ledger.events e`)
	expectOutput(t, failure.Done, []string{"organiser", "recognise", "gala"}, "posted to its organiser (2200:jazz-club)")
	expectOutput(t, failure.Done, []string{"organiser", "payout", "jazz-club", "100.45", "EUR", "--reference", "SEPA 1"},
		"recorded: 100.45 EUR to jazz-club (2200:jazz-club → 1000)")
	expectOutput(t, failure.Done, []string{"organiser", "payout", "jazz-club", "100.45", "EUR", "--reference", "SEPA 1"},
		"recorded before")
	expectOutput(t, failure.Failed, []string{"organiser", "payout", "jazz-club", "1", "EUR", "--reference", "SEPA 1"},
		"another payout")
	expectOutput(t, failure.Done, []string{"organiser", "show"},
		"jazz-club                EUR              123.45           0.00         100.45          23.00")
	expectOutput(t, failure.Done, []string{"organiser", "show", "--json"}, `"owed":2300`)
}

func TestParseAmount(t *testing.T) {
	t.Parallel()
	for _, x := range []struct {
		text, currency string
		want           int64
	}{
		{"50.00", "EUR", 5000}, {"50,00", "EUR", 5000}, {"50", "EUR", 5000}, {"1.234,50", "EUR", 123450},
		{"1,234.50", "EUR", 123450}, {"1 234,50", "EUR", 123450}, {"1234", "JPY", 1234},
		{"1.234", "KWD", 1234}, {"1.234", "EUR", -1}, {"1,234", "EUR", -1}, {"1,234", "KWD", -1}, {"50,001", "EUR", -1},
		{"fifty", "EUR", -1}, {"", "EUR", -1}, {"5", "EUX", -1},
	} {
		got, err := parseAmount(x.text, x.currency)
		if x.want < 0 && err == nil || x.want >= 0 && (err != nil || got != x.want) {
			t.Errorf("%q %s is %d, %v; want %d", x.text, x.currency, got, err, x.want)
		}
	}
}
