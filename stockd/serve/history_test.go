package serve

import (
	"testing"
	"time"

	"ticketrush/stockd/web/admin"
)

func TestHistoryDownsamplesOldEntries(t *testing.T) {
	t.Parallel()
	var h history
	now := time.Unix(0, 0)
	for range 2 * historyKept / sampleEvery {
		now = now.Add(sampleEvery)
		h.add(map[string]admin.Sample{"": {At: now, Sold: 9}, "arts": {At: now, Sold: 2}})
	}
	all := h.read("")
	if age := now.Sub(all[0].At); len(all) > 300 || age > historyKept || age < historyKept-time.Minute {
		t.Errorf("got %d samples, the oldest %v old", len(all), age)
	}
	for i, s := range all[1:] {
		if gap := s.At.Sub(all[i].At); gap > time.Minute || now.Sub(s.At) < historyFine && gap != sampleEvery {
			t.Errorf("a gap of %v, %v ago", gap, now.Sub(s.At))
		}
	}
	if h.read("arts")[0].Sold != 2 || len(h.read("other")) != 0 {
		t.Error("an organiser's history includes other organisers' totals")
	}
}
