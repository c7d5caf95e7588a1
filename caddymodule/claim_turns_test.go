package caddymodule

import (
	"net/http"
	"strings"
	"testing"
	"time"
)

// Once others wait, an admitted visitor is told when the turn ends and can request more time. Afterwards the visitor is
// queued behind the others.
func TestTurnEndsWhileOthersWait(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", "waiting_room demo {\n protect /buy/*\n rate 200\n max_active 1\n"+
		" pass 1m\n stay 2m\n grace 1ms\n}\nrespond ok")
	first, second := e.fan(), e.fan()
	if s := first.enter()["turn_s"]; s != nil {
		t.Errorf("no visitor waits, but the turn ends in %v s", s)
	}
	second.join()
	renew := func(body string) response { return first.do("POST", "/.wr/v1/demo/renew", body) }
	e.until("the turn has an end", func() bool {
		s, _ := renew("{}").json(t)["turn_s"].(float64)
		return s > 0 && s <= 120
	})
	e.until("the second visitor is admitted, and the first is queued", func() bool {
		e.advance(5 * time.Second) // after a larger step the room would forget that a visitor waits
		a := first.claim()
		if a.StatusCode == http.StatusCreated && renew("{}").StatusCode != http.StatusOK {
			return false
		}
		return second.claim().StatusCode == http.StatusCreated
	})
	if a := first.claim(); a.StatusCode != http.StatusAccepted || a.json(t)["turn_over"] != true {
		t.Errorf("the first claims again: %d %s", a.StatusCode, a.text)
	}
	for range 2 { // also in a second tab, and without JavaScript
		if a := first.navigate("/buy/"); !strings.Contains(a.text, "Your time in the shop ran out") {
			t.Errorf("the page does not explain why the first visitor waits: %s", a.text)
		}
	}
	if s, _ := second.do("POST", "/.wr/v1/demo/renew", `{"more_time":true}`).json(t)["turn_s"].(float64); s < 14*60 {
		t.Errorf("more time: the turn ends in %v s", s)
	}
	second.do("POST", "/.wr/v1/demo/leave", "{}")
	e.until("the first is inside again", func() bool { return first.claim().StatusCode == http.StatusCreated })
}
