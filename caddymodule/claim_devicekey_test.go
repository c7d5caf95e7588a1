package caddymodule

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/caddyserver/certmagic"
	"go.uber.org/zap"

	"ticketrush/caddymodule/line"
	"ticketrush/pass"
	"ticketrush/room"
)

// browser emulates the page's WebCrypto key, which makes 64-byte signatures.
type browser struct {
	t    *testing.T
	key  *ecdsa.PrivateKey
	text string // the encoded public key
}

func newBrowser(t *testing.T) browser {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	raw, err := key.PublicKey.Bytes()
	if err != nil {
		t.Fatal(err)
	}
	return browser{t, key, base64.RawURLEncoding.EncodeToString(raw)}
}

func (b browser) sign(text string) string {
	b.t.Helper()
	sum := sha256.Sum256([]byte(text))
	r, s, err := ecdsa.Sign(rand.Reader, b.key, sum[:])
	if err != nil {
		b.t.Fatal(err)
	}
	raw := make([]byte, 64)
	r.FillBytes(raw[:32])
	s.FillBytes(raw[32:])
	return base64.RawURLEncoding.EncodeToString(raw)
}

func (f *fan) joinWith(b browser, more ...string) response {
	f.t.Helper()
	return f.do("POST", "/.wr/v1/demo/join", `{"key":"`+b.text+`"`+strings.Join(more, "")+`}`)
}

func (f *fan) claimWith(key, challenge, signature string) response {
	f.t.Helper()
	body, err := json.Marshal(map[string]string{"key": key, "challenge": challenge, "signature": signature})
	if err != nil {
		f.t.Fatal(err)
	}
	return f.do("POST", "/.wr/v1/demo/claim", string(body))
}

func wantProblem(t *testing.T, what string, a response, status int, kind string) {
	t.Helper()
	if a.StatusCode != status || a.json(t)["type"] != "/problems/"+kind {
		t.Errorf("%s: %d %s, want %d %s", what, a.StatusCode, a.text, status, kind)
	}
}

