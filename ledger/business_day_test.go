package ledger_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"ticketrush/ledger/finance"
)

func date(text string) time.Time {
	d, err := time.Parse(time.DateOnly, text)
	if err != nil {
		panic(err)
	}
	return d
}

// dayEnd returns the end of a business day, as the ledger computes it.
func (c *closer) dayEnd(day time.Time) (end time.Time) {
	c.t.Helper()
	if err := c.db.SQL().QueryRowContext(c.t.Context(), "SELECT ledger.business_day_end($1)",
		day.Format(time.DateOnly)).Scan(&end); err != nil {
		c.t.Fatal(err)
	}
	return end.UTC()
}

func (c *closer) endAt(from, at, zone string) {
	c.t.Helper()
	if err := c.desk.SetDayEnd(c.t.Context(),
		finance.DayEnd{From: date(from), At: at, Zone: zone, By: "tester"}); err != nil {
		c.t.Fatal(err)
	}
}

func TestBusinessDayEndsInConfiguredZone(t *testing.T) {
	t.Parallel()
	c := newCloser(t)
	open := c.clock.UTC().Truncate(24 * time.Hour)
	if end := c.dayEnd(open); !end.Equal(open.AddDate(0, 0, 1)) {
		t.Errorf("without a setting %v ends at %v", open, end)
	}
	year := open.Year() + 1
	if err := c.desk.SetDayEnd(t.Context(), finance.DayEnd{At: "4:00", Zone: "Europe/Berlin", By: "tester"}); err != nil {
		t.Fatal(err)
	}
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	short, long := 0, 0
	before := c.dayEnd(date(time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)))
	for day := time.Date(year, 1, 2, 0, 0, 0, 0, time.UTC); day.Year() == year; day = day.AddDate(0, 0, 1) {
		end := c.dayEnd(day)
		if want := time.Date(year, day.Month(), day.Day()+1, 4, 0, 0, 0, berlin); !end.Equal(want) {
			t.Fatalf("%v ends at %v, want %v", day, end, want)
		}
		switch end.Sub(before) {
		case 23 * time.Hour:
			short++
		case 25 * time.Hour:
			long++
		case 24 * time.Hour:
		default:
			t.Errorf("%v has %v", day, end.Sub(before))
		}
		before = end
	}
	if short != 1 || long != 1 {
		t.Errorf("%d days of 23 hours and %d of 25, want one each", short, long)
	}
}

// Under any sequence of day-end settings, each instant belongs to exactly one business day.
func TestEachMomentHasOneBusinessDay(t *testing.T) {
	t.Parallel()
	c := newCloser(t)
	open := c.clock.UTC().Truncate(24 * time.Hour)
	rapid.Check(t, func(rt *rapid.T) {
		e := finance.DayEnd{
			From: open.AddDate(0, 0, rapid.IntRange(0, 40).Draw(rt, "from")), By: "tester",
			At: rapid.SampledFrom([]string{"00:00", "24:00", "02:30", "04:00", "11:59", "12:00", "22:00"}).Draw(rt, "at"),
			Zone: rapid.SampledFrom([]string{"UTC", "Europe/Berlin", "America/Chicago", "Pacific/Kiritimati",
				"Pacific/Pago_Pago", "Australia/Lord_Howe"}).Draw(rt, "zone"),
		}
		if err := c.desk.SetDayEnd(t.Context(), e); err != nil &&
			(!errors.Is(err, finance.ErrDay) || !strings.Contains(err.Error(), "would end before it begins")) {
			rt.Fatal(err)
		}
		var wrong int
		err := c.db.SQL().QueryRowContext(t.Context(), `SELECT count(*) FROM (SELECT x.at, ledger.business_day_at(x.at) AS day
			FROM generate_series($1::timestamptz, $1::timestamptz + interval '45 days', interval '97 minutes') x(at)) d
			WHERE NOT (d.at >= ledger.business_day_end(d.day - 1) AND d.at < ledger.business_day_end(d.day)) OR d.day IS NULL`,
			open).Scan(&wrong)
		if err != nil || wrong > 0 {
			rt.Fatalf("%d instants are in no business day or in the wrong one, %v", wrong, err)
		}
	})
}

// An evening's sales belong to one business day in postings and exports, even on the day that the setting changes.
func TestClosingAtTheEndOfTheBusinessDay(t *testing.T) {
	t.Parallel()
	c := newCloser(t)
	first := c.clock.UTC().Truncate(24 * time.Hour)
	closing := func(now time.Time) ([]finance.Closed, error) {
		done, _, err := c.desk.Close(t.Context(), finance.CloseOptions{Key: c.key, By: "tester", Now: now})
		return done, err
	}
	second := first.AddDate(0, 0, 1)
	c.endAt(second.Format(time.DateOnly), "04:00", "America/Chicago")
	if _, err := closing(first.Add(23 * time.Hour)); !errors.Is(err, finance.ErrDay) ||
		!strings.Contains(err.Error(), second.Format(time.DateOnly)+" at 00:00 UTC") {
		t.Errorf("before the end of the first day: %v", err)
	}
	if done, err := closing(second); err != nil || len(done) != 1 || done[0].Day != first.Format(time.DateOnly) {
		t.Fatalf("at the end of the first day: %+v, %v", done, err)
	}
	end := c.dayEnd(second)
	if _, err := closing(end.Add(-time.Minute)); !errors.Is(err, finance.ErrDay) ||
		!strings.Contains(err.Error(), " at 04:00 C") {
		t.Errorf("a minute before the end of the second day, %v: %v", end, err)
	}
	if done, err := closing(end); err != nil || len(done) != 1 || done[0].Day != second.Format(time.DateOnly) {
		t.Fatalf("at the end of the second day: %+v, %v", done, err)
	}
	if err := c.desk.SetDayEnd(t.Context(), finance.DayEnd{From: second, At: "06:00", Zone: "UTC"}); !errors.Is(err,
		finance.ErrDay) || !strings.Contains(err.Error(), "is closed") {
		t.Errorf("another end for a day that is closed: %v", err)
	}
	for _, e := range []finance.DayEnd{{At: "four", Zone: "UTC"}, {At: "04:00", Zone: "Berlin"}, {At: "04:00"},
		{At: "04:00", Zone: "Local"}} {
		if err := c.desk.SetDayEnd(t.Context(), e); !errors.Is(err, finance.ErrDay) {
			t.Errorf("%+v: %v", e, err)
		}
	}
	// Place an order at each hour around the change. Each must appear in exactly one day's export.
	orders := map[string]int{}
	c.sale(1, 0)
	for hour := -3; hour < 60; hour++ {
		c.exec("UPDATE ledger.orders SET created_at = $1", first.Add(time.Duration(hour)*time.Hour))
		found := 0
		for day := first.AddDate(0, 0, -1); !day.After(first.AddDate(0, 0, 3)); day = day.AddDate(0, 0, 1) {
			if n := len(c.exportRows(finance.ExportOptions{Kind: "orders", Format: "csv", From: day, To: day})) - 1; n > 0 {
				found += n
				orders[day.Format(time.DateOnly)]++
			}
		}
		if found != 1 {
			t.Errorf("an order at %v is in the exports of %d days", first.Add(time.Duration(hour)*time.Hour), found)
		}
	}
	if n := orders[second.Format(time.DateOnly)]; n != int(end.Sub(second).Hours()) {
		t.Errorf("%d hours of orders on the day of the change, which has %v", n, end.Sub(second))
	}
}
