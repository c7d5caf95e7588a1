package doctor

import (
	"strings"
	"testing"
	"time"

	"ticketrush/stockd/internal/checkup"
)

func TestCompareClocks(t *testing.T) {
	t.Parallel()
	start := time.Unix(1_800_000_000, 0)
	for name, c := range map[string]struct {
		latency, shown time.Duration
		want           string
	}{
		"equal":                {time.Millisecond, 0, ""},
		"slow response":        {time.Minute, 50 * time.Second, ""},
		"within the tolerance": {0, time.Second, ""},
		"ahead":                {time.Second, 4 * time.Second, "at least 3s ahead of the ledger's"},
		"behind":               {time.Second, -4 * time.Second, "at least 4s behind the ledger's"},
	} {
		const ledgerAhead = time.Hour // of the machine that runs the check
		e := new(examination)
		e.compareClocks(&ledgerState{clock: clockOffset{ledgerAhead, ledgerAhead}}, []*node{{responded: true,
			clock: measureOffset(start, start.Add(c.latency), start.Add(ledgerAhead+c.shown), 0)}}, nil)
		if (len(e.list) > 0) != (c.want != "") || c.want != "" && !strings.Contains(e.list[0].Problem, c.want) {
			t.Errorf("%s: %+v, want %q", name, e.list, c.want)
		}
	}
}

func TestCompatibleKeys(t *testing.T) {
	t.Parallel()
	for files, want := range map[string]bool{
		"a|a b": true, "a b|b a": true, "b a|b": true, "|": true, // the steps of a rotation, and no keys at all
		"a|b a": false, "a|b": false, "a|": false,
	} {
		if got := compatible(strings.Split(files, "|")); got != want {
			t.Errorf("%q: %v, want %v", files, got, want)
		}
	}
}

func TestCheckNodesComparesReports(t *testing.T) {
	t.Parallel()
	members := []checkup.Member{{Node: "n1"}}
	e := &examination{local: new(checkup.Settings)}
	e.checkNodes([]*node{
		{addr: "a", responded: true, Report: checkup.Report{Node: "n1", Version: "v1", Members: members}},
		{addr: "b", responded: true, Report: checkup.Report{Node: "n1", Version: "v2", Members: members,
			Alarms: []checkup.Problem{{Text: "No mail.\x1b[2J", Fix: "Fix it."}}}},
	}, nil)
	var out strings.Builder
	if err := e.report(false).write(&out, false); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"Several processes have the name n1", "different versions: v1 at", "No mail. [2J",
		"errors: 2, unreachable: 0, warnings: 1"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the report lacks %q:\n%s", want, out.String())
		}
	}
}
