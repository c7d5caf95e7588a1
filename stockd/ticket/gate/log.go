package gate

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/google/uuid"

	"ticketrush/stockd/textfile"
)

// ErrLog reports a malformed or oversized scan log, or a malformed seats file.
var ErrLog = errors.New("not a log of scans")

// gateNameMax is the maximum length of a gate's name in characters.
const gateNameMax = 64

func validGate(name string) bool {
	return name != "" && utf8.RuneCountInString(name) <= gateNameMax && strings.TrimSpace(name) == name &&
		!strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) })
}

// Scan records that a gate scanned a valid ticket. The three fields together identify it.
type Scan struct {
	Ticket uuid.UUID `json:"ticket"`
	Gate   string    `json:"gate"`
	At     time.Time `json:"at"` // UTC, to the microsecond
}

func (s Scan) normalized() Scan {
	s.At = s.At.UTC().Truncate(time.Microsecond)
	return s
}

// compare orders scans by time, then gate, then ticket.
func (s Scan) compare(o Scan) int {
	if c := s.At.Compare(o.At); c != 0 {
		return c
	}
	if c := strings.Compare(s.Gate, o.Gate); c != 0 {
		return c
	}
	return bytes.Compare(s.Ticket[:], o.Ticket[:])
}

// Log is a gate's append-only log of scans, stored as JSON Lines. A second file maps the tickets to seats; see Seats.
// Only one process at a time can open a log. It is not safe for concurrent use.
type Log struct {
	file      *os.File
	seatsFile *os.File
	seats     Seats
	bySeat    map[seatKey][]Scan // in the order of Scan.compare
	scans     []Scan
	truncated int
}

// OpenLog opens or creates a log. It truncates an incomplete last line left by a crash; that scan was never
// acknowledged. For any other malformed line it returns ErrLog with the line number.
func OpenLog(path string) (*Log, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, fmt.Errorf("open the log of scans: %w", err)
	}
	l := &Log{file: f, bySeat: map[seatKey][]Scan{}}
	if err := l.open(path); err != nil {
		_ = f.Close()
		return nil, err
	}
	return l, nil
}

func (l *Log) open(path string) error {
	if err := lockFile(l.file); err != nil {
		return fmt.Errorf("the log of scans %s is in use by another process: %w", path, err)
	}
	text, err := io.ReadAll(io.LimitReader(l.file, fileMax+1))
	if err != nil {
		return fmt.Errorf("read the log of scans: %w", err)
	}
	if len(text) > fileMax {
		return fmt.Errorf("%w: %s has more than %d MB: start a new log", ErrLog, path, fileMax>>20)
	}
	whole := bytes.LastIndexByte(text, '\n') + 1
	scans, err := parseLog(text[:whole])
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if whole < len(text) {
		l.truncated = len(text) - whole
		if err := errors.Join(l.file.Truncate(int64(whole)), l.file.Sync()); err != nil {
			return fmt.Errorf("remove the incomplete last line of %s: %w", path, err)
		}
	}
	if err := l.openSeats(path); err != nil {
		return err
	}
	l.scans = scans
	for _, s := range scans {
		l.index(s)
	}
	return nil
}

// index adds s to the scans of its seat.
func (l *Log) index(s Scan) {
	seat := l.seats.seatOf(s.Ticket)
	i, _ := slices.BinarySearchFunc(l.bySeat[seat], s, Scan.compare)
	l.bySeat[seat] = slices.Insert(l.bySeat[seat], i, s)
}

// Cut returns the number of bytes that OpenLog truncated as an incomplete last line.
func (l *Log) Cut() int { return l.truncated }

// Scans returns all scans in the order in which they were written.
func (l *Log) Scans() []Scan { return l.scans }

// Add appends a scan and syncs it to disk. If the ticket or its seat was already scanned, Add returns the earliest such
// scan and true. After a write error the scan may or may not be stored, and the log is closed.
func (l *Log) Add(s Scan) (first Scan, before bool, err error) {
	s = s.normalized()
	line, err := json.Marshal(s)
	if err != nil {
		return first, false, err
	}
	if err := writeAndSync(l.file, append(line, '\n')); err != nil {
		return first, false, errors.Join(fmt.Errorf("store the scan: %w", err), l.Close())
	}
	if earlier := l.bySeat[l.seats.seatOf(s.Ticket)]; len(earlier) > 0 {
		first, before = earlier[0], true
	}
	l.scans = append(l.scans, s)
	l.index(s)
	return first, before, nil
}

// Close closes the log's files.
func (l *Log) Close() error { return errors.Join(l.seatsFile.Close(), l.file.Close()) }

// ReadLog reads the scans of a log that another process may have open. It ignores an incomplete last line.
func ReadLog(path string) ([]Scan, error) {
	text, err := textfile.ReadLimited(path, fileMax)
	if err != nil {
		return nil, fmt.Errorf("read the log of scans: %w", err)
	}
	scans, err := parseLog(text[:bytes.LastIndexByte(text, '\n')+1])
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return scans, nil
}

func parseLog(text []byte) (scans []Scan, err error) {
	n := 0
	for line := range bytes.Lines(text) {
		n++
		var s Scan
		d := json.NewDecoder(bytes.NewReader(line))
		d.DisallowUnknownFields()
		if err := d.Decode(&s); err != nil || s.Ticket == uuid.Nil || !validGate(s.Gate) || s.At.IsZero() {
			return nil, fmt.Errorf("%w: line %d is not a scan", ErrLog, n)
		}
		scans = append(scans, s.normalized())
	}
	return scans, nil
}
