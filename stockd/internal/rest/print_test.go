package rest

import (
	"testing"
	"time"
)

func TestPrintedDateDefaultsToVenueZone(t *testing.T) {
	t.Parallel()
	start := time.Date(2027, 6, 11, 18, 0, 0, 0, time.UTC)
	tokyo, err := time.LoadLocation("Asia/Tokyo")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		zone  string
		hours int // duration of the event; 0 if unknown
		asked *time.Location
		want  string
	}{
		{"Europe/Berlin", 0, nil, "Friday, 11 June 2027 at 20:00 CEST"},
		{"Europe/Berlin", 3, nil, "Friday, 11 June 2027 at 20:00 CEST"},
		{"Europe/Berlin", 51, nil, "Friday, 11 June 2027 at 20:00 CEST – Sunday, 13 June 2027 at 23:00 CEST"},
		{"Europe/Berlin", 0, tokyo, "Saturday, 12 June 2027 at 03:00 JST"},
		{"America/Sao_Paulo", 0, nil, "Friday, 11 June 2027 at 15:00 UTC-03:00"},
		{"", 0, nil, "Friday, 11 June 2027 at 18:00 UTC"},
	} {
		ev := Event{StartsAt: start, TimeZone: c.zone}
		if c.hours > 0 {
			ev.EndsAt = start.Add(time.Duration(c.hours) * time.Hour)
		}
		if got := ev.PrintedDate(PrintOptions{zone: c.asked}); got != c.want {
			t.Errorf("%s: %q, want %q", c.zone, got, c.want)
		}
	}
}