// A copy of a bound place's cookie cannot claim a pass, rebind the place, or end the owner's session.
func TestBoundPlaceRequiresDeviceSignature(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", shop)
	ada, own, thief := e.fan(), newBrowser(t), newBrowser(t)
	ada.navigate("/buy/") // issues an unbound place
	unbound := ada.get("/.wr/v1/demo/place").json(t)
	place := ada.joinWith(own).json(t)
	if unbound["bound"] != false || place["bound"] != true || place["tid"] != unbound["tid"] ||
		place["rank"] != unbound["rank"] || place["place"] == unbound["place"] {
		t.Fatalf("bound: %v, before: %v", place, unbound)
	}
	if again := ada.joinWith(own).json(t); again["tid"] != place["tid"] || again["rank"] != place["rank"] {
		t.Errorf("joined again: %v", again)
	}

	bob := e.fan()
	bob.setCookie("wr_demo_place", place["place"].(string))
	e.until("it is the place's turn", func() bool { return bob.get("/.wr/v1/demo/place").json(t)["state"] == "eligible" })
	if a := bob.navigate("/buy/"); a.StatusCode != 202 {
		t.Errorf("a navigation with a copied cookie: %d", a.StatusCode)
	}
	wantProblem(t, "joining with another key", bob.joinWith(thief), 403, "place-of-another-browser")
	a := bob.claim()
	wantProblem(t, "a claim without proof", a, 401, "proof-required")
	challenge := a.json(t)["challenge"].(string)
	wantProblem(t, "another key", bob.claimWith(thief.text, challenge, thief.sign(claimPrefix+challenge)), 403,
		"place-of-another-browser")
	wantProblem(t, "another's signature", bob.claimWith(own.text, challenge, thief.sign(claimPrefix+challenge)), 403,
		"proof-invalid")
	wantProblem(t, "a signature of something else", bob.claimWith(own.text, challenge, own.sign(challenge)), 403,
		"proof-invalid")
	wantProblem(t, "a challenge of one's own", bob.claimWith(own.text, "x", own.sign(claimPrefix+"x")), 401,
		"proof-required")
	token := place["place"].(string)
	wantProblem(t, "a place for a challenge", bob.claimWith(own.text, token, own.sign(claimPrefix+token)), 401,
		"proof-required")
	carl, other := e.fan(), newBrowser(t)
	carl.joinWith(other)
	foreign := carl.claim().json(t)["challenge"].(string)
	wantProblem(t, "the challenge of another place", bob.claimWith(own.text, foreign, own.sign(claimPrefix+foreign)), 401,
		"proof-required")
	form := bob.do("POST", "/.wr/v1/demo/claim", "return=%2Fbuy%2F", "Content-Type",
		"application/x-www-form-urlencoded", "Accept", "text/html")
	if form.StatusCode != http.StatusSeeOther || bob.cookie("wr_demo_pass") != "" {
		t.Errorf("a form: %d", form.StatusCode)
	}

	var passed response
	e.until("the browser itself is let in", func() bool {
		passed = ada.claimWith(own.text, challenge, own.sign(claimPrefix+challenge))
		if next, ok := passed.json(t)["challenge"].(string); ok {
			challenge = next
		}
		return passed.StatusCode == http.StatusCreated
	})
	if a := ada.navigate("/buy/"); a.StatusCode != 200 {
		t.Errorf("inside: %d", a.StatusCode)
	}
	if a := bob.do("POST", "/.wr/v1/demo/leave", "{}"); a.StatusCode != 204 {
		t.Errorf("leave: %d %s", a.StatusCode, a.text)
	}
	if a := ada.do("POST", "/.wr/v1/demo/renew", "{}"); a.StatusCode != 200 {
		t.Errorf("the copied place ended the owner's session: %d %s", a.StatusCode, a.text)
	}
	bob.setCookie("wr_demo_place", place["place"].(string))
	if p := bob.joinWith(thief, `,"anew":true`).json(t); p["bound"] != true || p["tid"] == place["tid"] {
		t.Errorf("join with anew: %v", p)
	}
}

// A browser that lost its cookie, or joins twice concurrently, gets the same place.
func TestSameKeyGetsSamePlace(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", shop)
	b := newBrowser(t)
	one, two := e.fan().joinWith(b).json(t), e.fan().joinWith(b).json(t)
	if one["tid"] != two["tid"] || one["rank"] != two["rank"] || one["bound"] != true {
		t.Errorf("one key gave %v and %v", one, two)
	}
	if other := e.fan().joinWith(newBrowser(t)).json(t); other["tid"] == one["tid"] {
		t.Error("two keys gave one place")
	}
}

// A navigation in the lobby issues no place, so opening the page twice does not enter the draw twice.
func TestLobbyNavigationIssuesNoPlace(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", strings.Replace(shop, "rate 200",
		"rate 200\n\t\topens "+time.Now().Add(time.Hour).UTC().Format(time.RFC3339), 1))
	f, b := e.fan(), newBrowser(t)
	if a := f.navigate("/buy/"); a.StatusCode != 202 || f.cookie("wr_demo_place") != "" ||
		!strings.Contains(a.text, "/.wr/v1/demo/join") {
		t.Errorf("a navigation: %d, place %q", a.StatusCode, f.cookie("wr_demo_place"))
	}
	if p := f.joinWith(b).json(t); p["in_draw"] != true || p["bound"] != true || p["state"] != "lobby" {
		t.Errorf("joined: %v", p)
	}
	g := e.fan()
	if a := g.do("POST", "/.wr/v1/demo/join", "return=%2Fbuy%2F", "Content-Type", "application/x-www-form-urlencoded",
		"Accept", "text/html"); a.StatusCode != 303 {
		t.Errorf("the form: %d", a.StatusCode)
	}
	if p := g.get("/.wr/v1/demo/place").json(t); p["in_draw"] != true || p["bound"] != false {
		t.Errorf("by the form: %v", p)
	}
}

