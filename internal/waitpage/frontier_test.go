package waitpage

import (
	"encoding/json"
	"testing"
	"time"
)

func TestPollIntervalFollowsTheWait(t *testing.T) {
	t.Parallel()
	const queue = `"frontier":{"main":"100"},"histogram":[["100",100],["10100",10100]],"max_active":10,` +
		`"poll":[[60,3000],[300,10000],[null,60000]]`
	for _, c := range []struct {
		name, fields string
		rank         rank
		want         time.Duration
	}{
		{"called next", `"rate":10`, 121, 2 * time.Second},
		{"under a minute", `"rate":10`, 500, 3 * time.Second},
		{"some minutes", `"rate":10`, 2000, 10 * time.Second},
		{"no-shows speed it up", `"rate":10,"show_rate":0.25`, 2000, 3 * time.Second},
		{"a backlog is ahead", `"rate":10,"backlog":[["1",0],["100",1000]]`, 500, 10 * time.Second},
		{"full room, far back", `"rate":10,"inside":10`, 2000, time.Minute},
		{"full room, near the front", `"rate":10,"inside":10`, 110, 3 * time.Second},
		{"full room, published wait", `"inside":10,"waits":[[[10000,1000]],[]]`, 2000, 10 * time.Second},
		{"paused", `"rate":10,"state":"paused"`, 200, 10 * time.Second},
	} {
		var d Frontier
		if err := json.Unmarshal([]byte("{"+queue+","+c.fields+"}"), &d); err != nil {
			t.Fatal(err)
		}
		if got := new(pace).nextPoll(&d, &place{Rank: c.rank}); got != c.want {
			t.Errorf("%s: the page polls after %v, want %v", c.name, got, c.want)
		}
	}
}
