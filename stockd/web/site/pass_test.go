package site

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestShopWarnsBeforeTurnEnds simulates four-minute visits in Node.js. The page renews its pass after 90 s, and the
// visitor clicks the button for more time after 200 s.
func TestShopWarnsBeforeTurnEnds(t *testing.T) {
	t.Parallel()
	node, err := exec.LookPath("node")
	if err != nil {
		t.Log("Node.js is not installed")
		return
	}
	script, err := filepath.Abs("static/pass.js")
	if err != nil {
		t.Fatal(err)
	}
	const others = "Other people are waiting. In two minutes you return to the line"
	for _, c := range []struct {
		name, answers string
		said          []string
		more          int // expected number of requests for more time
	}{
		{"empty queue", `[{"pass":"a","expires_in_s":60}]`, nil, 0},
		{"later", `[{"pass":"a","expires_in_s":600,"turn_s":900}]`, nil, 0},
		{
			"more time", `[{"pass":"a","expires_in_s":600,"turn_s":180},{"pass":"b","expires_in_s":600,"turn_s":980}]`,
			[]string{"150: " + others, "200: You have 15 more minutes."}, 1,
		},
		{
			"warns only once", `[{"pass":"a","expires_in_s":60,"turn_s":110},{"pass":"b","expires_in_s":60,"turn_s":70},` +
				`{"pass":"c","expires_in_s":900}]`,
			[]string{"90: " + others}, 0,
		},
		{
			"no more time", `[{"pass":"a","expires_in_s":600,"turn_s":110},{"status":409}]`,
			[]string{"90: " + others, "200: " + others}, 1,
		},
	} {
		out, err := exec.CommandContext(t.Context(), node, "testdata/turn.mjs", script, c.answers).Output()
		var got struct{ Said, Asked []string }
		if err == nil {
			err = json.Unmarshal(out, &got)
		}
		if err != nil {
			t.Fatalf("%s: %v: %s", c.name, err, out)
		}
		same := func(is, want string) bool { return strings.HasPrefix(is, want) }
		if !slices.EqualFunc(got.Said, c.said, same) {
			t.Errorf("%s: the page shows %q, want %q", c.name, got.Said, c.said)
		}
		more := slices.DeleteFunc(got.Asked, func(body string) bool { return body != `{"more_time":true}` })
		if len(more) != c.more {
			t.Errorf("%s: %d requests for more time", c.name, len(more))
		}
	}
}
