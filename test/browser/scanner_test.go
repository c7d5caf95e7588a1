//go:build browser

package browser

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/google/uuid"

	"ticketrush/client/shop"
	"ticketrush/stockd/locale"
	symbols "ticketrush/stockd/ticket/paper"
)

func TestScanner(t *testing.T) {
	demo := startDemo(t, "--nodes", "1")
	// door.test is a loopback address that the browser does not treat as secure.
	chromium := startChromium(t, chromedp.Flag("host-resolver-rules",
		"MAP door.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost"))
	for _, c := range []struct {
		name string
		run  func(*testing.T, demoInfo, context.Context)
	}{
		{"frames", testScanningOnServer}, {"offline", testScanningOffline}, {"rules", testOfflineRules},
		{"names", testOfflineNames}, {"three", testThreeScanners}, {"help", testScannerHelp},
		{"tab", testDoorTab}, {"busy", testScanningOnBusyServer}, {"guests", testGuestListCheckIn},
	} {
		t.Run(c.name, func(t *testing.T) { c.run(t, demo, chromium) })
	}
}

// openOfflineScanner opens a door link in a browser that decodes codes itself, and waits until it can work offline.
func openOfflineScanner(f *fan, link string) doorPhone {
	f.t.Helper()
	p := openScanner(f, link, barcodeDetectorScript)
	p.expectText("#connection", "Also works offline")
	eval[bool](f, `navigator.serviceWorker.ready.then(() => true)`)
	return p
}

func (p doorPhone) search(query, status string) {
	p.t.Helper()
	p.do("search", click("#lookup-open"), typeText("#query", query), click("#lookup-form button"))
	p.expectText("#lookup-status", status)
}

func (p doorPhone) closeDialog() {
	p.t.Helper()
	p.do("close the dialog", click("dialog[open] .close"))
}

// auditVerdict audits the verdict both in full colour and after it has faded.
func (p doorPhone) auditVerdict(what string) {
	p.t.Helper()
	p.until("see the verdict fade", `!document.querySelector('#verdict.fresh')`)
	p.checkWithAxe(what + " faded")
	eval[bool](p.fan, `document.querySelector('#verdict').classList.toggle('fresh')`)
	p.checkWithAxe(what)
	eval[bool](p.fan, `document.querySelector('#verdict').classList.toggle('fresh')`)
}

func testScanningOnServer(t *testing.T, demo demoInfo, chromium context.Context) {
	event, network := newDoorEvent(t, demo, "frames", nil), startVenueNetwork(t, demo)
	order, codes := event.invite("Ada <i>Lovelace</i>", "adult", 3)
	p := openScanner(newPhoneFan(t, chromium, "Scanner"), network.url+event.createLink("North", false).Path)
	p.expectText("#connection", "This browser needs a connection")
	p.expectText("#event", "<b>Open Air</b>")
	p.do("switch the torch on", click("#torch"))
	p.until("have light, the rear camera, a wake lock and no secret on the screen",
		`fakeCamera.torch && fakeCamera.facing === 'environment' && fakeCamera.awake && location.hash === ''`)
	p.checkWithAxe("ready")

	p.scanTicket(codes[0], "Let in")
	p.expectText("#verdict-ticket", "adult")
	event.awaitStatus(1, 0)
	p.expectText("#inside", "1")
	p.auditVerdict("green")
	p.auditScreens("green")
	p.scanTicket(codes[0], "Already inside")
	p.expectText("#verdict-text", "North")
	p.auditVerdict("amber")
	p.setDirection("out")
	p.scanTicket(codes[0], "Checked out")
	p.checkWithAxe("exit")
	p.setDirection("in")
	p.holdUp(symbols.Aztec, codes[0])
	p.expectVerdict("Let in")
	p.expectText("#verdict-text", "Re-entry")
	p.takeAway()
	p.do("undo", click("#undo"))
	p.expectText("#verdict-title", "Undone")
	event.awaitStatus(0, 0)
	p.checkWithAxe("undone")
	p.scanTicket("https://example.org/menu", "Not a ticket")
	p.auditVerdict("red")
	p.until("feel three different vibrations", `new Set(fakeCamera.vibrations).size === 3`)

	p.search("x", "Enter 3 to 100 characters")
	p.closeDialog()
	p.search("Nobody", "No ticket found")
	p.closeDialog()
	p.search("Ada", "Tickets: 3")
	p.expectText("#lookup-results", "<i>Lovelace</i>")
	p.checkWithAxe("search")
	p.clearVerdict()
	p.do("check in", click("#lookup-results li:last-child button"))
	p.expectVerdict("Let in")
	p.do("type the order number", chromedp.KeyEvent(order[len(order)-12:]+"\r"))
	p.expectText("#lookup-results", "Check out")
	p.closeDialog()
	p.do("see recent scans", click("#recent-open"), visible("#recent-scans button"))
	p.checkWithAxe("recent")
	p.closeDialog()

	// A scan whose response was lost does not conflict with its repetition.
	grace, late := event.invite("Grace Hopper", "adult", 1)
	network.stallNextScan.Store(true)
	p.typeCode(late[0], "Not checked")
	p.expectText("#connection", "Scanning needs a connection")
	p.checkWithAxe("no connection")
	network.down.Store(false)
	p.typeCode(late[0], "Let in")
	event.awaitStatus(2, 0)
	p.checkOutVoidTicket(event, grace)
	p.typeAll(codes[0])
	p.checkLanguages(codes[0])
}