func TestBadDeviceKeys(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", shop)
	good := newBrowser(t)
	raw, err := base64.RawURLEncoding.DecodeString(good.text)
	if err != nil {
		t.Fatal(err)
	}
	changed := func(change func([]byte) []byte) string {
		return base64.RawURLEncoding.EncodeToString(change(append([]byte(nil), raw...)))
	}
	for name, text := range map[string]string{
		"no base64":        "%%%",
		"padded":           good.text + "=",
		"empty point":      changed(func(b []byte) []byte { return b[:1] }),
		"compressed":       changed(func(b []byte) []byte { return append([]byte{2}, b[1:33]...) }),
		"too long":         changed(func(b []byte) []byte { return append(b, 0) }),
		"not on the curve": changed(func(b []byte) []byte { b[64] ^= 1; return b }),
		"zero":             changed(func(b []byte) []byte { return append([]byte{4}, make([]byte, 64)...) }),
	} {
		f := e.fan()
		wantProblem(t, name, f.do("POST", "/.wr/v1/demo/join", `{"key":"`+text+`"}`), 400, "invalid")
		if f.cookie("wr_demo_place") != "" {
			t.Errorf("%s: a place was given", name)
		}
	}
	f := e.fan()
	f.joinWith(good)
	challenge := f.claim().json(t)["challenge"].(string)
	signature := good.sign(claimPrefix + challenge)
	for name, text := range map[string]string{
		"short": signature[:80], "long": signature + "AA", "zeros": strings.Repeat("A", 86),
		"no base64": strings.Repeat("%", 86), "ones": strings.Repeat("_", 86),
	} {
		wantProblem(t, name, f.claimWith(good.text, challenge, text), 403, "proof-invalid")
	}
	if a := f.claimWith(good.text, challenge, signature); a.StatusCode != 201 && a.StatusCode != 202 {
		t.Errorf("a good signature: %d %s", a.StatusCode, a.text)
	}
}

// A challenge is rejected after its TTL, and in another edition.
func TestChallengesExpire(t *testing.T) {
	t.Parallel()
	h := &Handler{Room: "demo", keeper: line.New("demo", "edge")}
	text, err := pass.NewKeysFile()
	if err != nil {
		t.Fatal(err)
	}
	keys, err := pass.ParseKeyring(text)
	if err != nil {
		t.Fatal(err)
	}
	h.keeper.Start(line.RoomConfig{Settings: room.Settings{}.WithDefaults(),
		Storage: &certmagic.FileStorage{Path: t.TempDir()}}, keys, zap.NewNop())
	defer func() { _ = h.keeper.Destruct() }()
	b := newBrowser(t)
	device, err := pass.ReadDeviceKey(b.text)
	if err != nil {
		t.Fatal(err)
	}
	v := visit{place: "x", key: device.Short(), edition: 3, tid: randomTid()}
	ask := func(edition uint16, ttl time.Duration) error {
		challenge, err := keys.Sign(&pass.Token{
			Type: pass.Challenge, Room: h.keeper.Number, Edition: edition, Tid: v.tid, BrowserKey: v.key, Issued: time.Now(),
			Expires: time.Now().Add(ttl),
		})
		if err != nil {
			t.Fatal(err)
		}
		return h.verifyDeviceSignature(&v,
			&input{device: device, Challenge: challenge, Signature: b.sign(claimPrefix + challenge)},
			claimPrefix)
	}
	if err := ask(3, challengeTTL); err != nil {
		t.Errorf("a valid challenge: %v", err)
	}
	if err := ask(3, -time.Second); !errors.Is(err, errChallengeInvalid) {
		t.Errorf("an expired challenge: %v", err)
	}
	if err := ask(2, challengeTTL); !errors.Is(err, errChallengeInvalid) {
		t.Errorf("a challenge from another edition: %v", err)
	}
}
