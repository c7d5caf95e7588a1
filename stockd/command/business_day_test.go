package command

import (
	"testing"

	"ticketrush/stockd/command/failure"
)

// checkBusinessDay tests setting and showing the end of the business day.
func checkBusinessDay(t *testing.T) {
	t.Helper()
	expectOutput(t, failure.Done, []string{"business-day"}, "business days end at midnight UTC", " at 00:00 UTC")
	expectOutput(t, failure.Done, []string{"business-day", "--ends", "04:00", "--time-zone", "Europe/Berlin"},
		"on business days end at 04:00 Europe/Berlin", " at 04:00 CE")
	expectOutput(t, failure.Done, []string{"business-day", "--json"}, `"time_zone":"Europe/Berlin","ends_at":"04:00"`)
	expectOutput(t, failure.Misused, []string{"business-day", "--ends", "04:00"},
		"--ends and --time-zone must be used together")
	expectOutput(t, failure.Misused, []string{"business-day", "--ends", "04:00", "--time-zone", "Berlin"},
		`no time zone "Berlin"`)
	expectOutput(t, failure.Misused, []string{"business-day", "--ends", "04:00", "--time-zone", "UTC", "--from",
		"2020-01-01"},
		"2020-01-01 is closed and stays as it is")
	expectOutput(t, failure.Misused, []string{"business-day", "--ends", "04:00", "--time-zone", "UTC", "--from", "soon"},
		`"soon" is not a date`)
}