// checkOutVoidTicket cancels the order of a guest who is inside, and checks the guest out through the search.
func (p doorPhone) checkOutVoidTicket(event doorEvent, order string) {
	event.call("POST", "/v1/orders/"+order+"/cancel", nil, nil)
	p.search(order[len(order)-12:], "Tickets: 1")
	p.expectText("#lookup-results", "Void")
	p.expectText("#lookup-results", "Check out")
	p.checkWithAxe("void and inside")
	p.clearVerdict()
	p.do("check out", click("#lookup-results button"))
	p.expectVerdict("Checked out")
}

// checkLanguages shows an amber verdict in every language on a small phone, and then signs out.
func (p doorPhone) checkLanguages(usedCode string) {
	p.setScreen(screenProfile{Width: 320, Height: 568, Scale: 1, Scheme: "dark"})
	headlines := map[string]bool{}
	for _, l := range slices.Backward(locale.All) {
		eval[bool](p.fan, fmt.Sprintf(`Object.assign(document.querySelector('#language'), {value: %q})
			.dispatchEvent(new Event('change'))`, l))
		p.typeAll(usedCode)
		p.until("read "+string(l), fmt.Sprintf(`document.documentElement.lang === %q && document.dir === %q`, l, l.Dir()))
		headlines[eval[string](p.fan, `document.querySelector('#verdict-title').textContent`)] = true
		p.checkWithAxe("language " + string(l))
	}
	if len(headlines) != len(locale.All) {
		p.t.Errorf("the headlines are %v", headlines)
	}
	p.do("open the settings", click("#settings-open"))
	p.checkWithAxe("settings")
	p.do("sign out", click("#sign-out"), visible("#notice"), chromedp.Reload())
	p.expectText("#notice-title", "Open your door link")
	p.checkWithAxe("no link")
}

