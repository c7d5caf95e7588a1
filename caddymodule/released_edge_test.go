//go:build compat

package caddymodule

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os/exec"
	"path"
	"regexp"
	"strings"
	"testing"

	"ticketrush/internal/testkit"
)

// startReleased runs the Caddy of a release on this edge's address, storage and admin socket, and waits for the room
// demo. The returned function kills it.
func (e *edge) startReleased(release, global, site string) (kill func()) {
	e.t.Helper()
	marks := strings.NewReplacer("HTTP", e.http, "DIR", e.dir, "ADMIN", "unix/"+e.admin)
	file := e.write("Caddyfile", marks.Replace(fmt.Sprintf(globals, global)+"HTTP {\nbind 127.0.0.1\n"+site+"\n}\n"))
	cmd := exec.Command(testkit.Released(e.t, release, "caddy"), "run", "--config", file)
	cmd.Env = []string{"HOME=" + e.dir}
	p := startServerProcess(e.t, cmd)
	e.waitForRoom()
	return p.kill
}

// brandedShop configures a standalone edge whose page directory is a full copy of the released page.
const brandedShop = `
	root DIR/site
	waiting_room demo {
		protect /buy/*
		page DIR/brand
		rate 200
		max_active 2
		pass 1h
	}
	file_server
`

// TestLoneEdgeUpgradesAndRollsBack passes the storage of a standalone edge, with its generated keys and room journal,
// from the released Caddy to the current one and back. Visitors keep their cookies throughout.
func TestLoneEdgeUpgradesAndRollsBack(t *testing.T) {
	t.Parallel()
	e, check := upgradeLoneEdge(t, testkit.LastRelease)
	e.stop()
	e.startReleased(testkit.LastRelease, "", brandedShop)
	check("released, after the rollback")
}

// Places and passes expire, so this test cannot use stored files in place of the release's Caddy.
func TestLoneEdgeUpgradesFromSchema31(t *testing.T) {
	t.Parallel()
	upgradeLoneEdge(t, testkit.ReleaseOfSchema31)
}

// upgradeLoneEdge fills a room with a release's Caddy, replaces that with the current one, and checks the room. The
// returned function repeats the check once.
func upgradeLoneEdge(t *testing.T, release string) (e *edge, check func(version string)) {
	e, source := newChildEdge(t), releasedSource(t, release)
	for name, text := range readMatching(t, source, "caddymodule/page/static/*") {
		e.write("brand/"+path.Base(name), text)
	}
	for name, text := range readMatching(t, source, "caddymodule/page/locales/*") {
		e.write("brand/locales/"+path.Base(name), strings.ReplaceAll(text, "Leave the line", "Our own text"))
	}

	kill := e.startReleased(release, "", brandedShop)
	inside, waiting := []*fan{e.fan(), e.fan()}, e.fan()
	for _, f := range inside {
		f.enter()
	}
	place := waiting.want(http.StatusOK, "POST", "/.wr/v1/demo/join", "{}").json(t)
	e.callAdmin("POST", "/waiting_room/rooms/demo/rate", `{"rate":77}`)
	codes := e.callAdmin("POST", "/waiting_room/rooms/demo/codes", `{"count":2,"uses":1}`).json(t)["codes"].([]any)

	check = func(version string) {
		t.Helper()
		if room := e.demoRoom(); room["inside"] != 2.0 || room["rate"] != 77.0 {
			t.Errorf("%s: the room is %v, want 2 inside and rate 77", version, room)
		}
		for _, f := range inside {
			f.want(http.StatusOK, "GET", "/buy/", "")
			f.want(http.StatusOK, "POST", "/.wr/v1/demo/renew", "{}")
		}
		if again := waiting.join().json(t); again["tid"] != place["tid"] || again["rank"] != place["rank"] {
			t.Errorf("%s: the place is %v, want %v", version, again, place)
		}
		waiting.want(http.StatusAccepted, "POST", "/.wr/v1/demo/claim", "{}")
		e.fan().want(http.StatusOK, "POST", "/.wr/v1/demo/join", fmt.Sprintf(`{"code":%q}`, codes[0]))
		codes = codes[1:]

		page := waiting.navigate("/buy/")
		assets := regexp.MustCompile(`/\.wr/v1/demo/assets/[^"]+`).FindAllString(page.text, -1)
		if page.StatusCode != http.StatusAccepted || !strings.Contains(page.text, "Our own text") || assets == nil {
			t.Errorf("%s: the branded page: %d %s", version, page.StatusCode, page.text)
		}
		for _, asset := range assets {
			waiting.want(http.StatusOK, "GET", asset, "")
		}
	}

	kill()
	e.mustLoad("", brandedShop)
	check("current")
	return e, check
}

