package caddymodule

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"image/png"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/boombuler/barcode/qr"

	"ticketrush/room"
	"ticketrush/room/draw"
)

const form = "application/x-www-form-urlencoded"

// offer requests a handover code as the page does, signing the challenge from the first response.
func (f *fan) offer(b browser) response {
	f.t.Helper()
	a := f.do("POST", "/.wr/v1/demo/offer", `{"return":"/buy/"}`)
	if challenge, ok := a.json(f.t)["challenge"].(string); ok {
		return f.do("POST", "/.wr/v1/demo/offer", body(f.t, "key", b.text, "challenge", challenge, "signature",
			b.sign(offerPrefix+challenge)))
	}
	return a
}

func (f *fan) takeOver(code string, b browser) response {
	f.t.Helper()
	return f.do("POST", "/.wr/v1/demo/handover", body(f.t, "code", code, "key", b.text))
}

// signedClaim claims with a signed challenge.
func (f *fan) signedClaim(b browser) response {
	f.t.Helper()
	challenge, _ := f.claim().json(f.t)["challenge"].(string)
	return f.claimWith(b.text, challenge, b.sign(claimPrefix+challenge))
}

func body(t testing.TB, pairs ...string) string {
	t.Helper()
	members := map[string]string{}
	for i := 0; i+1 < len(pairs); i += 2 {
		members[pairs[i]] = pairs[i+1]
	}
	text, err := json.Marshal(members)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// A bound place moves from a phone to a laptop and back, across a restart of a standalone edge.
func TestHandoverToAnotherDevice(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	closed := strings.Replace(shop, "rate 200",
		"rate 200\n\t\topens "+time.Now().Add(-time.Minute).UTC().Format(time.RFC3339), 1)
	e.mustLoad("", closed)
	phone, laptop, own, other := e.fan(), e.fan(), newBrowser(t), newBrowser(t)
	place := phone.joinWith(own).json(t)
	before := laptop.joinWith(other).json(t)
	offered := phone.offer(own)
	out := offered.json(t)
	code, _ := out["code"].(string)
	if picture, _ := out["qr"].(string); !strings.HasPrefix(picture, "data:image/png;base64,") {
		t.Errorf("the link's QR code: %q", picture)
	}
	if offered.StatusCode != 200 || len(code) != 11 || out["expires_in_s"] != 300.0 ||
		out["link"] != e.http+"/buy/#place="+code {
		t.Fatalf("offer: %d %s", offered.StatusCode, offered.text)
	}
	look := func() response { return phone.do("POST", "/.wr/v1/demo/offer", body(t, "code", code)) }
	if a := look(); a.StatusCode != 200 || a.json(t)["code"] != code {
		t.Errorf("checking the pending offer: %d %s", a.StatusCode, a.text)
	}
	e.stop()
	e.mustLoad("", closed)
	// Codes are accepted in lower case, with spaces and with look-alike letters.
	taken := laptop.takeOver(" "+strings.ToLower(strings.ReplaceAll(strings.ReplaceAll(code, "0", "o"), "1", "l"))+" ",
		other)
	got := taken.json(t)
	if taken.StatusCode != 200 || got["tid"] != place["tid"] || got["rank"] != place["rank"] ||
		got["class"] != place["class"] || got["bound"] != true {
		t.Fatalf("taken over: %d %s, the place was %v", taken.StatusCode, taken.text, place)
	}
	if got["tid"] == before["tid"] || laptop.get("/.wr/v1/demo/place").json(t)["tid"] != place["tid"] ||
		laptop.joinWith(other).json(t)["tid"] != place["tid"] {
		t.Error("the laptop does not have the place that it took over")
	}
	e.stop()
	e.mustLoad("", closed)
	wantProblem(t, "the phone checks its offer", look(), 403, "place-moved")
	wantProblem(t, "the phone claims", phone.signedClaim(own), 403, "place-moved")
	phone.joinWith(own)
	wantProblem(t, "the phone has joined again", phone.signedClaim(own), 403, "place-moved")
	wantProblem(t, "the phone offers", phone.offer(own), 403, "place-moved")
	forgetful := e.fan()
	if p := forgetful.joinWith(own).json(t); p["tid"] != place["tid"] {
		t.Fatalf("the phone's key gives %v", p)
	}
	wantProblem(t, "the phone without its cookie", forgetful.signedClaim(own), 403, "place-moved")
	wantProblem(t, "another visitor with the same code", e.fan().takeOver(code, newBrowser(t)), 403, "handover-code")
	if again := laptop.takeOver(code, other); again.StatusCode != 200 || again.json(t)["place"] == "" ||
		again.json(t)["tid"] != place["tid"] {
		t.Errorf("the laptop retries after a lost response: %d %s", again.StatusCode, again.text)
	}

	// Move the place back to the phone.
	back := laptop.offer(other).json(t)["code"].(string)
	if p := phone.takeOver(back, own).json(t); p["tid"] != place["tid"] || p["rank"] != place["rank"] {
		t.Fatalf("taken back: %v", p)
	}
	wantProblem(t, "the laptop claims", laptop.signedClaim(other), 403, "place-moved")
	e.until("the phone is inside", func() bool { return phone.signedClaim(own).StatusCode == http.StatusCreated })
	wantProblem(t, "an admitted visitor offers", phone.offer(own), 409, "place-inside")
	wantProblem(t, "the laptop claims the phone's pass", laptop.signedClaim(other), 403, "place-moved")
	third := e.fan()
	b := newBrowser(t)
	third.joinWith(b)
	wantProblem(t,
		"an admitted visitor takes over", phone.takeOver(third.offer(b).json(t)["code"].(string), own), 409, "place-inside")
	if text := e.callAdmin("GET", "/metrics", "").text; !strings.Contains(text,
		`ticketrush_room_handovers_total{result="taken",room="demo"}`) {
		t.Error("the metrics do not count the handover")
	}
}

// Each step of a handover is durable when its response arrives: it can be recovered from a copy of the storage.
func TestHandoverSurvivesCrash(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", shop)
	crashed := func(name string) *room.Room {
		t.Helper()
		_, r, _ := e.recoverFromCopy(name)
		return r
	}
	phone, own, laptop, other := e.fan(), newBrowser(t), e.fan(), newBrowser(t)
	place := phone.joinWith(own).json(t)
	code := phone.offer(own).json(t)["code"].(string)
	waits := crashed("one")
	if p := laptop.takeOver(code, other).json(t); p["tid"] != place["tid"] {
		t.Fatalf("taken over: %v", p)
	}
	moved := crashed("two")
	var tid room.Tid
	if err := tid.UnmarshalText([]byte(place["tid"].(string))); err != nil {
		t.Fatal(err)
	}
	for handed, want := range []error{room.ErrHandedOver, nil} {
		c := room.Claim{Tid: tid, Rank: 1, Handed: uint16(handed)}
		if _, _, _, err := moved.Claim(time.Now(), c); !errors.Is(err, want) {
			t.Errorf("bearer %d after the crash: %v, want %v", handed, err, want)
		}
	}
	if state, err := snapshotOf(waits); err != nil || len(state.Offers) != 1 || len(state.Handed) != 0 {
		t.Errorf("before the code was used: %+v, %v", state.Offers, err)
	}
}

// snapshotOf returns the state that the room would store as a snapshot.
func snapshotOf(r *room.Room) (room.State, error) {
	r.Take(time.Now())
	r.Stored()
	return r.Snapshot()
}

// A copy of a bound place's cookie is not enough to offer the place.
func TestOfferRequiresDeviceSignature(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", shop)
	ada, own, thief := e.fan(), newBrowser(t), newBrowser(t)
	place := ada.joinWith(own).json(t)["place"].(string)
	bob := e.fan()
	bob.setCookie("wr_demo_place", place)
	wantProblem(t, "no proof", bob.do("POST", "/.wr/v1/demo/offer", "{}"), 401, "proof-required")
	wantProblem(t, "another key", bob.offer(thief), 403, "place-of-another-browser")
	challenge := bob.claim().json(t)["challenge"].(string)
	for what, signature := range map[string]string{"another's signature": thief.sign(offerPrefix + challenge),
		"that of a claim": own.sign(claimPrefix + challenge)} {
		wantProblem(t, what, bob.do("POST", "/.wr/v1/demo/offer",
			body(t, "key", own.text, "challenge", challenge, "signature",
				signature)), 403, "proof-invalid")
	}
	wantProblem(t, "an offer's signature for a claim",
		bob.claimWith(own.text, challenge, own.sign(offerPrefix+challenge)), 403,
		"proof-invalid")
	code := ada.offer(own).json(t)["code"].(string)
	wantProblem(t, "nobody's", e.fan().do("POST", "/.wr/v1/demo/offer", "{}"), 401, "no-place")
	stranger := e.fan()
	stranger.joinWith(thief)
	wantProblem(t,
		"checking another visitor's code", stranger.do("POST", "/.wr/v1/demo/offer", body(t, "code", code)), 403,
		"handover-code")
}

// All invalid codes get the same problem type, and neither visitor loses a place.
func TestWrongHandoverCodes(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", shop+"\n\twaiting_room other {\n\t\tprotect /other/*\n\t}\n")
	ada, own := e.fan(), newBrowser(t)
	place := ada.joinWith(own).json(t)
	first := ada.offer(own).json(t)["code"].(string)
	second := ada.offer(own).json(t)["code"].(string)
	bob, b := e.fan(), newBrowser(t)
	mine := bob.joinWith(b).json(t)
	foreign := e.fan()
	foreign.do("POST", "/.wr/v1/other/join", "{}")
	elsewhere := foreign.do("POST", "/.wr/v1/other/offer", "{}").json(t)["code"].(string)
	const letters = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"
	swapped := second[:9] + string(letters[(strings.IndexByte(letters, second[9])+1)%32]) + second[10:]
	for what, code := range map[string]string{
		"none": "", "replaced": first, "of another room": elsewhere, "mistyped": swapped, "short": second[:10],
		"long": second + "0", "nonsense": "open sesame",
		"an access code": "0000-0000-0000-0000", "no letters": strings.Repeat("ü", 5),
		"huge": strings.Repeat("0", 3000), "negative": "-----------",
	} {
		wantProblem(t, what, bob.takeOver(code, b), 403, "handover-code")
	}
	wantProblem(t, "a bad key", bob.do("POST", "/.wr/v1/demo/handover", body(t, "code", second, "key", "x")), 400,
		"invalid")
	wantProblem(t, "no JSON", bob.do("POST", "/.wr/v1/demo/handover", "code"), 400, "invalid")
	wantProblem(t, "of another site", bob.do("POST", "/.wr/v1/demo/handover", body(t, "code", second, "key", b.text),
		"Sec-Fetch-Site", "cross-site"), 403, "cross-origin")
	if p := bob.get("/.wr/v1/demo/place").json(t); p["tid"] != mine["tid"] {
		t.Errorf("bob's place is gone: %v", p)
	}
	if p := bob.takeOver(second, b).json(t); p["tid"] != place["tid"] {
		t.Errorf("the correct code: %v", p)
	}
	carl, c := e.fan(), newBrowser(t)
	carl.joinWith(c)
	old := carl.offer(c).json(t)["code"].(string)
	e.callAdmin("POST", "/waiting_room/rooms/demo/edition", `{"reason":"anew"}`)
	e.until("the edition is known", func() bool { return carl.get("/.wr/v1/demo/place").StatusCode == 401 })
	wantProblem(t, "of the edition before", bob.takeOver(old, b), 403, "handover-code")
}

// After too many wrong codes, all codes are rejected for a while, including the correct one.
func TestHandoverCodesAreRateLimited(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", shop)
	ada, own := e.fan(), newBrowser(t)
	ada.joinWith(own)
	code := ada.offer(own).json(t)["code"].(string)
	e.setClock(testClock{Frozen: time.Now().Add(time.Second)}) // the limit does not recover between the guesses
	codes := e.generatedKeys().HandoverCodes("demo", 1)
	bob, b := e.fan(), newBrowser(t)
	busy := false
	for n := 0; n < 200 && !busy; n++ { // the guesses have valid checksums, so each reaches the owner
		a := bob.takeOver(codes.New().String(), b)
		busy = a.json(t)["type"] == "/problems/handover-busy"
		if busy && (a.StatusCode != 503 || a.Header.Get("Retry-After") != "5") || !busy && a.StatusCode != 403 {
			t.Fatalf("guess %d: %d %s", n, a.StatusCode, a.text)
		}
	}
	if !busy {
		t.Fatal("guesses are not rate limited")
	}
	wantProblem(t, "the correct code", bob.takeOver(code, b), 503, "handover-busy")
	e.advance(5 * time.Second)
	wantStatus(t, bob.takeOver(code, b), http.StatusOK)
}

// A handover works with forms alone, and the page reports each outcome.
func TestHandoverWithoutJavaScript(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", strings.Replace(shop, "max_active 3", "max_active 1", 1))
	in := e.fan()
	in.enter()
	phone, laptop := e.fan(), e.fan()
	post := func(f *fan, path, body string) response {
		return f.do("POST", "/.wr/v1/demo/"+path, body, "Content-Type", form, "Accept", "text/html")
	}
	if a := phone.navigate("/buy/"); !strings.Contains(a.text, `action="/.wr/v1/demo/offer"`) ||
		!strings.Contains(a.text, `action="/.wr/v1/demo/handover"`) {
		t.Errorf("the page has no forms: %s", a.text)
	}
	place := phone.get("/.wr/v1/demo/place").json(t)
	page := post(phone, "offer", "return=%2Fbuy%2F")
	code := regexp.MustCompile(`id="ahead">([0-9A-Z]{5}-[0-9A-Z]{5})<`).FindStringSubmatch(page.text)
	if code == nil || strings.Contains(page.text, "http-equiv") ||
		page.Header.Get("Cache-Control") != "no-store, private" {
		t.Fatalf("no code in the page: %d %s", page.StatusCode, page.text)
	}
	laptop.navigate("/buy/")
	if a := post(laptop, "handover", "code=nonsense&return=%2Fbuy%2F"); !strings.Contains(a.text,
		"That code doesn’t work.") || strings.Contains(a.text, "http-equiv") {
		t.Errorf("a wrong code: %d %s", a.StatusCode, a.text)
	}
	if a := post(laptop, "handover", "code="+code[1]+"&return=%2Fbuy%2F"); a.StatusCode != 303 ||
		a.Header.Get("Location") != "/buy/" {
		t.Errorf("the code: %d %s", a.StatusCode, a.text)
	}
	if p := laptop.get("/.wr/v1/demo/place").json(t); p["tid"] != place["tid"] ||
		p["rank"] != place["rank"] || p["bound"] != false {
		t.Errorf("the laptop has %v, the phone had %v", p, place)
	}
	if a := post(phone, "offer", "return=%2Fbuy%2F"); !strings.Contains(a.text, "This place is on another device now") ||
		strings.Contains(a.text, "http-equiv") {
		t.Errorf("the phone offers again: %s", a.text)
	}
	// Neither leaving nor claiming on the phone affects the laptop's pass.
	in.do("POST", "/.wr/v1/demo/leave", "{}")
	e.until("the laptop is inside", func() bool { return laptop.navigate("/buy/").StatusCode == 303 })
	if a := phone.navigate("/buy/"); !strings.Contains(a.text, "This place is on another device now") {
		t.Errorf("the phone at its turn: %s", a.text)
	}
	if a := post(phone, "claim", "return=%2Fbuy%2F"); a.StatusCode != 303 || phone.cookie("wr_demo_pass") != "" {
		t.Errorf("the phone claims: %d", a.StatusCode)
	}
	post(phone, "leave", "")
	if a := laptop.do("POST", "/.wr/v1/demo/renew", "{}"); a.StatusCode != 200 {
		t.Errorf("the phone ended the laptop's session: %d %s", a.StatusCode, a.text)
	}
}

// A place that is offered in the lobby and taken over after the draw keeps its drawn rank.
func TestHandoverOfLobbyPlace(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", withOpening(shop, time.Hour))
	phone, own, laptop, other := e.fan(), newBrowser(t), e.fan(), newBrowser(t)
	place := phone.joinWith(own).json(t)
	code, ok := phone.offer(own).json(t)["code"].(string)
	if !ok || place["in_draw"] != true {
		t.Fatalf("in the lobby: %v %q", place, code)
	}
	e.mustLoad("", withOpening(shop, 0))
	e.until("the draw is done", func() bool { return phone.get("/.wr/v1/demo/place").json(t)["rank"] != "0" })
	rank := phone.get("/.wr/v1/demo/place").json(t)["rank"]
	if p := laptop.takeOver(code, other).json(t); p["tid"] != place["tid"] || p["rank"] != rank || p["class"] != 1.0 {
		t.Fatalf("taken over: %v, want rank %v", p, rank)
	}
	receipt, err := draw.ParseReceipt([]byte(laptop.get("/.wr/v1/demo/receipt").text))
	if err != nil || receipt.Verify(draw.Trusted{}) != nil || fmt.Sprint(receipt.Tid) != place["tid"] ||
		strconv.FormatUint(receipt.Rank, 10) != rank {
		t.Errorf("the laptop's receipt: %+v, %v", receipt, err)
	}
	e.until("the laptop is inside", func() bool { return laptop.signedClaim(other).StatusCode == http.StatusCreated })
	wantProblem(t, "the phone", phone.signedClaim(own), 403, "place-moved")
}

// A code issued at one edge can be redeemed at another, because the room's owner holds the offer.
func TestHandoverAcrossEdges(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	phone, laptop, own, other := p.a.fan(), p.b.fan(), newBrowser(t), newBrowser(t)
	var place map[string]any
	p.a.until("a place", func() bool {
		a := phone.joinWith(own)
		place = a.json(t)
		return a.StatusCode == http.StatusOK
	})
	code := phone.offer(own).json(t)["code"].(string)
	wantProblem(t, "a mistyped code", laptop.takeOver("00000-00000", other), 403, "handover-code")
	if got := laptop.takeOver(code, other).json(t); got["tid"] != place["tid"] || got["rank"] != place["rank"] {
		t.Fatalf("taken over at the other edge: %v, it was %v", got, place)
	}
	wantProblem(t, "used again, here", phone.takeOver(code, newBrowser(t)), 403, "handover-code")
	wantProblem(t, "the phone", phone.signedClaim(own), 403, "place-moved")
	p.b.until("the laptop is inside", func() bool { return laptop.signedClaim(other).StatusCode == http.StatusCreated })
	wantProblem(t, "the phone claims the pass", phone.signedClaim(own), 403, "place-moved")
	wantProblem(t, "the laptop offers", laptop.offer(other), 409, "place-inside")
}

// The PNG matches the QR code module by module. A link that is too long gets no image.
func TestHandoverQRCode(t *testing.T) {
	t.Parallel()
	const link = "https://tickets.example.com/buy/?from=mail#place=ABCDE-FGHJK"
	raw, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(drawQR(link), "data:image/png;base64,"))
	if err != nil {
		t.Fatal(err)
	}
	picture, err := png.Decode(bytes.NewReader(raw))
	if err != nil {
		t.Fatal(err)
	}
	want, err := qr.Encode(link, qr.M, qr.Auto)
	if err != nil {
		t.Fatal(err)
	}
	if picture.Bounds() != want.Bounds() {
		t.Fatalf("an image of %v for %v modules", picture.Bounds(), want.Bounds())
	}
	for y := range want.Bounds().Dy() {
		for x := range want.Bounds().Dx() {
			a, _, _, _ := picture.At(x, y).RGBA()
			if b, _, _, _ := want.At(x, y).RGBA(); a != b {
				t.Fatalf("module %d, %d is %d, want %d", x, y, a, b)
			}
		}
	}
	if got := drawQR(strings.Repeat("x", 5000)); got != "" {
		t.Errorf("a QR code for 5,000 characters: %.50s", got)
	}
}
