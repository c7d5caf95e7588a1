package command

import (
	"bufio"
	"crypto/ed25519"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
	"ticketrush/stockd/ticket/gate"
)

var gateKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

// gateBundle writes a bundle for an event that starts in an hour, and returns its path and valid ticket codes.
func gateBundle(t *testing.T, tickets int) (path string, codes []string) {
	t.Helper()
	now := time.Now()
	b := gate.Bundle{Format: gate.Format, Event: uuid.New(), Slug: "night", Name: "Night", StartsAt: now.Add(time.Hour),
		ValidFrom: now.Add(-time.Hour), ValidUntil: now.Add(24 * time.Hour),
		AsOf: now, Names: "none", Types: []string{"adult"},
		Keys: map[string][]byte{"1": gateKey.Public().(ed25519.PublicKey)}, Seats: map[string]string{"1": "N-1-1"}}
	var ids []uuid.UUID
	for i := range tickets {
		ids = append(ids, uuid.New())
		codes = append(codes, order.TicketCode{Event: b.Event, Ticket: ids[i], Seat: stock.SeatID(i + 1),
			ValidFrom: now.Add(-time.Hour), ValidUntil: now.Add(time.Hour)}.Sign(gateKey))
	}
	b.SetTickets(ids, time.Time{})
	path = filepath.Join(t.TempDir(), "gate.json")
	if err := b.Save(path); err != nil {
		t.Fatal(err)
	}
	return path, codes
}

func TestGateCheck(t *testing.T) {
	t.Parallel()
	bundle, codes := gateBundle(t, 3)
	log := filepath.Join(t.TempDir(), "scans.log")
	at := []string{"gate", "check", "--bundle", bundle, "--log", log, "--gate", "north"}
	code, out, errs := stockd(t, append(at, codes[0], codes[1])...)
	if code != 0 || strings.Count(out, "GREEN  ok") != 2 || !strings.Contains(out, "N-1-1 adult: Let them in.") {
		t.Errorf("%d %s %s", code, out, errs)
	}
	// A file that includes a duplicate and an invalid code.
	file := write(t, "codes", "\xef\xbb\xbf"+codes[2]+"\r\n\n"+codes[0]+"\nhello\n")
	code, out, _ = stockd(t, append(at, "-f", file)...)
	lines := strings.Split(strings.TrimSpace(out), "\n")
	if code != 1 || len(lines) != 3 || !strings.HasPrefix(lines[0], "GREEN") ||
		!strings.Contains(lines[1], "AMBER  again") || !strings.Contains(lines[1], "at gate north") ||
		!strings.Contains(lines[2], "RED    unreadable") {
		t.Errorf("%d %s", code, out)
	}
	// The same file as saved by a spreadsheet program, and with CR line endings.
	for _, list := range []string{"\"" + codes[0] + "\";\r\n\"" + codes[1] + "\";\r\n",
		codes[0] + "\r" + codes[1] + "\r"} {
		_, out, _ = stockd(t, append(at, "-f", write(t, "codes", list))...)
		if strings.Count(out, "AMBER  again") != 2 || strings.Count(out, "\n") != 2 {
			t.Errorf("%s", out)
		}
	}
	if code, out, _ = stockd(t, append(at, "--json", codes[0])...); code != 1 ||
		!strings.Contains(out, `"result":"again"`) {
		t.Errorf("%d %s", code, out)
	}
	for name, c := range map[string]struct {
		args []string
		code int
		want string
	}{
		"no bundle": {[]string{"gate", "check", "--bundle", bundle + ".none", "--log", log, "--gate", "n", "x"}, 3,
			"stockd gate fetch"},
		"no log": {[]string{"gate", "check", "--bundle", bundle, "--log", write(t, "x", "hello\n"), "--gate", "n", "x"},
			3, "line 1 is not a scan"},
		"no name": {[]string{"gate", "check", "--bundle", bundle, "--log", log, "x"}, 2, "--gate"},
		"bad name": {[]string{"gate", "check", "--bundle", bundle, "--log", log, "--gate", " n", "x"}, 2,
			"visible characters"},
		"no file": {append(at, "-f", file+".none"), 3, "read the codes"},
		"outside": {[]string{"gate", "serve", "--bundle", bundle, "--log", log, "--gate", "n", "--listen", "192.0.2.1:1"},
			2, "use a loopback address"},
	} {
		if code, _, errs := stockd(t, c.args...); code != c.code || !strings.Contains(errs, c.want) {
			t.Errorf("%s: %d %s", name, code, errs)
		}
	}
}

