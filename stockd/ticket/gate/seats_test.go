package gate_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/order"
	"ticketrush/stockd/ticket/gate"
)

// scan opens a gate on the log at path, checks that every code yields want, and returns the number of admitted seats.
func scan(t *testing.T, b *gate.Bundle, path string, want gate.Result, codes ...order.TicketCode) int {
	t.Helper()
	log := decryptHolder(t, path)
	c, err := gate.NewChecker("north", b, log, false)
	if err != nil {
		t.Fatal(err)
	}
	for _, code := range codes {
		if v, err := c.Check(code.Sign(key), night); err != nil || v.Result != want {
			t.Fatalf("%+v, %v; want %s", v, err, want)
		}
	}
	if err := log.Close(); err != nil {
		t.Fatal(err)
	}
	return c.Inside()
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestSeatIsAdmittedOnce(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "scans.log")
	first, neighbour, nextNight := ticket(), ticket(), ticket()
	neighbour.Seat++
	scan(t, bundle(), path, gate.OK, first, neighbour)
	reissued := first
	reissued.ValidFrom = night
	if inside := scan(t, bundle(), path, gate.Again, reissued, ticket(), ticket()); inside != 2 {
		t.Errorf("%d visitors are inside, want 2", inside)
	}
	b := bundle()
	b.Event = uuid.New()
	nextNight.Event = b.Event
	scan(t, b, path, gate.OK, nextNight)
}

func TestUnlistedTicketDoesNotTakeSeat(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "scans.log")
	b, valid := bundle(), ticket()
	b.SetTickets([]uuid.UUID{valid.Ticket}, time.Time{})
	scan(t, b, path, gate.Unlisted, ticket())
	scan(t, b, path, gate.OK, valid)
}

func TestLogWithoutSeatsFile(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "scans.log")
	first := ticket()
	if err := gate.WriteLog(path, []gate.Scan{{Ticket: first.Ticket, Gate: "old", At: night}}); err != nil {
		t.Fatal(err)
	}
	if inside := scan(t, bundle(), path, gate.Again, first, ticket()); inside != 1 {
		t.Errorf("%d visitors are inside, want 1", inside)
	}
}

func TestSeatsFileSurvivesCrashesAndEditors(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "scans.log")
	read := func(path string) string {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	neighbour := ticket()
	neighbour.Seat++
	scan(t, bundle(), path, gate.OK, ticket())
	log, seats := read(path), read(gate.SeatsPath(path))
	scan(t, bundle(), path, gate.OK, neighbour)
	next := strings.TrimPrefix(read(gate.SeatsPath(path)), seats)
	for name, text := range map[string]string{
		"crash within a seat":   seats + next[:len(next)/2],
		"crash before the scan": seats + next,
		"zeros at the end":      seats + strings.Repeat("\x00", len(next)),
		"no final newline":      strings.TrimSpace(seats),
		"BOM and CRLF":          "\xef\xbb\xbf" + strings.TrimSpace(seats) + "\r\n\r\n",
		"UTF-16":                "\xff\xfe" + strings.Join(strings.Split(seats, ""), "\x00") + "\x00",
	} {
		t.Log(name)
		writeFile(t, path, log)
		writeFile(t, gate.SeatsPath(path), text)
		neighbour.Ticket = uuid.New()
		scan(t, bundle(), path, gate.OK, neighbour)
		neighbour.Ticket = uuid.New()
		scan(t, bundle(), path, gate.Again, neighbour, ticket())
	}
	writeFile(t, gate.SeatsPath(path), seats+"hello\n")
	if _, err := gate.OpenLog(path); !errors.Is(err, gate.ErrLog) || !strings.Contains(err.Error(), ".seats: line 2") {
		t.Errorf("a malformed line: %v", err)
	}
}
