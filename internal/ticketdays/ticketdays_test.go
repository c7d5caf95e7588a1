package ticketdays

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

const layout = "2006-01-02 15:04"

// schedule returns the schedule of an event in Berlin. An empty end is unknown.
func schedule(t *testing.T, start, end string) Schedule {
	t.Helper()
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	parse := func(text string) time.Time {
		at, err := time.ParseInLocation(layout, text, berlin)
		if err != nil && text != "" {
			t.Fatal(err)
		}
		return at.UTC()
	}
	return Schedule{Start: parse(start), End: parse(end), Location: berlin}
}

func TestLen(t *testing.T) {
	t.Parallel()
	for end, want := range map[string]int{
		"": 1, "2027-07-23 03:00": 1, "2027-07-23 23:00": 1, "2027-07-24 06:00": 1, "2027-07-24 06:01": 2,
		"2027-07-26 02:00": 3, "2028-07-23 12:00": 367,
	} {
		if got := schedule(t, "2027-07-23 01:00", end).Len(); got != want {
			t.Errorf("until %q: %d days, want %d", end, got, want)
		}
	}
}

func TestWindows(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		start, end string
		doors      time.Duration
		days       Set
		want       []string
	}{
		"no restriction": {"2027-07-23 12:00", "2027-07-25 23:00", 0, 0, nil},
		"first and last day": {"2027-07-23 12:00", "2027-07-25 23:00", time.Hour, 0b101,
			[]string{"2027-07-23: 2027-07-23 06:00 for 24h0m0s", "2027-07-25: 2027-07-25 06:00 for 17h0m0s"}},
		"start at night": {"2027-07-23 01:00", "2027-07-25 23:00", 0, 0b11,
			[]string{"2027-07-23: 2027-07-22 22:00 for 32h0m0s", "2027-07-24: 2027-07-24 06:00 for 24h0m0s"}},
		"doors on the day before": {"2027-07-23 12:00", "", 20 * time.Hour, 1,
			[]string{"2027-07-23: 2027-07-22 16:00 for 38h0m0s"}},
		"clocks go forward": {"2027-03-26 12:00", "2027-03-29 23:00", 0, 0b110,
			[]string{"2027-03-27: 2027-03-27 06:00 for 23h0m0s", "2027-03-28: 2027-03-28 06:00 for 24h0m0s"}},
		"clocks go back": {"2027-10-29 12:00", "2027-11-01 23:00", 0, 0b110,
			[]string{"2027-10-30: 2027-10-30 06:00 for 25h0m0s", "2027-10-31: 2027-10-31 06:00 for 24h0m0s"}},
	} {
		s := schedule(t, c.start, c.end)
		s.DoorsBefore = c.doors
		var got []string
		for _, w := range s.Windows(c.days) {
			got = append(got, fmt.Sprintf("%s: %s for %v", w.Date, w.From.Format(layout), w.Until.Sub(w.From)))
			if !w.Contains(w.From) || w.Contains(w.Until) || w.Contains(w.From.Add(-1)) {
				t.Errorf("%s: the window of %s has the wrong bounds", name, w.Date)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestParse(t *testing.T) {
	t.Parallel()
	s := schedule(t, "2027-07-23 00:30", "2027-12-24 23:00") // in UTC, it starts on 22 July
	days, err := s.Parse([]string{"2027-09-22", "2027-07-23"})
	if got := s.Dates(days); err != nil || !s.Fits(days) || !slices.Equal(got, []string{"2027-07-23", "2027-09-22"}) {
		t.Errorf("%q, %v", got, err)
	}
	for dates, want := range map[string]string{
		"23.7.2027": "not a date", "2027-02-30": "not a date", "2027-07-22": "choose from 2027-07-23 to 2027-12-24",
		"2027-12-25": "not a day of the event", "9999-12-31": "not a day of the event",
		"2027-09-23": "choose a day up to 2027-09-22", "2027-07-24 2027-07-24": "listed twice",
	} {
		if _, err := s.Parse(strings.Fields(dates)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", dates, err, want)
		}
	}
	s.End = time.Time{}
	if _, err := s.Parse([]string{"2027-07-24"}); err == nil || !strings.Contains(err.Error(), "set the event's end") {
		t.Errorf("without an end: %v", err)
	}
	if s.Fits(0b10) {
		t.Error("an event without an end has a second day")
	}
}

func TestCovers(t *testing.T) {
	t.Parallel()
	for sets, want := range map[[2]Set]bool{{0, 0}: true, {0, 1}: true, {1, 0}: false, {3, 1}: true, {1, 3}: false} {
		if got := sets[0].Covers(sets[1]); got != want {
			t.Errorf("%b covers %b: %v", sets[0], sets[1], got)
		}
	}
}
