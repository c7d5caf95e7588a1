package gate

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/admission"
	"ticketrush/stockd/order"
)

// Result is the outcome of a scan.
type Result string

// Scan results, each shown as a traffic-light colour. [OK] is green. [Again], [Unlisted], [Clock], [ShortCode] and
// [NotInside] are amber, which leaves the decision to the door staff. All others are red.
const (
	OK         Result = "ok"
	Again      Result = "again"       // the ticket, or another one for its seat, was already scanned
	Unlisted   Result = "unlisted"    // missing from the bundle's list of valid tickets
	Clock      Result = "clock"       // the device's clock is wrong
	ShortCode  Result = "short-code"  // the order number that is printed on a ticket, instead of its code
	NotInside  Result = "not-inside"  // an exit without an entry; only online
	Unreadable Result = "unreadable"  // not a ticket code, or a truncated one
	Forged     Result = "forged"      // the signature is invalid
	UnknownKey Result = "unknown-key" // the bundle's keys are unusable
	WrongEvent Result = "wrong-event"
	Revoked    Result = "revoked"
	Early      Result = "early"
	Late       Result = "late"
	WrongDay   Result = "wrong-day" // the ticket is for other days of the event
	NoName     Result = "no-name"   // the event requires names and the ticket has none
)

// Colour returns "green", "amber" or "red".
func (r Result) Colour() string {
	switch r {
	case OK:
		return "green"
	case Again, Unlisted, Clock, ShortCode, NotInside:
		return "amber"
	default:
		return "red"
	}
}

// Verdict is the result of a scan as shown to the door staff.
type Verdict struct {
	Result Result `json:"result"`
	Colour string `json:"colour"`
	// Text explains the result and what to do.
	Text   string    `json:"text"`
	Ticket uuid.UUID `json:"ticket,omitzero"`
	Seat   string    `json:"seat,omitempty"`
	Type   string    `json:"type,omitempty"`
	Holder string    `json:"holder,omitempty"`
	// First is the earlier scan, if this scan is a repeat (Result == Again).
	First *Scan `json:"first,omitempty"`
}

// maxClockSkew is how far a ticket's signing time may be ahead of the device's clock before the clock is reported as
// wrong.
const maxClockSkew = 5 * time.Minute

// Judge validates a ticket code against the bundle, given the device's current time. It does not detect repeated scans;
// Checker.Check does. If rehearse is true, the event's validity period is ignored.
func (b *Bundle) Judge(text string, now time.Time, rehearse bool) Verdict {
	v, _ := b.validate(text, now, rehearse)
	return v
}

// validate is like Judge but also returns the parsed code.
func (b *Bundle) validate(text string, now time.Time, rehearse bool) (v Verdict, code order.TicketCode) {
	text = strings.TrimSpace(text) // scanners append a newline
	keys, err := b.keys()
	if err != nil {
		return newVerdict(UnknownKey, "This gate's keys cannot be used. Fetch the bundle again."), code
	}
	code, err = keys.Parse(text)
	switch _, short := ParseShortCode(text); {
	case short:
		v = newVerdict(ShortCode, "This is an order number, which this gate cannot check. Scan the square code, or look "+
			"the number up with a door link or at the box office.")
	case errors.Is(err, order.ErrTicketSignature):
		v = newVerdict(Forged, "The signature is wrong: it is not a ticket of this system, or its code was changed.")
	case err != nil:
		v = newVerdict(Unreadable, "This is not the whole code of a ticket. Scan it again, in better light.")
	case code.Withdrawn && code.Event == b.Event && b.Revoked[code.Ticket] == "" &&
		!bytes.Equal(b.Codes[code.Ticket], CodeHash(text)):
		v = newVerdict(Forged, "Its key was withdrawn, and no ticket with this code was issued: it is a forgery.")
	default:
		v = b.validateSigned(text, code, now, rehearse)
	}
	return v, code
}

