//go:build browser

package browser

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// command returns a bin/stockd command whose environment points at the demo.
func (p demoInfo) command(ctx context.Context, t testing.TB, args ...string) *exec.Cmd {
	t.Helper()
	program, err := filepath.Abs(filepath.Join("..", "..", "bin", "stockd"))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = append(os.Environ(), "STOCKD_URL="+p.Site, "STOCKD_API_KEY="+p.APIKey, "STOCKD_POSTGRES="+p.Postgres)
	return cmd
}

// runStockd runs a stockd command and returns its output. It fails the test if the command fails.
func (p demoInfo) runStockd(t *testing.T, args ...string) string {
	t.Helper()
	out, err := p.command(t.Context(), t, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("stockd %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

// enableReturns postpones the event by an hour, which lets buyers return their tickets.
func (p demoInfo) enableReturns(t *testing.T) {
	t.Helper()
	var event struct {
		StartsAt time.Time `json:"starts_at"`
	}
	if err := json.Unmarshal([]byte(p.callAsOperator(t, "GET", "/v1/events/arena", "")), &event); err != nil {
		t.Fatal(err)
	}
	p.callAsOperator(t, "POST", "/v1/events/arena/postponement", fmt.Sprintf(`{"starts_at":%q,"refunds_until":%q}`,
		event.StartsAt.Add(time.Hour).Format(time.RFC3339), event.StartsAt.Format(time.RFC3339)))
}

// testGate scans codes on the page of `stockd gate serve`: a valid ticket, a duplicate, a malformed code and a refunded
// ticket.
func testGate(t *testing.T, demo demoInfo, chromium context.Context) {
	ida := newFan(t, chromium, "Ida", 0)
	order := ida.buy(demo, 2)
	codes := eval[[]string](ida, fmt.Sprintf(
		`fetch('/v1/orders/%s/tickets').then((r) => r.json()).then((d) => d.tickets.map((t) => t.code))`, order))
	dir := t.TempDir()
	bundle, log := filepath.Join(dir, "gate.json"), filepath.Join(dir, "scans.log")
	fetch := []string{"gate", "fetch", "arena", "--out", bundle}
	if output := demo.runStockd(t, fetch...); !strings.Contains(output, "tickets sold") {
		t.Errorf("gate fetch printed %q", output)
	}
	mary := newFan(t, chromium, "Mary at the gate", 360)
	mary.do("open the gate", chromedp.Navigate(demo.startServer(t, "gate", "serve", "--listen", "127.0.0.1:0", "--bundle",
		bundle, "--log", log, "--gate", "north", "--rehearse")), visible("#code"))
	mary.auditScreens("a gate that is ready")
	mary.scan(codes[0], "green", "Let them in")
	mary.auditScreens("a good ticket")
	mary.scan(codes[0], "amber", "At gate north")
	year := time.Now().UTC().Format("2006-")
	mary.expectText("#text", year) // the time of the first scan
	mary.auditScreens("a ticket that was scanned before")
	mary.scan("hello", "red", "not the whole code")
	mary.auditScreens("a malformed code")
	// The upload reports the duplicate scan and exits with an error.
	uploaded, err := demo.command(t.Context(), t, "gate", "upload", "arena", "--log", log).CombinedOutput()
	if err == nil || !strings.Contains(string(uploaded), "told 2 scans") ||
		!strings.Contains(string(uploaded), "Scanned before: at gate north") {
		t.Errorf("gate upload printed %q, %v", uploaded, err)
	}
	ida.do("reload after the check-in", chromedp.Reload(), visible(".ticket img"))
	ida.expectText(".more > .hint", "has been checked in")
	ida.until("have actions on the other ticket only", `document.querySelectorAll('.ticket .give').length === 1`)
	// After a refund and a new fetch, the running gate uses the new bundle immediately.
	demo.callAsOperator(t, "POST", "/v1/orders/"+order+"/refunds", `{}`)
	demo.runStockd(t, fetch...)
	mary.scan(codes[1], "red", "It was refunded")
	mary.auditScreens("a void ticket")
	mary.expectText("#count", "1")
}

// scan types a code like a hardware scanner, and waits for the result's colour and text.
func (f *fan) scan(code, colour, says string) {
	f.t.Helper()
	f.do("scan", typeText("#code", code+kb.Enter))
	f.until("see "+colour, fmt.Sprintf(
		`document.querySelector('#verdict').classList.contains(%q) && `+
			`document.querySelector('#text').textContent.includes(%q)`, colour, says))
}

// startServer runs a stockd command until the test ends, and returns the URL at the end of its first output line.
func (p demoInfo) startServer(t testing.TB, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	cmd := p.command(ctx, t, args...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = 20 * time.Second
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cancel()
		_ = cmd.Wait() // returns the cancellation error
	})
	lines := bufio.NewScanner(out)
	if !lines.Scan() {
		t.Fatalf("stockd %s ended before it was ready", strings.Join(args, " "))
	}
	at := strings.LastIndex(lines.Text(), "http://")
	if at < 0 {
		t.Fatalf("stockd %s printed %q", strings.Join(args, " "), lines.Text())
	}
	return lines.Text()[at:]
}
