package gate

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"slices"
)

// Double is a repeated scan of a ticket, or the scan of a second ticket for a seat.
type Double struct {
	First Scan `json:"first"`
	Again Scan `json:"again"`
}

// Merge returns the union of the logs, sorted by time, gate and ticket. Reordering or repeating logs does not change
// the result.
func Merge(logs ...[]Scan) []Scan {
	all := slices.Concat(logs...)
	slices.SortFunc(all, Scan.compare)
	return slices.CompactFunc(all, func(a, b Scan) bool { return a.compare(b) == 0 })
}

// Doubles returns the repeated scans of each ticket in a merged log, in order. Seats.Doubles also compares seats.
func Doubles(merged []Scan) (doubles []Double) { return Seats{}.Doubles(merged) }

// Doubles returns the duplicate scans in a merged log, in order. A scan is a duplicate if its ticket or its seat was
// scanned earlier, and on the same day if the ticket has days.
func (seats Seats) Doubles(merged []Scan) (doubles []Double) {
	first := map[seatKey]Scan{}
	for _, s := range merged {
		seat := seats.seatOf(s.Ticket)
		if f, ok := first[seat]; ok && !seats.newDay(f, s) {
			doubles = append(doubles, Double{First: f, Again: s})
			continue
		}
		first[seat] = s
	}
	slices.SortStableFunc(doubles, func(a, b Double) int {
		return cmp.Or(a.Again.compare(b.Again),
			a.First.compare(b.First))
	})
	return doubles
}

// WriteLog writes scans to a new file as a log.
func WriteLog(path string, scans []Scan) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("write the merged log: %w", err)
	}
	e := json.NewEncoder(f)
	for _, s := range scans {
		if err := e.Encode(s.normalized()); err != nil {
			_ = f.Close()
			return fmt.Errorf("write the merged log: %w", err)
		}
	}
	if err := f.Sync(); err != nil {
		_ = f.Close()
		return fmt.Errorf("write the merged log: %w", err)
	}
	return f.Close()
}
