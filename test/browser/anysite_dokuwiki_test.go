//go:build browser

package browser

import (
	"crypto/md5"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"ticketrush/test/freeport"
)

// dokuWikiRouter is the router script for PHP's built-in server. It selects the wiki's configuration directory, and
// maps the guide's release path to a wiki page.
const dokuWikiRouter = `<?php
define('DOKU_CONF', __DIR__ . '/conf/');
if ($_SERVER['REQUEST_URI'] !== '/buy/thank-you') {
	return false;
}
$_GET['id'] = $_REQUEST['id'] = 'thank-you';
require __DIR__ . '/www/buy/doku.php';
`

const dokuWikiSettings = `<?php
$conf['title'] = 'Wiki';
$conf['savedir'] = dirname(__DIR__) . '/data';
$conf['basedir'] = '/buy/';
$conf['useacl'] = 1;
$conf['updatecheck'] = 0;
$conf['dnslookups'] = 0;
`

// startDokuWiki serves Debian's DokuWiki under /buy/. Only the user "editor" may edit. It returns the server's address
// and the directory of the pages.
func startDokuWiki(t *testing.T) (addr, pages string) {
	t.Helper()
	const installed = "/usr/share/dokuwiki"
	if _, err := os.Stat(installed); err != nil {
		t.Fatalf("%v: run scripts/need-dokuwiki.sh", err)
	}
	dir := t.TempDir()
	for _, name := range strings.Fields(`www sessions data/attic data/cache data/index data/locks data/log data/media
		data/media_attic data/media_meta data/meta data/tmp`) {
		if err := os.MkdirAll(filepath.Join(dir, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink(installed, filepath.Join(dir, "www", "buy")); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"router.php":               dokuWikiRouter,
		"conf/local.php":           dokuWikiSettings,
		"conf/acl.auth.php":        "* @ALL 1\n* @user 8\n",
		"conf/users.auth.php":      fmt.Sprintf("editor:%x:Editor:editor@example.com:user\n", md5.Sum([]byte("secret"))),
		"data/pages/start.txt":     "====== Welcome ======\n",
		"data/pages/tour.txt":      "====== Tour ======\n===== Dates =====\n",
		"data/pages/thank-you.txt": "====== Thank you ======\n",
	} {
		writeFile(t, dir, name, text)
	}
	addr = freeport.Addr()
	runServer(t, dir, addr, "php", "-d", "session.save_path="+filepath.Join(dir, "sessions"),
		"-S", addr, "-t", "www", "router.php")
	// The wiki compiles its styles and scripts on first use, which must not count as a visitor's idle time.
	for _, path := range []string{"doku.php", "lib/exe/css.php?t=dokuwiki", "lib/exe/js.php?t=dokuwiki"} {
		awaitOK(t, "http://"+addr+"/buy/"+path)
	}
	return addr, filepath.Join(dir, "data", "pages")
}

// showsWikiPage returns a JavaScript expression that is true on the wiki page with the given heading ID.
func showsWikiPage(heading string) string {
	return fmt.Sprintf(`document.querySelector('.dokuwiki h1#%s') !== null`, heading)
}

func TestAnySiteDokuWiki(t *testing.T) {
	t.Parallel()
	const pass = 20 * time.Second
	wiki, pages := startDokuWiki(t)
	site := startGuideEdge(t, wiki, 1, pass)
	chromium := startChromium(t)
	editor, reader := newRecordedFan(t, chromium, "Editor"), newFan(t, chromium, "Reader", 0)

	// A room with one slot issues no provisional passes, so the first request is redirected twice.
	editor.do("open the wiki", chromedp.Navigate(site+"/buy/doku.php?id=start"))
	editor.arrivesAt(site+"/buy/doku.php?id=start", showsWikiPage("welcome"))
	responses := editor.takeResponses("/buy/")
	entry := []browserResponse{
		{"/buy/doku.php", 307, false}, {"/.wr/v1/spring-tour/enter", 307, false}, {"/buy/doku.php", 200, true},
	}
	if len(responses) < len(entry) || !slices.Equal(responses[:len(entry)], entry) {
		t.Fatalf("the visit began with %v, want %v", responses, entry)
	}
	responses = responses[2:]

	editor.do("open the login form", click("a[href*='do=login']"), visible("#dw__login"))
	editor.until("load the login form", `document.readyState === 'complete'`)
	editor.do("log in", typeText("#dw__login [name=u]", "editor"), typeText("#dw__login [name=p]", "secret"),
		click("#dw__login [type=submit]"), visible("a[href*='do=logout']"))
	editor.do("open the editor", chromedp.Navigate(site+"/buy/doku.php?id=notes&do=edit"), visible("#wiki__text"))
	// Until the save, the only requests are the wiki's draft autosaves. Send one every 2 seconds instead of every 30.
	editor.until("load the editor", `document.readyState === 'complete' && window.dw_locktimer?.pageid === 'notes'`)
	eval[int](editor.fan, `setInterval(() => { dw_locktimer.lasttime = new Date(0); dw_locktimer.refresh(); }, 2000)`)

	deepLink := site + "/buy/doku.php?id=tour#dates"
	reader.do("follow a link", chromedp.Navigate(deepLink))
	reader.arrivesAt(deepLink, onWaitingPage)

	var typed string
	repeatFor(3*pass, func() {
		typed += "x"
		editor.do("type", typeText("#wiki__text", "x"))
	})
	editor.do("save", click("#edbtn__save"), visible(".dokuwiki.mode_show"))
	editor.until("load the saved page", `document.readyState === 'complete'`)
	if saved, err := os.ReadFile(filepath.Join(pages, "notes.txt")); err != nil || string(saved) != typed {
		t.Errorf("the wiki saved %q (%v), want %q", saved, err, typed)
	}
	responses = append(responses, editor.takeResponses("/buy/")...)
	lost := slices.DeleteFunc(slices.Clone(responses), func(r browserResponse) bool { return r.proxied })
	t.Logf("%d of %d requests of the active visitor did not reach the site", len(lost), len(responses))
	if len(lost) > 0 {
		t.Errorf("responses that are not from the site: %v", lost)
	}
	if !eval[bool](reader, onWaitingPage) {
		t.Fatal("the reader left the queue while the room was full")
	}

	// The editor stays active, so only the release can end the pass.
	editor.do("open the release page", chromedp.Navigate(site+"/buy/thank-you"))
	editor.arrivesAt(site+"/buy/thank-you", showsWikiPage("thank_you"))
	pollUntil(t, "the released pass expires", func() bool {
		return editor.fetchStatus("/buy/lib/images/blank.gif") == http.StatusTooManyRequests
	})
	editor.takeResponses("/buy/")
	editor.do("reload the release page", chromedp.Reload())
	editor.arrivesAt(site+"/buy/thank-you", showsWikiPage("thank_you"))
	if got := editor.takeResponses("/buy/"); len(got) == 0 || got[0] != (browserResponse{"/buy/thank-you", 200, true}) {
		t.Errorf("the reload got %v, want the site's page first", got)
	}
	reader.arrivesAt(deepLink, showsWikiPage("tour"))
}
