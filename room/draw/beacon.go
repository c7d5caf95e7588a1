package draw

import (
	"encoding/hex"
	"errors"
	"fmt"
	"unicode/utf8"
)

// Maximum sizes of a beacon's fields in bytes. The round must fit in a JavaScript number.
const (
	sourceMax    = 200
	valueMax     = 200
	signatureMax = 200
	roundMax     = 1<<53 - 1
)

// Mode identifies the source of a draw's randomness.
type Mode string

// Values of Mode.
const (
	ModeOperator Mode = "operator" // the operator's secret alone
	ModeEntered  Mode = "entered"  // a public value that the operator entered; verify it manually
	ModeDrand    Mode = "drand"    // a drand round, verified by its signature
)

// Beacon is a public random value that keeps the operator from predicting the draw, because it was still unknown when
// the list of participants was frozen (sealed). The zero value means no beacon (ModeOperator).
type Beacon struct {
	Source string `json:"source"` // QuicknetSource, or a name such as "lotto 6/49 of 2026-12-01"
	Round  uint64 `json:"round"`  // 0 if the source has no rounds
	// Value is drand's randomness as 64 lower-case hexadecimal digits, or the value that the operator entered.
	Value     string `json:"value"`
	Signature string `json:"signature,omitempty"` // drand only; lower-case hexadecimal
}

// Mode returns the mode that b.Source implies.
func (b *Beacon) Mode() Mode {
	switch b.Source {
	case "":
		return ModeOperator
	case QuicknetSource:
		return ModeDrand
	}
	return ModeEntered
}

// CheckSource returns an error if name is not valid for a source of randomness whose value the operator enters
// manually. Call it when the room is configured, because the source cannot be changed once the list of participants is
// frozen.
func CheckSource(name string) error {
	switch {
	case name == "" || len(name) > sourceMax || !utf8.ValidString(name):
		return fmt.Errorf("the beacon's source must be named in 1 to %d bytes of UTF-8", sourceMax)
	case name == QuicknetSource:
		return fmt.Errorf("%q has a signature that is checked: its value cannot be entered as text", name)
	}
	return nil
}

func (b *Beacon) validate() error {
	if b.Source == "" {
		if *b != (Beacon{}) {
			return errors.New("the beacon has no source, so it may have no round, value or signature")
		}
		return nil
	}
	if len(b.Source) > sourceMax || len(b.Value) > valueMax || len(b.Signature) > signatureMax || b.Round > roundMax {
		return fmt.Errorf("the beacon is too large: at most %d bytes of source, %d of value, %d of signature, round 2^53-1",
			sourceMax, valueMax, signatureMax)
	}
	if !utf8.ValidString(b.Source) || !utf8.ValidString(b.Value) {
		return errors.New("the beacon's source and value must be UTF-8")
	}
	if b.Value == "" {
		return fmt.Errorf("the beacon of %q has no value", b.Source)
	}
	if b.Mode() != ModeDrand {
		if b.Signature != "" {
			return fmt.Errorf("a beacon of %q has no signature that could be checked", b.Source)
		}
		return nil
	}
	if signature, err := hex.DecodeString(b.Signature); err != nil || b.Signature == "" ||
		hex.EncodeToString(signature) != b.Signature {
		return errors.New("drand's signature is not in the digits 0-9 and a-f")
	}
	return nil
}

// Verify checks the format of b and, for a drand beacon, its signature. It cannot authenticate a manually entered
// value.
func (b *Beacon) Verify() error {
	if err := b.validate(); err != nil {
		return err
	}
	if b.Mode() == ModeDrand {
		return quicknet.verify(b)
	}
	return nil
}
