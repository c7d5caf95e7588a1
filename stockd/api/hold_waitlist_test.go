package api

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/returns"
)

const pair = `{"best_available":{"quantity":2,"categories":["A"]}}`

// allPairsHeld returns a world in which all of category A is held, and its ten holds of two seats.
func allPairsHeld(t *testing.T) (w *world, holds []result) {
	t.Helper()
	w = newWorld(t)
	for i := range 10 {
		holds = append(holds, w.do("POST", holdsOfDemo, pair, w.admitted(byte(100+i))).want(t, 201, ""))
	}
	return w, holds
}

func (w *world) release(h result) {
	w.t.Helper()
	w.do("DELETE", "/v1/holds/"+h.string("id"), "", holdToken(h)).want(w.t, 204, "")
}

func (r result) wantPosition(t *testing.T, position, next float64) {
	t.Helper()
	r.want(t, 409, "all-held")
	if r.body["position"] != position || r.body["next_ask_s"] != next {
		t.Fatalf("%s, want position %v and next_ask_s %v", r.text, position, next)
	}
}

// Returned seats go to waitlisted visitors in the order of their waiting room rank.
func TestReturnedSeatsGoByRank(t *testing.T) {
	t.Parallel()
	w, holds := allPairsHeld(t)
	w.do("POST", holdsOfDemo, pair, w.admitted(5)).wantPosition(t, 1, 5)
	w.do("POST", holdsOfDemo, pair, w.admitted(9)).wantPosition(t, 2, 5)
	w.do("POST", holdsOfDemo, pair, w.admitted(3)).wantPosition(t, 1, 5)
	w.release(holds[0])
	w.do("POST", holdsOfDemo, pair, w.admitted(9)).wantPosition(t, 3, 5)
	w.do("POST", holdsOfDemo, pair, w.admitted(7)).wantPosition(t, 3, 5) // a new visitor cannot overtake
	taken := holds[0].seats()[0]
	w.do("POST", holdsOfDemo, fmt.Sprintf(`{"items":[{"seat":%q}]}`, taken), w.admitted(8)).wantPosition(t, 4, 5)
	taken = holds[3].seats()[0]
	w.do("POST", holdsOfDemo, fmt.Sprintf(`{"items":[{"seat":%q}]}`, taken), w.admitted(8)).want(t, 409, "seat-taken")
	first := w.do("POST", holdsOfDemo, pair, w.admitted(3)).want(t, 201, "")
	w.do("POST", holdsOfDemo, `{"best_available":{"quantity":2,"categories":["B"]}}`, w.admitted(9)).want(t, 201, "")
	w.release(holds[1])
	w.release(holds[2])
	w.now = w.now.Add(time.Second)
	w.do("POST", holdsOfDemo, pair, w.admitted(7)).wantPosition(t, 2, 5) // could split the pair for visitor 5
	w.do("POST", holdsOfDemo, pair, w.admitted(5)).want(t, 201, "")
	w.now = w.now.Add(time.Second)
	w.do("POST", holdsOfDemo, pair, w.admitted(7)).want(t, 201, "")

	w.release(first) // unpaid, so its visitor moves to the end
	w.now = w.now.Add(time.Second)
	w.do("POST", holdsOfDemo, pair, w.admitted(3)).wantPosition(t, 3, 5) // after 8 and 9
	w.now = w.now.Add(returns.Present + time.Second)                     // their entries expire
	w.do("POST", holdsOfDemo, pair, w.admitted(3)).want(t, 201, "")
}

func TestReplaysAndAPIKeysBypassWaitlist(t *testing.T) {
	t.Parallel()
	w, holds := allPairsHeld(t)
	w.do("POST", holdsOfDemo, pair, w.admitted(1)).wantPosition(t, 1, 5)
	w.release(holds[0])
	k := key(uuid.NewString())
	w.do("POST", holdsOfDemo, pair, w.admitted(2), k).wantPosition(t, 2, 5)
	made := w.do("POST", holdsOfDemo, pair, bearerKey(sellKey)).want(t, 201, "")
	w.release(made)
	w.node.unavailable = true // the node that owns the waitlist
	mine := w.do("POST", holdsOfDemo, pair, w.admitted(2), k).want(t, 201, "")
	w.node.unavailable = false
	w.release(holds[1])
	again := w.do("POST", holdsOfDemo, pair, w.admitted(2), k).want(t, 200, "")
	if !slices.Equal(again.seats(), mine.seats()) {
		t.Errorf("the replay is %s, want %s", again.text, mine.text)
	}
	w.do("POST", holdsOfDemo, pair, w.admitted(4)).wantPosition(t, 2, 5) // the replay did not join the waitlist
}

