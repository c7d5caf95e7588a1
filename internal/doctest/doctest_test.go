package doctest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// recorder captures failures instead of failing the test.
type recorder struct {
	testing.TB
	failures string
}

func (r *recorder) Errorf(format string, args ...any) { r.failures += fmt.Sprintf(format, args...) }
func (r *recorder) Failed() bool                      { return r.failures != "" }

func TestCheck(t *testing.T) {
	path := filepath.Join(t.TempDir(), "page.md")
	check := func(update, description, wantFailure string) {
		t.Helper()
		t.Setenv("UPDATE", update)
		r := &recorder{TB: t}
		var page Page
		page.Table("name", "description")
		page.Row(Code("x"), Require(r, "x", description))
		page.Check(r, path)
		if !strings.Contains(r.failures, wantFailure) || r.Failed() != (wantFailure != "") {
			t.Errorf("UPDATE=%s, %q: got failure %q, want %q", update, description, r.failures, wantFailure)
		}
	}
	check("", "a|\nb", "UPDATE=1")
	check("1", "a|\nb", "")
	check("", "a|\nb", "")
	check("", "changed", "page.md:5 is out of date")
	check("1", " ", "x has no description")
	if text, err := os.ReadFile(path); err != nil || !strings.HasSuffix(string(text), "| `x` | a\\| b |\n") {
		t.Errorf("the page is %q, %v", text, err)
	}
}
