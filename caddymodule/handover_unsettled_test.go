package caddymodule

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"ticketrush/room"
)

func TestUnsettledPlaceMovesOnlyAfterSettling(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	loadBusyRoom(e, "places 0 {\n private\n work 20\n}")
	phone, own := e.fan(), newBrowser(t)
	place := phone.join().json(t)
	if a := phone.offer(own); a.StatusCode != http.StatusConflict || a.json(t)["type"] != "/problems/place-unsettled" {
		t.Fatalf("offer of an unsettled place: %d %s", a.StatusCode, a.text)
	}
	phone.joinWithWork(solveChallenge(t, place["settle"].(map[string]any)["work"]))
	code, _ := phone.offer(own).json(t)["code"].(string)
	if moved := e.fan().takeOver(code, newBrowser(t)).json(t); moved["rank"] != place["rank"] || moved["settled"] != true {
		t.Errorf("moved %v, was %v", moved, place)
	}
}

// Without JavaScript, the offer can be the first request after the page load that created the place.
func TestOfferSettlesAFreePlace(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	loadBusyRoom(e, "")
	phone := e.fan()
	phone.navigate("/buy/")
	code, _ := phone.offer(newBrowser(t)).json(t)["code"].(string)
	if a := e.fan().takeOver(code, newBrowser(t)); a.json(t)["settled"] != true {
		t.Errorf("handover: %d %s", a.StatusCode, a.text)
	}
}

// The room's journal may have an offer of an unsettled place, which an older edge stored.
func TestUnsettledOfferOfAnOlderEdgeKeepsItsRank(t *testing.T) {
	e := newEdge(t)
	loadBusyRoom(e, "places 0 {\n private\n}")
	place := e.fan().join().json(t)
	h, r := activeApp.Load().rooms["demo"].site, httptest.NewRequest("POST", "/", nil)
	r.Header.Set("Authorization", "WaitingRoom "+place["place"].(string))
	v := h.readVisit(r)
	code := h.keeper.Keys().HandoverCodes(h.Room, v.edition).New()
	offered := room.Place{Tid: v.tid, Rank: v.rank, Flags: byte(v.flags)}
	if _, err := h.keeper.Owner().Offer(t.Context(), offered, h.codeDigest(v.edition, code), false); err != nil {
		t.Fatal(err)
	}
	moved := e.fan().takeOver(code.String(), newBrowser(t)).json(t)
	if moved["rank"] != place["rank"] || moved["settled"] != false {
		t.Errorf("moved %v, was %v", moved, place)
	}
}