func testScanningOffline(t *testing.T, demo demoInfo, chromium context.Context) {
	event, network := newDoorEvent(t, demo, "offline", nil), startVenueNetwork(t, demo)
	order, codes := event.invite("Ada Lovelace", "adult", 5)
	link := event.createLink("South", false)
	p := openOfflineScanner(newPhoneFan(t, chromium, "Offline scanner"), network.url+link.Path)

	// The server records this scan, but its response never arrives. The code then stays in front of the camera.
	network.stallNextScan.Store(true)
	p.holdUp(symbols.QR, codes[0])
	p.expectVerdict("Let in")
	p.expectText("#connection", "Waiting to sync: 1")
	eval[int](p.fan, `fakeCamera.frames = 0`)
	p.until("keep the verdict", `fakeCamera.frames > 40 && document.querySelector('#verdict').dataset.result === 'ok'`)
	p.takeAway()

	event.call("POST", "door/scans", map[string]any{"id": "0198f7f5-7f3c-4c52-9c1d-1b6d5f0c2a11", "gate": "North",
		"code": codes[1]}, nil)
	p.scanTicket(codes[1], "Let in") // a double entry
	p.scanTicket(codes[2], "Let in")
	p.do("undo", click("#undo"))
	p.expectText("#verdict-title", "Undone")
	p.scanTicket(codes[2], "Let in")
	p.checkWithAxe("waiting scans")

	p.do("reload without a network", chromedp.Reload())
	p.startCamera()
	p.expectText("#connection", "Offline. Keep scanning · Waiting to sync: 5")
	p.scanTicket(codes[0], "Already inside")
	p.search("Ada", "This search needs a connection")
	p.closeDialog()
	p.search(strings.ToUpper(order[len(order)-12:]), "Tickets: 5")
	p.closeDialog()
	p.do("try to sign out", click("#settings-open"), click("#sign-out"))
	p.expectText("#settings-status", "needs a connection")
	p.closeDialog()

	// The scans outlast their link, and a link for another event.
	event.call("DELETE", "door-links/"+link.ID, nil, nil)
	network.down.Store(false)
	p.expectText("#notice-title", "This link was revoked")
	p.expectText("#notice-waiting", "on this phone: 5")
	p.checkWithAxe("revoked")
	other := newDoorEvent(t, demo, "offline-other", nil)
	p.openLink(network.url + other.createLink("South", false).Path)
	p.expectText("#foreign", "another event: 5")
	p.checkWithAxe("scans of another event")
	p.openLink(network.url + event.createLink("South", false).Path)
	p.expectText("#conflicts-open", "Double or invalid entries: 1")
	event.awaitStatus(3, 1)
	p.until("have nothing to sync", `!document.querySelector('#connection').textContent.includes('Waiting')`)
	p.do("see the double entry", click("#conflicts-open"))
	p.expectText("#conflicts-list", "Entered twice")
	p.expectText("#conflicts-list", "North")
	p.checkWithAxe("double entry")
	if p.bytesLoaded("/frames") > 0 {
		t.Error("the page sent frames although it can decode them")
	}
}

// openLink opens a link in the same tab. Only the fragment differs, so the browser does not load the page by itself.
func (p doorPhone) openLink(link string) {
	p.t.Helper()
	eval[string](p.fan, fmt.Sprintf(`location.href = %q`, link))
}

// testOfflineRules gives the same codes to an offline phone and then to the server.
func testOfflineRules(t *testing.T, demo demoInfo, chromium context.Context) {
	event := newDoorEvent(t, demo, "rules", withSunday(time.Now().Add(time.Hour)))
	future := newDoorEvent(t, demo, "future", withSunday(time.Now().AddDate(0, 1, 0)))
	_, valid := event.invite("Ada", "adult", 2)
	_, sunday := event.invite("Ben", "sunday", 1)
	cancelled, void := event.invite("Cleo", "adult", 1)
	_, early := future.invite("Dora", "adult", 1)
	_, earlySunday := future.invite("Dan", "sunday", 1)
	event.call("POST", "/v1/orders/"+cancelled+"/cancel", nil, nil)

	network := startVenueNetwork(t, demo)
	offline := openOfflineScanner(newPhoneFan(t, chromium, "Offline rules"), network.url+event.createLink("A", false).Path)
	online := openScanner(newPhoneFan(t, chromium, "Online rules"), demo.Site+event.createLink("B", false).Path)
	network.down.Store(true)
	_, unsynced := event.invite("Eve", "adult", 1)
	for _, p := range []doorPhone{offline, online} {
		got := p.typeAll(valid[0], valid[0], sunday[0], void[0], early[0], newCode(1), valid[1][:160]+"AAAAAAAA",
			valid[1][:100], strings.Repeat("x", 1500), unsynced[0])
		p.setDirection("out")
		got = append(got, p.typeAll(valid[0], valid[0], void[0], sunday[0])...)
		p.setDirection("in")
		got = append(got, p.typeAll(valid[0], sunday[0])...)
		want := "ok again wrong-day revoked wrong-event forged forged unreadable unreadable ok " +
			"ok not-inside revoked not-inside ok wrong-day"
		if strings.Join(got, " ") != want {
			t.Errorf("%s:\n got %s\nwant %s", p.name, strings.Join(got, " "), want)
		}
		p.expectText("#verdict-text", "Valid from")
		p.checkWithAxe("wrong day")
	}

	for rehearsal, headline := range map[bool]string{false: "Too early", true: "Let in"} {
		network := startVenueNetwork(t, demo)
		p := openOfflineScanner(newPhoneFan(t, chromium, "Early"), network.url+future.createLink("A", rehearsal).Path)
		network.down.Store(true)
		p.typeCode(early[0], headline)
		p.typeCode(earlySunday[0], headline)
		if eval[bool](p.fan, `document.querySelector('#rehearsal').hidden`) == rehearsal {
			t.Errorf("rehearsal is %v, but the banner disagrees", rehearsal)
		}
		p.checkWithAxe(headline)
	}
}

