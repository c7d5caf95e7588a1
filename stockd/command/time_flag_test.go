package command

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"ticketrush/stockd/command/failure"
)

func TestTimeFlagsAcceptLocalTimes(t *testing.T) {
	t.Parallel()
	flags, sent := stubAPI(t, http.StatusOK, createdEvent)
	for _, command := range []string{
		"change fest --ends-at", "change fest --sales-until", "change fest --doors-at", "change fest --opens-at",
		"change fest --refunds-until", "postpone fest --starts-at", "move fest --to press --rows N-1 --at",
		"postpone fest --starts-at 2030-12-25T20:00:00Z --sales-until",
		"codes create fest club --count 1 --valid-from", "codes create fest club --count 1 --valid-until",
	} {
		*sent = ""
		args := append(strings.Fields("event "+command), "2030-12-24 23:00")
		if _, _, errs := stockd(t, append(args, flags...)...); !strings.Contains(*sent, `"2030-12-24T23:00:00+01:00"`) {
			t.Errorf("%s: sent %s: %s", command, *sent, errs)
		}
	}
	stockd(t, append([]string{"event", "change", "fest", "--time-zone", "Asia/Tokyo", "--ends-at", "2030-12-24 23:00"},
		flags...)...)
	if !strings.Contains(*sent, "23:00:00+09:00") {
		t.Errorf("with a new time zone: sent %s", *sent)
	}
	if end, err := parseExpiry("2030-12-24 23:00", time.Time{}); err != nil || end.Unix() != 1924383600 {
		t.Errorf("--until: %v, %v", end, err)
	}

	flags, _ = stubAPI(t, http.StatusOK, `{"slug":"fest"}`)
	code, _, errs := stockd(t, append([]string{"event", "postpone", "fest", "--starts-at", "2030-12-24 23:00"},
		flags...)...)
	if code != failure.Misused || !strings.Contains(errs, "needs the event's time zone") {
		t.Errorf("without a time zone: %d %s", code, errs)
	}
}
