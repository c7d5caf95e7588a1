package gate_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
	"ticketrush/stockd/ticket/gate"
)

func TestCheckHonoursDaysAndLastScans(t *testing.T) {
	t.Parallel()
	hour := func(n time.Duration) time.Time { return night.Add(n * time.Hour) }
	b, code := bundle(), ticket()
	b.Days = map[string][]gate.Day{"child": {{From: hour(0), Until: hour(10)}, {From: hour(10), Until: hour(20)}}}
	log, err := gate.OpenLog(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	c, err := gate.NewChecker("north", b, log, false)
	if err != nil {
		t.Fatal(err)
	}
	want := func(at time.Duration, result gate.Result, firstGate string) {
		t.Helper()
		v, err := c.Check(code.Sign(key), hour(at))
		if err != nil || v.Result != result || v.First != nil && v.First.Gate != firstGate {
			t.Errorf("hour %d: %+v, %v; want %s", at, v, err, result)
		}
	}
	scanned := func(at time.Duration, exit bool) {
		b.LastScans = map[stock.SeatID]gate.LastScan{
			seat: {Scan: gate.Scan{Ticket: code.Ticket, Gate: "list", At: hour(at)}, Exit: exit}}
	}
	want(-1, gate.WrongDay, "")
	scanned(1, false)
	want(2, gate.Again, "list")
	scanned(3, true)
	want(4, gate.OK, "")
	want(9, gate.Again, "north")
	want(10, gate.OK, "")
	want(11, gate.Again, "north")
	want(20, gate.WrongDay, "")
}

func TestMergeAllowsOneEntryPerDay(t *testing.T) {
	t.Parallel()
	hour := func(n time.Duration) time.Time { return night.Add(n * time.Hour) }
	b, pass, plain := bundle(), ticket(), ticket()
	b.Days = map[string][]gate.Day{"child": {{From: hour(0), Until: hour(10)}, {From: hour(10), Until: hour(20)}}}
	plain.Type, plain.Seat = 0, seat+1
	var logs [][]gate.Scan
	var seats gate.Seats
	for name, hours := range map[string][]time.Duration{"north": {1, 11}, "south": {10}} {
		path := filepath.Join(t.TempDir(), name)
		log := decryptHolder(t, path)
		c, err := gate.NewChecker(name, b, log, false)
		for _, at := range hours {
			_, passErr := c.Check(pass.Sign(key), hour(at))
			_, plainErr := c.Check(plain.Sign(key), hour(at))
			err = errors.Join(err, passErr, plainErr)
		}
		if err := errors.Join(err, seats.Read(path)); err != nil {
			t.Fatal(err)
		}
		logs = append(logs, log.Scans())
	}
	got := map[uuid.UUID]string{}
	for _, d := range seats.Doubles(gate.Merge(logs...)) {
		got[d.Again.Ticket] += fmt.Sprintf("%v-%v ", d.First.At.Sub(night).Hours(), d.Again.At.Sub(night).Hours())
	}
	if got[pass.Ticket] != "10-11 " || got[plain.Ticket] != "1-10 1-11 " {
		t.Errorf("duplicates at the hours %q with days, and %q without", got[pass.Ticket], got[plain.Ticket])
	}
}

func TestShortCodeIsRecognized(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]gate.Result{"1b6d5f0c2a11": gate.ShortCode, " #1B6D–5F0C 2A11\n": gate.ShortCode,
		"１b6d5f0c2a11": gate.ShortCode, "1b6d5f0c2a1": gate.Unreadable, "1b6d5f0c2a1x": gate.Unreadable} {
		if v := bundle().Judge(text, night, false); v.Result != want {
			t.Errorf("%q: %+v, want %s", text, v, want)
		}
	}
}
