package doctor

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// groups maps each value to the subjects that have it.
type groups map[string][]string

func (g groups) add(value, subject string) { g[value] = append(g[value], subject) }

// String lists the groups without their values, such as "[a, b] and [c]".
func (g groups) String() string {
	var list []string
	for _, subjects := range g {
		list = append(list, "["+strings.Join(subjects, ", ")+"]")
	}
	slices.Sort(list)
	return strings.Join(list, " and ")
}

// withValues lists the groups with their values, such as "1.0 at a, b; 1.1 at c".
func (g groups) withValues() string {
	var list []string
	for _, value := range slices.Sorted(maps.Keys(g)) {
		list = append(list, value+" at "+strings.Join(g[value], ", "))
	}
	return strings.Join(list, "; ")
}

// compareKeys reports keys files that cannot verify what another one signs. Files that are one step apart in a rotation
// are compatible.
func (e *examination) compareKeys(nodes []*node, edges []*edge) {
	for _, setting := range []string{"secrets_file", "room_keys_file"} {
		files := groups{} // by their fingerprints, the signing key's first
		if e.local != nil {
			files.add(strings.Join(e.local.Keys[setting], " "), configSubject)
		}
		for _, n := range nodes {
			if n.responded {
				files.add(strings.Join(n.Keys[setting], " "), n.subject())
			}
		}
		for _, x := range edges {
			if setting == "room_keys_file" && x.usesStockd() && len(x.Keys) > 0 {
				files.add(strings.Join(x.Keys, " "), x.subject)
			}
		}
		if !compatible(slices.Collect(maps.Keys(files))) {
			e.add(levelError, "keys", "deployment", "These groups reject each other's signatures, because they differ in "+
				setting+": "+files.String()+".",
				"Copy one file to all of them, then restart the nodes and reload the edges (docs/operate/keys.md).")
		}
	}
}

// compatible reports whether every list of fingerprints contains the first one of every other list.
func compatible(files []string) bool {
	for _, signer := range files {
		current, _, _ := strings.Cut(signer, " ")
		for _, verifier := range files {
			if current != "" && !slices.Contains(strings.Fields(verifier), current) {
				return false
			}
		}
	}
	return true
}

// clockOffset bounds how far a remote clock is ahead of the local one.
type clockOffset struct{ low, high time.Duration }

// measureOffset bounds the offset of a clock that showed remote, truncated to resolution, between sent and received.
func measureOffset(sent, received, remote time.Time, resolution time.Duration) clockOffset {
	return clockOffset{remote.Sub(received), remote.Add(resolution).Sub(sent)}
}

// ahead returns the smallest difference between two clocks that both measurements allow, so that a slow response is
// never taken for a wrong clock.
func (o clockOffset) ahead(of clockOffset) time.Duration {
	return max(o.low-of.high, 0) + min(o.high-of.low, 0)
}

// clockTolerance is the largest accepted difference between two clocks.
const clockTolerance = time.Second

// compareClocks compares the clocks of nodes and edges with the ledger's, or else with this machine's. A node corrects
// for its offset, but an edge writes its own time into places and passes.
func (e *examination) compareClocks(state *ledgerState, nodes []*node, edges []*edge) {
	reference, name := clockOffset{}, "this machine's"
	if state != nil {
		reference, name = state.clock, "the ledger's"
	}
	check := func(level, subject string, clock clockOffset) {
		difference, direction := clock.ahead(reference), "ahead of"
		if difference < 0 {
			direction = "behind"
		}
		if difference.Abs() > clockTolerance {
			e.add(level, "clocks", subject, fmt.Sprintf("The clock is at least %v %s %s.",
				difference.Abs().Truncate(100*time.Millisecond), direction, name),
				"Synchronize both machines with NTP, for example with chrony.")
		}
	}
	for _, n := range nodes {
		if n.responded {
			check(levelWarning, n.subject(), n.clock)
		}
	}
	for _, x := range edges {
		if x.clock != nil {
			check(levelError, x.subject, *x.clock)
		}
	}
}