// addResponse adds the status, the protocol headers, the cookies and the JSON fields of a response.
func (s surface) addResponse(call string, a response) {
	mediaType, _, _ := strings.Cut(a.Header.Get("Content-Type"), ";")
	s.add("%s: %d %s", call, a.StatusCode, mediaType)
	for name := range a.Header {
		if strings.HasPrefix(name, "Wr-") || name == "Retry-After" || name == "Etag" {
			s.add("%s: header %s", call, name)
		}
	}
	for _, cookie := range a.Cookies() {
		s.add("%s: cookie %s", call, cookie.Name)
	}
	var body map[string]any
	if json.Unmarshal([]byte(a.text), &body) == nil {
		s.addFields(call+": body", body)
		if problem, ok := body["type"]; ok {
			s.add("%s: problem %s", call, problem)
		}
	}
}

// echoingRoom responds to admitted requests with the request headers and placeholders that are not empty.
const echoingRoom = `
	waiting_room demo {
		protect /buy/*
		rate 200
		max_active 1
	}
	respond "X-Wr-Room={header.X-Wr-Room} X-Wr-Tid={header.X-Wr-Tid} X-Wr-Class={header.X-Wr-Class}
		X-Wr-Pass={header.X-Wr-Pass} room={http.waiting_room.room} state={http.waiting_room.state}
		tid={http.waiting_room.tid} class={http.waiting_room.class}"
`

// roomSurface calls the endpoints and the admin API of echoingRoom.
func roomSurface(e *edge) surface {
	s := surface{}
	visit := func(visitorKind string, f *fan, calls ...string) {
		for _, call := range calls {
			method, target, _ := strings.Cut(call, " ")
			if !strings.HasPrefix(target, "/") {
				target = "/.wr/v1/demo/" + target
			}
			s.addResponse(visitorKind+" "+call, f.do(method, target, map[string]string{"POST": "{}"}[method]))
		}
	}
	visit("new", e.fan(), "GET /buy/", "POST /buy/", "GET place", "POST claim", "POST renew", "POST handover",
		"GET join", "GET frontier", "GET page", "GET stock", "GET log/key", "GET log/draw", "GET assets/page.js")

	inside, waiting := e.fan(), e.fan()
	s.addFields("pass", inside.enter())
	for _, match := range regexp.MustCompile(`(\S+)=[^\s{]`).FindAllStringSubmatch(inside.get("/buy/").text, -1) {
		s.add("the site receives %s", match[1])
	}
	visit("waiting", waiting, "POST join", "GET receipt", "POST offer", "GET log/checkpoint")
	s.addResponse("waiting handover", e.fan().do("POST", "/.wr/v1/demo/handover",
		fmt.Sprintf(`{"code":%q}`, waiting.do("POST", "/.wr/v1/demo/offer", "{}").json(e.t)["code"])))
	s.addResponse("browser", e.fan().navigate("/buy/"))
	e.until("the owner knows that visitors wait", func() bool { return inside.claim().json(e.t)["turn_s"] != nil })
	visit("inside", inside, "GET place", "POST claim", "POST renew", "POST leave")

	s.addResponse("admin list", e.callAdmin("GET", "/waiting_room/rooms", ""))
	s.addResponse("admin GET filter", e.callAdmin("GET", "/waiting_room/rooms/demo/filter", ""))
	for _, call := range []string{
		"pause", "resume", "passthrough", "enforce", `rate ,"rate":80,"max_active":5`, `frontier ,"open":1`,
		`codes ,"count":1,"uses":1`, `revoke_code ,"code":"unknown"`, `filter ,"mode":"shadow"`, `beacon ,"beacon":"7"`,
		"edition", "end",
	} {
		action, fields, _ := strings.Cut(call, " ")
		s.addResponse("admin "+action, e.callAdmin("POST", "/waiting_room/rooms/demo/"+action, `{"reason":"test"`+fields+"}"))
	}
	metrics := regexp.MustCompile(`(?m)^# TYPE (ticketrush_.*)`)
	for _, match := range metrics.FindAllStringSubmatch(e.callAdmin("GET", "/metrics", "").text, -1) {
		s.add("metric %s", match[1])
	}
	return s
}

// TestReleasedRoomEndpointsRemain sends the same requests to the released Caddy and to the current one.
func TestReleasedRoomEndpointsRemain(t *testing.T) {
	t.Parallel()
	old, current := newChildEdge(t), newChildEdge(t)
	old.startReleased(testkit.LastRelease, "", echoingRoom)
	current.mustLoad("", echoingRoom)
	checkSuperset(t, roomSurface(old), roomSurface(current), "waiting POST join: cookie wr_demo_place",
		"new GET /buy/: problem /problems/queued", "waiting handover: 200 application/json", "the site receives X-Wr-Tid",
		"admin rate: body.max_active (float64)", "metric ticketrush_room_requests_total counter")
}
