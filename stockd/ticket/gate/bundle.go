package gate

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"time"
	_ "time/tzdata" // devices at a gate may lack the time zone files

	"github.com/google/uuid"

	"ticketrush/internal/jsonscan"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
	"ticketrush/stockd/textfile"
)

// Format identifies the bundle file format and its version.
const Format = "ticketrush-gate/1"

// ErrBundle reports an invalid gate bundle.
var ErrBundle = errors.New("not a gate bundle")

// Bundle holds the data that a gate needs to validate an event's tickets offline. It is the response of GET
// /v1/events/{ev}/gate-bundle.
type Bundle struct {
	Format string    `json:"format"`
	Event  uuid.UUID `json:"event"`
	Slug   string    `json:"slug"`
	Name   string    `json:"name"`
	Venue  string    `json:"venue"`
	// TimeZone is the IANA name of the venue's time zone, in which the gate shows times. Empty means UTC.
	TimeZone string `json:"time_zone,omitempty"`
	// StartsAt is the event's start time when the bundle was created (AsOf). ValidFrom and ValidUntil override the
	// validity period in the ticket codes, because an event may be postponed after its tickets were signed.
	StartsAt   time.Time `json:"starts_at"`
	ValidFrom  time.Time `json:"valid_from"`
	ValidUntil time.Time `json:"valid_until"`
	AsOf       time.Time `json:"as_of"`
	// Names is the event's policy for holder names: none, optional or required.
	Names string `json:"names"`
	// Types lists the ticket type names, indexed by the type number in a code.
	Types []string `json:"types"`
	// Days maps each ticket type that is limited to some days to the periods in which it is valid.
	Days map[string][]Day `json:"days,omitempty"`
	// LastScans holds the latest scan of each seat that the ledger knew at AsOf.
	LastScans map[stock.SeatID]LastScan `json:"last_scans,omitempty"`
	// Keys holds the public keys by number. Key 1 is the current signing key; the others verify older tickets.
	Keys map[string][]byte `json:"keys"`
	// Withdrawn lists the public keys whose private keys have leaked. If there are any, the Codes field holds the CodeHash
	// of each ticket, and a code signed by a withdrawn key is valid only if its hash matches.
	Withdrawn [][]byte             `json:"withdrawn_keys,omitempty"`
	Codes     map[uuid.UUID][]byte `json:"codes,omitempty"`
	// Seats maps the IDs of sold seats, in decimal, to their labels.
	Seats map[string]string `json:"seats"`
	// Tickets is the sorted concatenation of the 16-byte IDs of the valid tickets; see SetTickets. It includes every valid
	// ticket that was signed before CompleteUntil. It is nil in bundles from older nodes.
	Tickets       []byte    `json:"tickets,omitzero"`
	CompleteUntil time.Time `json:"complete_until,omitzero"`
	// Holders maps ticket IDs to encrypted holder names. Decryption requires the ticket's code, so a stolen gate device
	// reveals no names.
	Holders map[uuid.UUID][]byte `json:"holders"`
	// Revoked maps each revoked ticket to the reason for its revocation. The Since field is the cursor for fetching later
	// revocations.
	Revoked map[uuid.UUID]string `json:"revoked"`
	Since   string               `json:"since"`
}

// Location returns the venue's time zone, or UTC if it is unknown.
func (b *Bundle) Location() *time.Location {
	zone, err := time.LoadLocation(b.TimeZone)
	if err != nil {
		return time.UTC
	}
	return zone
}

// formatTime formats a time in the venue's time zone.
func (b *Bundle) formatTime(t time.Time) string {
	return t.In(b.Location()).Format("2006-01-02 15:04 MST")
}

// Check validates the bundle. Its error wraps ErrBundle and names the problem.
func (b *Bundle) Check() error {
	bad := func(what string) error { return fmt.Errorf("%w: %s; fetch it again", ErrBundle, what) }
	switch {
	case b.Format != Format:
		return bad(fmt.Sprintf("its format is %q, this program reads %s", b.Format, Format))
	case b.Event == uuid.Nil:
		return bad("it names no event")
	case len(b.Keys) == 0:
		return bad("it has no keys")
	case !b.ValidFrom.Before(b.ValidUntil):
		return bad("its tickets are never valid")
	case !b.ticketsSorted():
		return bad("its list of tickets is malformed")
	}
	_, err := b.keys()
	return err
}

// CodeHash returns the truncated SHA-256 hash of a ticket code, as stored in Bundle.Codes. Gates use it to tell genuine
// tickets from forgeries after a signing key has leaked.
func CodeHash(code string) []byte {
	sum := sha256.Sum256([]byte(code))
	return sum[:16]
}

// SetKeys replaces the public keys with which the gate verifies ticket signatures: the valid keys (b.Keys) and those
// withdrawn after a leak (b.Withdrawn).
func (b *Bundle) SetKeys(keys order.TicketKeys) {
	b.Keys, b.Withdrawn = map[string][]byte{}, nil
	for i, key := range keys.Good {
		b.Keys[strconv.Itoa(i+1)] = key
	}
	for _, key := range keys.Withdrawn {
		b.Withdrawn = append(b.Withdrawn, key)
	}
}

func (b *Bundle) keys() (keys order.TicketKeys, err error) {
	for number, key := range b.Keys {
		if _, err := strconv.ParseUint(number, 10, 8); err != nil || len(key) != ed25519.PublicKeySize {
			return keys, fmt.Errorf("%w: key %q is malformed; fetch it again", ErrBundle, number)
		}
		keys.Good = append(keys.Good, key)
	}
	for _, key := range b.Withdrawn {
		if len(key) != ed25519.PublicKeySize {
			return keys, fmt.Errorf("%w: a withdrawn key is malformed; fetch it again", ErrBundle)
		}
		keys.Withdrawn = append(keys.Withdrawn, key)
	}
	return keys, nil
}

// fileMax is the size limit for bundle and log files, in bytes. A log of this size holds about two million scans.
const fileMax = 256 << 20

var bundleLimits = jsonscan.Limits{Depth: 16, Values: 6_000_000}

// Load reads a bundle from a file. If the content is invalid, the error wraps ErrBundle.
func Load(path string) (*Bundle, error) {
	text, err := textfile.ReadLimited(path, fileMax)
	if err != nil {
		return nil, fmt.Errorf("read the gate bundle: %w", err)
	}
	if err := bundleLimits.Check(text); err != nil {
		return nil, fmt.Errorf("%w: %s: %w; fetch it again", ErrBundle, path, err)
	}
	var b Bundle
	if err := json.Unmarshal(text, &b); err != nil {
		return nil, fmt.Errorf("%w: %s: %w; fetch it again", ErrBundle, path, err)
	}
	if err := b.Check(); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return &b, nil
}

// Save writes the bundle atomically.
func (b *Bundle) Save(path string) error {
	text, err := json.Marshal(b)
	if err != nil {
		return err
	}
	if err := replaceFile(path, text); err != nil {
		return fmt.Errorf("write the gate bundle: %w", err)
	}
	return nil
}
