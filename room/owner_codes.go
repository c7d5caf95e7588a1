package room

import (
	"errors"
	"slices"
	"time"
)

// Errors returned for a rejected access code.
var (
	ErrCodeUsed    = errors.New("this access code has reached its use limit")
	ErrCodeRevoked = errors.New("this access code was revoked")
	ErrCodeUnknown = errors.New("this access code was not issued in this edition of the room")
)

// Maximum numbers of access codes per call of IssueCodes and per edition.
const (
	codesPerCall = 10_000
	codesMax     = 1 << 22
)

// Codes holds the state of an edition's access codes, which it identifies by serial number. The use limit is not
// stored: the signer (caddymodule) embeds it in the code.
type Codes struct {
	Issued  uint32                `json:"issued,omitempty"`  // highest serial number; they start at 1
	Uses    map[uint32][]Redeemed `json:"uses,omitempty"`    // by serial number
	Revoked map[uint32]bool       `json:"revoked,omitempty"` // serial numbers
	Places  uint64                `json:"places,omitempty"`  // number of redemptions, and so the last priority rank
}

// Redeemed records one use of an access code: the visitor, and the priority rank that they received.
type Redeemed struct {
	Tid  Tid    `json:"tid"`
	Rank uint64 `json:"rank"`
}

func (c *Codes) clone() Codes {
	d := *c
	d.Uses = make(map[uint32][]Redeemed, len(c.Uses))
	for serial, uses := range c.Uses {
		d.Uses[serial] = slices.Clone(uses)
	}
	d.Revoked = make(map[uint32]bool, len(c.Revoked))
	for serial := range c.Revoked {
		d.Revoked[serial] = true
	}
	return d
}

// IssueCodes allocates n consecutive serial numbers and returns the first.
func (r *Room) IssueCodes(now time.Time, n uint32, reason string) (first uint32, err error) {
	r.advanceClock(now)
	if n == 0 || n > codesPerCall || r.state.Codes.Issued+n > codesMax {
		return 0, errors.New("issue 1 to 10000 codes at once, and 4194304 in an edition")
	}
	first = r.state.Codes.Issued + 1
	r.record(Record{Kind: KindCodes, Count: n, Reason: reason})
	return first, nil
}

// RevokeCode prevents further use of a code. Places already issued for it stay valid.
func (r *Room) RevokeCode(now time.Time, serial uint32, reason string) error {
	r.advanceClock(now)
	if serial == 0 || serial > r.state.Codes.Issued {
		return ErrCodeUnknown
	}
	if !r.state.Codes.Revoked[serial] {
		r.record(Record{Kind: KindCodeRevoked, Serial: serial, Reason: reason})
	}
	return nil
}

// Redeem exchanges an access code, which is limited to the given number of uses, for a priority rank. It is idempotent
// for the same tid and code.
func (r *Room) Redeem(now time.Time, tid Tid, serial uint32, uses int) (rank uint64, err error) {
	at := r.advanceClock(now)
	c := &r.state.Codes
	used := c.Uses[serial]
	if i := slices.IndexFunc(used, func(u Redeemed) bool { return u.Tid == tid }); i >= 0 {
		return used[i].Rank, nil
	}
	switch {
	case serial == 0 || serial > c.Issued:
		return 0, ErrCodeUnknown
	case c.Revoked[serial]:
		return 0, ErrCodeRevoked
	case len(used) >= uses:
		return 0, ErrCodeUsed
	case r.phase(at) == PhaseEnded:
		return 0, ErrClosed
	}
	rank = c.Places + 1
	r.record(Record{Kind: KindRedeem, Tid: &tid, Serial: serial, Rank: rank})
	return rank, nil
}

// applyCode applies a KindCodes, KindCodeRevoked or KindRedeem record.
func (s *State) applyCode(r *Record) error {
	c := &s.Codes
	switch r.Kind {
	case KindCodes:
		c.Issued += r.Count
	case KindCodeRevoked:
		if c.Revoked == nil {
			c.Revoked = map[uint32]bool{}
		}
		c.Revoked[r.Serial] = true
	default:
		if r.Tid == nil || r.Rank <= c.Places {
			return errors.New("redeem record has no tid, or reuses a rank")
		}
		if c.Uses == nil {
			c.Uses = map[uint32][]Redeemed{}
		}
		c.Uses[r.Serial] = append(c.Uses[r.Serial], Redeemed{*r.Tid, r.Rank})
		c.Places = r.Rank
		s.rerank(*r.Tid, r.Rank)
		if _, known := s.Turns.byTid[*r.Tid]; known {
			s.Turns.set(*r.Tid, turn{end: waitsForTurn, rank: r.Rank})
		}
		s.Gone[ClassPriority].Add(r.Rank)
	}
	return nil
}
