package page

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// settleCases lists unsettled and slow-lane places, with the text that their page shows without JavaScript.
var settleCases = []struct {
	name         string
	data         Data
	want, absent []string
}{
	{"wait", Data{State: "queued", Position: 12, Settle: "wait", SettleWaitS: 43, NoJSRefreshSeconds: 30},
		[]string{"You’re in line<", "Your place will be ready in 45 seconds. This page continues by itself.<",
			`http-equiv="refresh" content="45;url=/buy"`, `"again_s":45`, "Turn off auto-refresh"},
		[]string{"refreshes every", "Sign in", `id="keep">`}},
	{"the last seconds", Data{State: "queued", Position: 12, Settle: "wait", NoJSRefreshSeconds: 30},
		[]string{"ready in 5 seconds", `content="5;url=`}, nil},
	{"wait without auto-refresh", Data{State: "queued", Position: 12, Return: "/buy?refresh=0", Settle: "wait",
		SettleWaitS: 45, NoJSRefreshSeconds: 30},
		[]string{"Your place will be ready in 45 seconds.<", "Auto-refresh is off", "Check now"},
		[]string{"http-equiv", "continues by itself"}},
	{"wait when eligible", Data{State: "eligible", Position: 1, Settle: "wait", SettleWaitS: 9, NoJSRefreshSeconds: 5},
		[]string{"You’re in line<", "ready in 10 seconds"}, []string{`action="/r/claim"`}},
	{"wait in the lobby", Data{State: "lobby", BeginsS: 600, Settle: "wait", SettleWaitS: 45, NoJSRefreshSeconds: 30},
		[]string{"The sale opens soon<", "ready in 45 seconds", "Confirming<"}, nil},
	{"a delayed place", Data{State: "queued", Position: 12, Settle: "wait", SettleWaitS: 200, NoJSRefreshSeconds: 30},
		[]string{"ready in about 4 min.", `content="60;url=`}, nil},
	{"too late for the draw", Data{State: "lobby", BeginsS: 25, Settle: "wait", SettleWaitS: 20, MissesDraw: true,
		NoJSRefreshSeconds: 30},
		[]string{"won’t be ready before the lobby closes", "You join after the draw<", `content="20;url=`},
		[]string{"ready in", "Confirming<"}},
	{"wait where accounts help", Data{State: "queued", Position: 12, Settle: "wait", SettleWaitS: 45,
		SignIn: "/login?return=%2Fbuy"},
		[]string{`<a class="primary" href="/login?return=%2Fbuy">Sign in</a>`}, nil},
	{"sign in", Data{State: "lobby-new", BeginsS: 600, Settle: "sign-in",
		SignIn: "/login?return=%2Fbuy", NoJSRefreshSeconds: 30},
		[]string{"Sign in to join<", "One place per account.<",
			`<a class="primary" href="/login?return=%2Fbuy">Sign in</a>`, "Opens in",
			`"sign_in":"/login?return=%2Fbuy"`},
		[]string{`<form`, "http-equiv", "by itself", "Check now", "The draw"}},
	{"sign in when eligible", Data{State: "eligible", Position: 1, Bound: true, Settle: "sign-in", SignIn: "/login"},
		[]string{"Sign in to join<"}, []string{`<form method="post"`, "JavaScript", "People ahead"}},
	{"an account that is too new", Data{State: "lobby-new", Settle: "sign-in", SignIn: "/login", TooNew: true},
		[]string{"Sign in to join<", "Your account is too new", `href="/login">Sign in<`},
		[]string{"One place per account.<"}},
	{"sign in before the lobby", Data{State: "announced", BeginsS: 600, SignIn: "/login"},
		[]string{"The line isn’t open yet<", `href="/login">Sign in<`}, nil},
	{"the end where accounts are needed", Data{State: "ended", Settle: "sign-in", SignIn: "/login"},
		[]string{"This sale has ended<"}, []string{"Sign in to join"}},
	{"turn over", Data{State: "queued", Position: 12, TurnOver: true},
		[]string{"You’re in line<", "Your time in the shop ran out"}, nil},
	{"slow", Data{State: "queued", Position: 12, Slow: true, Reference: "ABCD-1234", NoJSRefreshSeconds: 30},
		[]string{"joined from your network", "access code", "mobile data", "<code>ABCD-1234</code>", `id="keep">`},
		[]string{"Sign"}},
	{"slow where accounts help", Data{State: "next", Position: 1, Slow: true, SignIn: "/login", NoJSRefreshSeconds: 30},
		[]string{"joined from your network", "Signing in helps", `href="/login">Sign in<`}, nil},
	{"an account that would not help", Data{State: "queued", Position: 12, SignIn: "/login"}, []string{"You’re in line<"},
		[]string{`href="/login"`}},
}

func TestUnsettledAndSlowPlacesAreExplained(t *testing.T) {
	t.Parallel()
	p := newPage(t)
	dialog := regexp.MustCompile(`(?s)<dialog.*</dialog>`)
	for _, c := range settleCases {
		d := c.data
		d.Room, d.Base, d.Lang = "demo", "/r", "en"
		if d.Return == "" {
			d.Return = "/buy"
		}
		html := dialog.ReplaceAllString(render(t, p, d), "")
		for _, want := range c.want {
			if !strings.Contains(html, want) {
				t.Errorf("%s: the page lacks %q", c.name, want)
			}
		}
		for _, absent := range c.absent {
			if strings.Contains(html, absent) {
				t.Errorf("%s: the page contains %q", c.name, absent)
			}
		}
	}
}

// A page.html that predates unsettled places still shows their requirement and its link.
func TestOlderTemplatesShowUnsettledPlaces(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	const own = `{{if .NoJSRefreshSeconds}}<meta http-equiv="refresh" content="{{.NoJSRefreshSeconds}};url={{.Now}}">{{end}}
<h1>{{.Heading}}</h1><p>{{.Lead}}</p><a href="{{if .NoJSRefreshSeconds}}{{.Now}}{{else}}{{.Stop}}{{end}}">[[.T.check]]</a>`
	if err := os.WriteFile(filepath.Join(dir, "page.html"), []byte(own), 0o600); err != nil {
		t.Fatal(err)
	}
	p, err := New(dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	wait := Data{Return: "/buy", State: "queued", Position: 3, Settle: "wait", SettleWaitS: 45, NoJSRefreshSeconds: 30}
	if html := render(t, p, wait); !strings.Contains(html, `content="45;url=/buy"`) ||
		!strings.Contains(html, "ready in 45 seconds") {
		t.Errorf("waiting place: %s", html)
	}
	in := Data{Return: "/buy", State: "queued", Position: 3, Settle: "sign-in", SignIn: "/login", NoJSRefreshSeconds: 30}
	if html := render(t, p, in); !strings.Contains(html, "Sign in to join") ||
		!strings.Contains(html, `<a href="/login">`) {
		t.Errorf("a place that needs an account: %s", html)
	}
}
