package caddymodule

import (
	"maps"
	"slices"
	"testing"
)

func TestJoinIncludesFrontierOnRequest(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", shop)
	joined := e.fan().do("POST", "/.wr/v1/demo/join", "{}", "Wr-Include", "frontier").json(t)
	summary, _ := joined["frontier"].(map[string]any)
	whole := e.fan().get("/.wr/v1/demo/frontier").json(t)
	var missing []string
	for _, name := range []string{"state", "edition", "frontier", "poll", "now", "stock", "histogram", "signature"} {
		if whole[name] == nil {
			t.Errorf("the frontier document lacks %s", name)
		}
		if summary[name] == nil {
			missing = append(missing, name)
		}
	}
	if !slices.Equal(missing, []string{"histogram", "signature"}) {
		t.Errorf("the summary has the fields %q", slices.Sorted(maps.Keys(summary)))
	}
	if place := e.fan().join().json(t); place["frontier"] != nil {
		t.Errorf("a join without the header got %v", place)
	}
}