func TestGateMerge(t *testing.T) {
	t.Parallel()
	bundle, codes := gateBundle(t, 2)
	north, south := filepath.Join(t.TempDir(), "n.log"), filepath.Join(t.TempDir(), "s.log")
	for log, gate := range map[string]string{north: "north", south: "south"} {
		if code, out, errs := stockd(t, "gate", "check", "--bundle", bundle, "--log", log, "--gate", gate,
			codes[0]); code != 0 {
			t.Fatal(code, out, errs)
		}
	}
	merged := filepath.Join(t.TempDir(), "merged.log")
	code, out, errs := stockd(t, "gate", "merge", "--out", merged, south, north, south)
	if code != 1 || strings.Count(out, "again at gate") != 1 ||
		!strings.Contains(errs, "2 scans of 1 tickets, 1 of them again") {
		t.Errorf("%d %s %s", code, out, errs)
	}
	if code, again, _ := stockd(t, "gate", "merge", north, merged); code != 1 || again != out {
		t.Errorf("merged again: %d %s", code, again)
	}
	if code, out, _ := stockd(t, "gate", "check", "--bundle", bundle, "--log", merged, "--gate", "west", codes[0],
		codes[1]); code != 1 || !strings.Contains(out, "AMBER") || !strings.Contains(out, "GREEN") {
		t.Errorf("%d %s", code, out)
	}
}

func TestGateMergeDetectsTwoTicketsForOneSeat(t *testing.T) {
	t.Parallel()
	bundle, codes := gateBundle(t, 1)
	code, err := order.TicketKeys{Good: order.PublicKeys([]ed25519.PrivateKey{gateKey})}.Parse(codes[0])
	if err != nil {
		t.Fatal(err)
	}
	replacement := func() string { // a ticket reissued by a transfer after the bundle was fetched
		code.Ticket, code.ValidFrom = uuid.New(), time.Now().Add(time.Minute)
		return code.Sign(gateKey)
	}
	dir := t.TempDir()
	north, south, all := filepath.Join(dir, "north"), filepath.Join(dir, "south"), filepath.Join(dir, "all")
	check := func(log, code string) string {
		_, out, errs := stockd(t, "gate", "check", "--bundle", bundle, "--log", log, "--gate", filepath.Base(log), code)
		return out + errs
	}
	if out := check(north, codes[0]) + check(south, replacement()); strings.Count(out, "GREEN") != 2 {
		t.Fatal(out)
	}
	exit, out, errs := stockd(t, "gate", "merge", "--out", all, north, south)
	if exit != 1 || !strings.Contains(out, "with tkt_"+code.Ticket.String()+" for the same seat") ||
		errs != "2 scans of 2 tickets, 1 of them again\n" {
		t.Errorf("exit code %d\n%s%s", exit, out, errs)
	}
	if out := check(all, replacement()); !strings.Contains(out, "Another ticket for this seat was scanned at gate north") {
		t.Errorf("with the merged log: %s", out)
	}
	if err := os.Remove(gate.SeatsPath(north)); err != nil {
		t.Fatal(err)
	}
	if exit, _, errs := stockd(t, "gate", "merge", north, south); exit != 0 ||
		!strings.Contains(errs, "have no seat in "+gate.SeatsPath(north)) {
		t.Errorf("without a seats file: exit code %d\n%s", exit, errs)
	}
}

// TestGateLogSurvivesKill checks that every confirmed scan is in the log after the process is killed.
func TestGateLogSurvivesKill(t *testing.T) {
	t.Parallel()
	const before = 40
	bundle, codes := gateBundle(t, before+1)
	log := filepath.Join(t.TempDir(), "scans.log")
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	child := exec.CommandContext(t.Context(), program, "gate", "check", "--bundle", bundle,
		"--log", log, "--gate", "north")
	in, err := child.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := child.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	results := bufio.NewScanner(out)
	for i := range before {
		if _, err := fmt.Fprintln(in, codes[i]); err != nil {
			t.Fatal(err)
		}
		if !results.Scan() || !strings.HasPrefix(results.Text(), "GREEN") {
			t.Fatalf("scan %d: %s", i, results.Text())
		}
	}
	if err := child.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = child.Wait() // it was killed
	scans, err := gate.ReadLog(log)
	if err != nil || len(scans) != before {
		t.Fatalf("%d scans of %d are in the log, %v", len(scans), before, err)
	}
	var seats gate.Seats
	if err := seats.Read(log); err != nil || seats.Unknown(scans) != 0 {
		t.Fatalf("%d scans have no seat, %v", seats.Unknown(scans), err)
	}
	if code, stdout, errs := stockd(t, "gate", "check", "--bundle", bundle, "--log", log, "--gate", "south", codes[before],
		codes[0]); code != 1 || !strings.Contains(stdout, "GREEN") || !strings.Contains(stdout, "at gate north") {
		t.Errorf("%d %s %s", code, stdout, errs)
	}
}