// validateSigned runs the checks that follow signature verification.
func (b *Bundle) validateSigned(text string, code order.TicketCode, now time.Time, rehearse bool) Verdict {
	label, sold := b.Seats[strconv.FormatInt(int64(code.Seat), 10)]
	v := Verdict{Result: OK, Ticket: code.Ticket, Seat: label}
	if i := int(code.Type); i >= 0 && i < len(b.Types) {
		v.Type = b.Types[i]
	}
	finish := func(r Result, text string) Verdict {
		v.Result, v.Text = r, text
		v.Colour = r.Colour()
		return v
	}
	reason, revoked := b.Revoked[code.Ticket]
	sealed, named := b.Holders[code.Ticket]
	missing := b.Tickets != nil && !b.hasTicket(code.Ticket)
	timing, day := b.validity().Check(code.Type, now)
	var err error
	if named {
		v.Holder, err = decryptHolder(text, sealed, code.Holder)
	}
	switch {
	case code.Event != b.Event:
		v.Seat, v.Type, v.Holder = "", "", ""
		return finish(WrongEvent, "This ticket is for another event, not for "+b.Name+".")
	case revoked:
		return finish(Revoked, RevokedText(reason))
	case now.Add(maxClockSkew).Before(code.ValidFrom):
		return finish(Clock, fmt.Sprintf("This device says %s, but the ticket was made at %s. Set the clock and scan again.",
			b.formatTime(now), b.formatTime(code.ValidFrom)))
	case !rehearse && now.Before(b.ValidFrom):
		return finish(Early,
			fmt.Sprintf("Valid from %s; the event begins at %s. If that time has come, set this device's clock.",
				b.formatTime(b.ValidFrom), b.formatTime(b.StartsAt)))
	case !rehearse && now.After(b.ValidUntil):
		return finish(Late,
			fmt.Sprintf("Was valid until %s. If the event is on, fetch the bundle again, or set this device's "+
				"clock.", b.formatTime(b.ValidUntil)))
	case !rehearse && timing == admission.WrongDay:
		return finish(WrongDay, fmt.Sprintf("Not valid now, but from %s to %s.", b.formatTime(day.From),
			b.formatTime(day.Until)))
	case named && err != nil:
		return finish(NoName, "The name in the bundle does not match the ticket. Fetch the bundle again.")
	case b.Names == "required" && code.Holder == [8]byte{}:
		return finish(NoName,
			"The ticket has no name, but this event requires one. The buyer enters it in the order and gets "+
				"a new code.")
	case missing && sold && !code.ValidFrom.After(b.AsOf):
		return finish(Unlisted,
			"The list of valid tickets has another ticket for this seat. Send the holder to the box office.")
	case missing && code.ValidFrom.Before(b.CompleteUntil):
		return finish(Unlisted, "This ticket is missing from the list of valid tickets. Send the holder to the box office.")
	}
	return finish(OK, "Let them in.")
}

// RevokedText returns the door staff's message for a revocation reason.
func RevokedText(reason string) string {
	switch reason {
	case "transferred":
		return "Void: it was passed on to somebody else, who has another code."
	case "reissued":
		return "Void: its name was changed, and its holder has a new code."
	case "refunded", "cancelled":
		return "Void: it was refunded."
	case "charged_back":
		return "Void: its payment was reversed."
	}
	return "Void: it was revoked."
}

func newVerdict(r Result, text string) Verdict {
	return Verdict{Result: r, Colour: r.Colour(), Text: text}
}

// AgainText returns the warning for a repeated scan, with the time in the venue's time zone.
func AgainText(first Scan, zone *time.Location) string {
	return fmt.Sprintf("Scanned before: at gate %s, %s. Only one of the two may be inside.", first.Gate,
		first.At.In(zone).Format(scanTimeLayout))
}

// RepeatText returns the warning for a ticket whose seat was already scanned, with this ticket or another one.
func RepeatText(ticket uuid.UUID, first Scan, zone *time.Location) string {
	if first.Ticket == ticket {
		return AgainText(first, zone)
	}
	return fmt.Sprintf("Another ticket for this seat was scanned at gate %s, %s. Only one of the two may be inside.",
		first.Gate, first.At.In(zone).Format(scanTimeLayout))
}

const scanTimeLayout = "2006-01-02 15:04:05 MST"

// Checker validates tickets at one gate and records the scans in its log. It is safe for concurrent use.
type Checker struct {
	gate     string
	rehearse bool
	log      *Log

	mu     sync.Mutex
	bundle *Bundle
}

// NewChecker returns a Checker that records its scans under the given gate name. If rehearse is true, the event's
// validity period is ignored.
func NewChecker(gate string, b *Bundle, log *Log, rehearse bool) (*Checker, error) {
	if !validGate(gate) {
		return nil, fmt.Errorf("%q is no name for a gate: use 1 to %d visible characters", gate, gateNameMax)
	}
	return &Checker{gate: gate, bundle: b, log: log, rehearse: rehearse}, nil
}

// Bundle returns the current bundle.
func (c *Checker) Bundle() *Bundle {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.bundle
}

// Use replaces the bundle.
func (c *Checker) Use(b *Bundle) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.bundle = b
}

// Check validates a code and detects repeated scans. The scan of a valid ticket is on disk before Check returns. After
// an error the log's state is unknown, and the visitor must not be admitted.
func (c *Checker) Check(text string, now time.Time) (Verdict, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	v, code := c.bundle.validate(text, now, c.rehearse)
	if v.Result != OK {
		return v, nil
	}
	seat := seatKey{code.Event, code.Seat}
	if err := c.log.addSeat(v.Ticket, seat, c.bundle.validity().DaysOf(code.Type)); err != nil {
		return Verdict{}, err
	}
	first, before := c.bundle.firstEntry(code, c.log.bySeat[seat], now)
	if _, _, err := c.log.Add(Scan{Ticket: v.Ticket, Gate: c.gate, At: now}); err != nil {
		return Verdict{}, err
	}
	if before {
		v.Result, v.Colour, v.First = Again, Again.Colour(), &first
		v.Text = RepeatText(v.Ticket, first, c.bundle.Location())
	}
	return v, nil
}

// Inside returns the number of distinct seats with a scan in this gate's log.
func (c *Checker) Inside() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.log.bySeat)
}