// twoSinglesLeft returns a world in which nine pairs of category A are held, and its first and last seat are free.
func twoSinglesLeft(t *testing.T) (w *world, holds []result) {
	t.Helper()
	w = newWorld(t)
	for n := 2; n < 20; n += 2 {
		body := fmt.Sprintf(`{"items":[{"seat":"N-1-%d"},{"seat":"N-1-%d"}]}`, n, n+1)
		holds = append(holds, w.do("POST", holdsOfDemo, body, bearerKey(opsKey)).want(t, 201, ""))
	}
	return w, holds
}

func (r result) wantWaitlisted(t *testing.T, kind string, position int) {
	t.Helper()
	if r.want(t, 409, kind); r.body["position"] != float64(position) || r.body["next_ask_s"] != 5.0 {
		t.Fatalf("%s, want position %d and next_ask_s 5", r.text, position)
	}
}

// A script with a late rank polls for a pair, before and after each return is reported to the waitlist.
func TestReturnedPairsGoByRankWhileSinglesAreFree(t *testing.T) {
	t.Parallel()
	const fans, script = 12, 50
	w, holds := twoSinglesLeft(t)
	for first, returned := range holds[1:8] {
		for fan := first; fan < fans; fan++ {
			w.do("POST", holdsOfDemo, pair, w.admitted(byte(1+fan))).wantWaitlisted(t, "not-together", 1+fan-first)
		}
		w.node.lagging = true
		w.release(returned)
		w.do("POST", holdsOfDemo, pair, w.admitted(script)).wantWaitlisted(t, "not-together", 1+fans-first)
		w.node.lagging = false
		w.do("POST", holdsOfDemo, pair, w.admitted(script)).wantWaitlisted(t, "all-held", 1+fans-first)
		w.do("POST", holdsOfDemo, pair, w.admitted(byte(1+first))).want(t, 201, "")
		w.now = w.now.Add(3 * time.Second)
	}
}

func TestWaitingPartiesDoNotBlockSingleSeats(t *testing.T) {
	t.Parallel()
	w, _ := twoSinglesLeft(t)
	w.do("POST", holdsOfDemo, pair, w.admitted(1)).wantWaitlisted(t, "not-together", 1)
	w.do("POST", holdsOfDemo, `{"items":[{"seat":"N-1-2"}]}`, w.admitted(2)).wantWaitlisted(t, "seat-taken", 2)
	w.do("POST", holdsOfDemo, `{"items":[{"seat":"N-1-1"}]}`, w.admitted(2)).want(t, 201, "")
	w.now = w.now.Add(time.Second)
	w.do("POST", holdsOfDemo, `{"best_available":{"quantity":1,"categories":["A"]}}`, w.admitted(3)).want(t, 201, "")
}

func TestPartyJoinsWaitlistOnlyIfMatchingSeatsAreHeld(t *testing.T) {
	t.Parallel()
	w, holds := twoSinglesLeft(t)
	w.release(holds[0]) // three adjacent seats
	const noOrphan = `{"best_available":{"quantity":2,"categories":["A"],"orphans":"never"}}`
	w.do("POST", holdsOfDemo, noOrphan, w.admitted(1)).wantWaitlisted(t, "would-orphan", 1)

	w = newLimitedWorld(t, 0, 0, 0)
	w.do("POST", holdsOfDemo, `{"items":[{"area":"floor"},{"seat":"N-1-1"}]}`, w.admitted(1)).want(t, 201, "")
	for _, seat := range []string{"S-1-4", "S-1-8"} {
		h := w.do("POST", holdsOfDemo, fmt.Sprintf(`{"items":[{"seat":%q}]}`, seat), w.admitted(1)).want(t, 201, "")
		w.sell([]result{h})
	}
	const four = `{"best_available":{"quantity":4,"categories":["B"],"together":"required"}}`
	if r := w.do("POST", holdsOfDemo, four, w.admitted(2)).want(t, 409, "not-together"); r.body["position"] != nil {
		t.Errorf("no matching seat is held: %s", r.text)
	}
}