func testOfflineNames(t *testing.T, demo demoInfo, chromium context.Context) {
	event, network := newDoorEvent(t, demo, "names", nil), startVenueNetwork(t, demo)
	order, before := event.invite("Ada", "adult", 2)
	event.call("PUT", "ticket-rules", map[string]any{"names": "required"}, nil)
	var issued struct{ Tickets []shop.Ticket }
	var named shop.Ticket
	event.call("GET", "/v1/orders/"+order+"/tickets", nil, &issued)
	event.call("PUT", "/v1/tickets/"+issued.Tickets[0].ID+"/holder", map[string]any{"name": "Zoë Smith"}, &named)
	p := openOfflineScanner(newPhoneFan(t, chromium, "Names"), network.url+event.createLink("A", false).Path)
	network.down.Store(true)
	p.typeCode(before[0], "Void")
	p.expectText("#verdict-text", "It was replaced")
	p.typeCode(before[1], "Name missing")
	p.checkWithAxe("name missing")
	p.typeCode(named.Code, "Let in")
	p.expectText("#verdict-ticket", "Zoë Smith")
	if eval[bool](p.fan, `JSON.stringify(localStorage).includes('Smith')`) {
		t.Error("the phone stores the holder's name in clear")
	}
}

// testThreeScanners shows all tickets to two online scanners at once, and some of them to an offline one.
func testThreeScanners(t *testing.T, demo demoInfo, chromium context.Context) {
	event, network := newDoorEvent(t, demo, "three", nil), startVenueNetwork(t, demo)
	_, codes := event.invite("Coach party", "adult", 60)
	offline := openOfflineScanner(newPhoneFan(t, chromium, "East"), network.url+event.createLink("East", false).Path)
	network.down.Store(true)
	results := make(chan []string, 2)
	var phones []doorPhone
	for _, gate := range []string{"North", "South"} {
		phones = append(phones, openScanner(newPhoneFan(t, chromium, gate), demo.Site+event.createLink(gate, false).Path))
	}
	for _, p := range phones {
		go func() {
			var got []string
			defer func() { results <- got }()
			got = p.typeAll(codes[:50]...)
		}()
	}
	north, south := <-results, <-results
	if len(north) != 50 || len(south) != 50 {
		t.FailNow()
	}
	for i := range north {
		if pair := north[i] + " " + south[i]; pair != "ok again" && pair != "again ok" {
			t.Errorf("ticket %d: the online verdicts are %s", i, pair)
		}
	}
	if got := offline.typeAll(codes[30:]...); len(slices.Compact(got)) != 1 || got[0] != "ok" {
		t.Errorf("the offline verdicts are %v", got)
	}
	network.down.Store(false)
	offline.expectText("#conflicts-open", "entries: 20")
	event.awaitStatus(60, 20)
	offline.expectText("#inside", "60")
	phones[0].typeCode(codes[59], "Already inside")
	offline.typeCode(codes[0], "Already inside")
}

