package caddymodule

import (
	"testing"
	"time"
)

// Tokens are valid by the owner's clock, however far the edge's clock is off.
func TestTokensUseOwnerClock(t *testing.T) {
	t.Parallel()
	for _, ahead := range []time.Duration{-40 * time.Hour, 40 * time.Hour} {
		e := newChildEdge(t)
		e.setClock(testClock{Offset: ahead})
		e.mustLoad("", shop)
		f, plain := e.fan(), e.fan()
		f.join()
		if a := f.get("/.wr/v1/demo/place"); a.StatusCode != 200 {
			t.Errorf("%v ahead: status %d with a place", ahead, a.StatusCode)
		}
		if ahead < 0 { // a claim's deadline uses this process's clock
			f.enter()
			if a := f.get("/buy/"); a.StatusCode != 200 {
				t.Errorf("%v ahead: status %d with a pass", ahead, a.StatusCode)
			}
			e.until("a browser without JavaScript is inside", func() bool { return plain.navigate("/buy/").StatusCode == 200 })
		}
	}
}
