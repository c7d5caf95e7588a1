package gate

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/google/uuid"

	"ticketrush/internal/ticketdays"
	"ticketrush/stockd/stock"
	"ticketrush/stockd/textfile"
)

// seatKey identifies a seat or an area's unit. It includes the event, because one log may serve several events.
type seatKey struct {
	Event uuid.UUID    `json:"event"`
	Seat  stock.SeatID `json:"seat"`
}

// seatRecord maps one scanned ticket to its seat. It is one JSON line of the seats file that accompanies a gate's scan
// log.
type seatRecord struct {
	Ticket uuid.UUID `json:"ticket"`
	seatKey
	Days []int64 `json:"days,omitempty"` // the Unix times at which the ticket's days begin, in ascending order
}

func (r seatRecord) line() []byte {
	text, _ := json.Marshal(r) // none of its fields can fail
	return append(text, '\n')
}

// Seats maps scanned tickets to their seats, so that a gate can detect two different tickets for one seat. The zero
// value is empty.
//
// The mapping has its own file next to the scan log, because older gates reject unknown fields in a log. A seat is
// synced to disk before its scan, and counts as admitted only if the log has that scan. A crash between the two writes
// is therefore harmless, as is a seats file that outlives its log.
type Seats struct {
	byTicket map[uuid.UUID]seatRecord
	records  []seatRecord
}

// SeatsPath returns the path of the seats file that belongs to a log.
func SeatsPath(log string) string { return log + ".seats" }

// seatOf returns a ticket's seat. If the seat is unknown, it returns a placeholder that is unique to the ticket.
func (seats Seats) seatOf(ticket uuid.UUID) seatKey {
	if r, ok := seats.byTicket[ticket]; ok {
		return r.seatKey
	}
	return seatKey{Event: ticket}
}

// newDay reports whether one of the days of the later scan's ticket has begun since the earlier scan.
func (seats Seats) newDay(earlier, later Scan) bool {
	return slices.ContainsFunc(seats.byTicket[later.Ticket].Days, func(start int64) bool {
		return earlier.At.Unix() < start && start <= later.At.Unix()
	})
}

func (seats Seats) has(ticket uuid.UUID) bool {
	_, ok := seats.byTicket[ticket]
	return ok
}

func (seats *Seats) add(r seatRecord) {
	if seats.byTicket == nil {
		seats.byTicket = map[uuid.UUID]seatRecord{}
	}
	if !seats.has(r.Ticket) {
		seats.byTicket[r.Ticket], seats.records = r, append(seats.records, r)
	}
}

// Unknown returns the number of scans whose seat is not recorded.
func (seats Seats) Unknown(scans []Scan) (n int) {
	for _, s := range scans {
		if !seats.has(s.Ticket) {
			n++
		}
	}
	return n
}

// Read adds the records from a log's seats file, if it exists. It ignores an incomplete last line.
func (seats *Seats) Read(log string) error {
	path := SeatsPath(log)
	text, err := textfile.ReadBytes(path, fileMax)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the scanned seats: %w", err)
	}
	if _, utf16 := textfile.UTF16(text); !utf16 {
		text = bytes.TrimRight(text, "\x00") // after a power cut, a file may end in zeros
	}
	if text, err = textfile.Decode(text); err != nil {
		return fmt.Errorf("%w: %s: %w", ErrLog, path, err)
	}
	n := 0
	for line := range bytes.Lines(text) {
		n++
		var r seatRecord
		if json.Unmarshal(line, &r) == nil && r.Ticket != uuid.Nil && r.Event != uuid.Nil {
			seats.add(r)
		} else if bytes.HasSuffix(line, []byte("\n")) && len(bytes.TrimSpace(line)) > 0 {
			return fmt.Errorf("%w: %s: line %d is not the seat of a ticket; delete that line", ErrLog, path, n)
		}
	}
	return nil
}

// Write atomically replaces a log's seats file.
func (seats Seats) Write(log string) error {
	var text []byte
	for _, r := range seats.records {
		text = append(text, r.line()...)
	}
	if err := replaceFile(SeatsPath(log), text); err != nil {
		return fmt.Errorf("write the scanned seats to %s: %w", SeatsPath(log), err)
	}
	return nil
}

// Seats returns the seats of the log's tickets.
func (l *Log) Seats() Seats { return l.seats }

// openSeats reads the seats file, rewrites it and opens it for appending. Rewriting removes an incomplete last line and
// undoes any change of encoding by an editor. The log's file lock also protects the seats file.
func (l *Log) openSeats(log string) (err error) {
	if err := l.seats.Read(log); err != nil {
		return err
	}
	if err := l.seats.Write(log); err != nil {
		return err
	}
	if l.seatsFile, err = os.OpenFile(SeatsPath(log), os.O_WRONLY|os.O_APPEND, 0); err != nil {
		return fmt.Errorf("open the scanned seats: %w", err)
	}
	return nil
}

// addSeat stores the seat and days of a ticket that is about to be scanned. After an error the log is closed.
func (l *Log) addSeat(ticket uuid.UUID, seat seatKey, days []ticketdays.Window) error {
	if l.seats.has(ticket) {
		return nil
	}
	r := seatRecord{Ticket: ticket, seatKey: seat}
	for _, day := range days {
		r.Days = append(r.Days, day.From.Unix())
	}
	if err := writeAndSync(l.seatsFile, r.line()); err != nil {
		return errors.Join(fmt.Errorf("store the seat: %w", err), l.Close())
	}
	placeholder := l.seats.seatOf(ticket)
	l.seats.add(r)
	for _, earlier := range l.bySeat[placeholder] { // scanned by a gate that stored no seats
		l.index(earlier)
	}
	delete(l.bySeat, placeholder)
	return nil
}