// testScanningOnBusyServer checks that the server decides scans unless it keeps rejecting them.
func testScanningOnBusyServer(t *testing.T, demo demoInfo, chromium context.Context) {
	event, network := newDoorEvent(t, demo, "busy", nil), startVenueNetwork(t, demo)
	_, codes := event.invite("Ada", "adult", 6)
	enterElsewhere := func(code string) {
		event.call("POST", "door/scans", map[string]any{"id": uuid.New(), "gate": "North", "code": code}, nil)
	}
	network.rejected.Store("/v1/door/status", http.StatusServiceUnavailable)
	phone := newPhoneFan(t, chromium, "Busy")
	phone.do("wait for a slow machine instead of deciding locally", injectScript(`{ const set = setTimeout;
		window.setTimeout = (f, ms) => set(f, ms === 1500 ? 60_000 : ms); }`))
	p := openOfflineScanner(phone, network.url+event.createLink("South", false).Path)
	for i, status := range []int{http.StatusTooManyRequests, http.StatusServiceUnavailable} {
		network.rejected.Store("/v1/door/tickets", status)
		p.until("have two polls rejected", fmt.Sprintf(`dispatchEvent(new Event('online')) &&
			performance.getEntriesByType('resource').filter((r) => r.name.includes('/tickets') && r.responseStatus === %d)
				.length > 1`, status))
		enterElsewhere(codes[i])
		p.typeCode(codes[i], "Already inside")
		enterElsewhere(codes[2+i])
		network.failNextScan.Store(int32(status))
		p.typeCode(codes[2+i], "Already inside")
	}
	// The server records this scan, so a retry with another ID would be amber.
	network.failNextScan.Store(http.StatusBadGateway)
	p.typeCode(codes[4], "Let in")
	if eval[bool](p.fan, `document.querySelector('#verdict').innerText.includes('offline')`) {
		t.Error("the server's verdict is marked as offline")
	}

	enterElsewhere(codes[5])
	network.rejected.Store("/v1/door/scans", http.StatusServiceUnavailable)
	p.typeCode(codes[5], "Let in")
	p.expectText("#verdict-offline", "Checked offline")
	p.expectText("#connection", "Waiting to sync: 1")
	p.auditScreens("offline verdict")
	p.do("see recent scans", click("#recent-open"))
	p.expectText("#recent-scans li", "Checked offline")
	p.closeDialog()
	network.rejected.Clear()
	p.expectText("#conflicts-open", "entries: 1")
	event.awaitStatus(6, 1)

	// The other gate undoes its entry.
	var status struct {
		Conflicts []struct{ Previous struct{ ID string } }
	}
	event.call("GET", "door/status", nil, &status)
	event.call("POST", "door/scans/"+status.Conflicts[0].Previous.ID+"/undo", nil, nil)
	p.until("drop the resolved double entry", `document.querySelector('#conflicts-open').hidden`)
}

func testGuestListCheckIn(t *testing.T, demo demoInfo, chromium context.Context) {
	event := newDoorEvent(t, demo, "guests", withSunday(time.Now().Add(time.Hour)))
	event.invite("Ben", "sunday", 1)
	_, codes := event.invite("Ada", "adult", 1)
	f := newFan(t, chromium, "Guest list", 0)
	f.do("have a clock that is an hour ahead", injectScript(`Date = class extends Date {
		constructor(...at) { super(...at.length ? at : [Date.now() + 3600_000]); } }`))
	s := signIn(f, demo, demo.Admin+"/events?event=guests&tab=guests", demo.APIKey)
	s.press("Check in Ada")
	s.expectText("#guests", "1 arrived")
	var verdict struct{ Previous struct{ At time.Time } }
	event.call("POST", "door/scans", map[string]any{"id": uuid.New(), "gate": "North", "code": codes[0]}, &verdict)
	if at := verdict.Previous.At; at.IsZero() || at.After(time.Now()) {
		t.Errorf("the check-in is dated %v", at)
	}
	s.press("Undo a check-in of Ada")
	s.expectText("#guests", "0 arrived")
	s.press("Check in Ben")
	s.expectText("#note", "Ben is not checked in. Wrong day: the ticket is valid from ")
	event.awaitStatus(0, 0)
	s.checkWithAxe("wrong day")
}

// withSunday returns the fields of a four-day event whose type sunday is valid only on the third day.
func withSunday(start time.Time) map[string]any {
	start = start.UTC()
	return map[string]any{"starts_at": start.Format(time.RFC3339), "ends_at": start.AddDate(0, 0, 4).Format(time.RFC3339),
		"days": map[string]any{"sunday": []string{start.AddDate(0, 0, 2).Format(time.DateOnly)}}}
}

func testScannerHelp(t *testing.T, demo demoInfo, chromium context.Context) {
	event, network := newDoorEvent(t, demo, "help", nil), startVenueNetwork(t, demo)
	_, codes := event.invite("Ada", "adult", 2)
	path := event.createLink("North", false).Path
	p := doorPhone{newPhoneFan(t, chromium, "Help")}
	p.do("open a truncated link", injectScript(fakeCameraScript), injectScript(barcodeDetectorScript),
		chromedp.Navigate(network.url+path[:len(path)-5]))
	p.expectText("#notice-title", "This link is not valid")
	p.checkWithAxe("invalid link")
	p.openLink(network.url + path)
	p.expectText("#connection", "Also works offline")
	p.checkWithAxe("camera off")
	for name, help := range map[string]string{"NotAllowedError": "is blocked", "NotFoundError": "No camera found",
		"NotReadableError": "Close other apps"} {
		eval[string](p.fan, fmt.Sprintf(`fakeCamera.error = %q`, name))
		p.do("start the camera", click("#camera-start"))
		p.expectText("#camera-help", help)
		p.checkWithAxe(name)
	}

	// An offline scan that cannot be stored admits nobody.
	network.down.Store(true)
	eval[bool](p.fan, `!!(IDBObjectStore.prototype.add = () => { throw new DOMException('', 'QuotaExceededError'); })`)
	p.typeCode(codes[0], "Not saved")
	p.checkWithAxe("full storage")
	eval[bool](p.fan, `navigator.serviceWorker.ready.then(() => true)`)
	fresh := p.secondTab("Second tab")
	fresh.do("open another link without a network", chromedp.Navigate(network.url+event.createLink("West", false).Path))
	fresh.expectText("#notice-title", "No connection")
	fresh.checkWithAxe("unreachable")
	network.down.Store(false)
	fresh.do("reload", click("#notice-retry"))
	fresh.expectText("#gate", "West")
	p.do("return to the first tab")
	p.expectText("#notice-title", "Open in another tab")
	p.checkWithAxe("another tab")

	plain := doorPhone{newPhoneFan(t, chromium, "Plain HTTP")}
	plain.do("open the link", chromedp.Navigate(strings.Replace(network.url, "127.0.0.1", "door.test", 1)+path))
	plain.expectText("#camera-help", "starts with https")
	plain.checkWithAxe("plain HTTP")
}

func testDoorTab(t *testing.T, demo demoInfo, chromium context.Context) {
	event := newDoorEvent(t, demo, "tab", nil)
	_, codes := event.invite("Ada", "adult", 2)
	s := signIn(newFan(t, chromium, "Organiser", 0), demo, demo.Admin+"/events?event=tab&tab=door", demo.APIKey)
	s.expectText("#door-links", "No door links yet")
	s.checkWithAxe("no door links")
	s.fill("Gate name", "North <b>1</b>")
	s.press("Create a door link", "Copy link for North <b>1</b>")
	s.expectText("#copy-text", "/v1/door/#")
	link := eval[string](s.fan, `document.querySelector('#copy-text').textContent`)
	s.press("Close", "QR code for North <b>1</b>")
	s.until("see the QR code", `document.querySelector('#door-qr')?.naturalWidth > 0`)
	s.checkWithAxe("QR code")
	s.press("Close")

	p := openScanner(newPhoneFan(t, chromium, "Door staff"), link)
	p.typeCode(codes[0], "Let in")
	var found struct{ Tickets []struct{ Ticket string } }
	event.call("POST", "door/lookups", map[string]any{"query": "Ada"}, &found)
	var scans []any
	for i, match := range found.Tickets {
		scans = append(scans, map[string]any{"id": fmt.Sprintf("0198f7f5-7f3c-4c52-9c1d-1b6d5f0c2b%02d", i),
			"ticket": match.Ticket, "at": time.Now()})
	}
	event.call("POST", "door/scans", map[string]any{"gate": "South", "sent_at": time.Now(), "scans": scans}, nil)
	s.do("return to the tab")
	s.expectRow("Double entries", "Entered twice|South")
	s.expectTexts("#door-counts dd", "2", "2of 2", "1")
	s.auditScreens("door")
	s.press("Revoke North <b>1</b>", "Revoke")
	s.expectText("#door-links", "No door links yet")
	p.expectText("#notice-title", "This link was revoked")
}
