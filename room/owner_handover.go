package room

import (
	"errors"
	"fmt"
	"math"
	"time"
)

// A handover moves a place to another device with a short-lived, single-use code. The current device displays the code,
// and the visitor types it on the new one. The room sees only digests; caddymodule generates the codes. Invariants:
//
//   - A place has one bearer. Its token carries a handover count, and the owner grants only claims with the
//     current count. Earlier bearers get ErrHandedOver, even for a pending claim.
//   - A code moves its place once. A retry by the same recipient gets the same result, and other requests fail.
//   - The tid and rank do not change, so the queue order and the draw receipt stay valid.

// Errors returned for a rejected handover.
var (
	ErrHandedOver  = errors.New("this place was moved to another device")
	ErrNoOffer     = errors.New("the handover code is unknown, used, replaced or expired")
	ErrTries       = errors.New("too many wrong codes were tried in this room")
	ErrInside      = errors.New("this place has a valid pass; it can be moved when the pass has ended")
	ErrHandoverMax = errors.New("this place has reached its handover limit")
	ErrOffersFull  = errors.New("the room has reached its handover limit; retry later")
)

// OfferLife is the TTL of a handover code: long enough to fetch the other device, but too short for resale.
const OfferLife = 5 * time.Minute

const (
	// offersMax is the maximum number of unexpired offers.
	offersMax = 1 << 14
	// handedMax is the maximum number of handed-over places per edition, at about 40 bytes each in the snapshot. They
	// cannot be evicted, because that would make their old tokens valid again.
	handedMax = 200_000
	// handoversMax is the maximum number of handovers of one place.
	handoversMax = 10
	// triesMax and triesPerS are the burst and rate of the room-wide limit on wrong codes. There are 2^45 codes, so even
	// with offersMax open offers, guessing one takes 59,000 hours.
	triesMax  = 100
	triesPerS = 10
)

// Digest is an opaque hash of a handover code or of its recipient's identity.
type Digest [16]byte

// MarshalText returns 32 hexadecimal digits.
func (d Digest) MarshalText() ([]byte, error) { return Tid(d).MarshalText() }

// UnmarshalText reads 32 hexadecimal digits.
func (d *Digest) UnmarshalText(text []byte) error { return (*Tid)(d).UnmarshalText(text) }

// Place holds the fields of a place token that carry over when the place is handed over to another device.
type Place struct {
	Tid    Tid    `json:"tid"`
	Rank   uint64 `json:"rank"`
	Handed uint16 `json:"handed,omitempty"` // handover count
	Flags  byte   `json:"flags,omitempty"`  // copied from the token
	Risk   byte   `json:"risk,omitempty"`
}

// Offer is a place that its visitor has made available for transfer to another device, which redeems it with a handover
// code. A visitor has at most one offer.
type Offer struct {
	Place Place  `json:"place"`
	Code  Digest `json:"code"`
	Until int64  `json:"until"`
	Taker Digest `json:"taker,omitzero"` // the recipient; zero until the code is used
}

// Offer makes a place available for handover under the given code, replacing any earlier offer, and returns the offer's
// remaining TTL. A retry with the same code does not extend the TTL. If the peek parameter is true, Offer only queries
// an existing offer.
func (r *Room) Offer(now time.Time, p Place, code Digest, peek bool) (left time.Duration, err error) {
	at := r.advanceClock(now)
	if err := r.checkBearer(p.Tid, p.Handed); err != nil {
		return 0, err
	}
	old, known := r.state.Offers[p.Tid]
	if known && old.Code == code && old.Taker == (Digest{}) && at < old.Until {
		return time.Duration(old.Until-at) * time.Millisecond, nil
	}
	if peek {
		return 0, ErrNoOffer
	}
	if err := r.checkMovable(at, p.Tid); err != nil {
		return 0, err
	}
	_, moved := r.state.Handed[p.Tid]
	_, taken := r.state.findOffer(code)
	switch {
	case p.Handed >= handoversMax:
		return 0, ErrHandoverMax
	case taken, !known && len(r.state.Offers) >= offersMax, !moved && len(r.state.Handed) >= handedMax:
		return 0, ErrOffersFull
	}
	r.record(Record{Kind: KindOffer, Offer: &Offer{Place: p, Code: code, Until: at + OfferLife.Milliseconds()}})
	return OfferLife, nil
}

// Handover transfers the place offered under the given code to another device. The taker digest identifies that device,
// so that retries are idempotent. From then on the owner rejects the previous device's claims, including pending ones.
func (r *Room) Handover(now time.Time, code, taker Digest) (p Place, err error) {
	at := r.advanceClock(now)
	r.wrongCodeTokens = min(triesMax, r.wrongCodeTokens+float64(at-r.wrongCodeAt)*triesPerS/1000)
	r.wrongCodeAt = at
	if r.wrongCodeTokens < 1 { // before the lookup, or a correct guess would bypass the rate limit
		return p, ErrTries
	}
	o, ok := r.state.findOffer(code)
	free := o.Taker == (Digest{})
	if !ok || at >= o.Until || taker == (Digest{}) || !free && o.Taker != taker || free &&
		r.checkBearer(o.Place.Tid, o.Place.Handed) != nil {
		r.wrongCodeTokens--
		return p, ErrNoOffer
	}
	p = o.Place
	p.Handed++
	if !free {
		return p, r.checkBearer(p.Tid, p.Handed)
	}
	if err := r.checkMovable(at, p.Tid); err != nil {
		return Place{}, err
	}
	o.Taker = taker
	r.record(Record{Kind: KindHandover, Tid: &p.Tid, Count: uint32(p.Handed), Offer: &o})
	r.rejectPending(p.Tid)
	return p, nil
}

// rejectPending makes the next Tick reject the pending claim of tid, if there is one.
func (r *Room) rejectPending(tid Tid) {
	if r.pending[tid] != nil {
		delete(r.pending, tid)
		r.voided = append(r.voided, tid)
	}
}

// checkBearer returns ErrHandedOver if the visitor's place has moved to another device since the token was issued, that
// is, if the token's handover count (handed) is below the stored one. A higher count means that the state was rolled
// back after a handover, so checkBearer stores the token's count.
func (r *Room) checkBearer(tid Tid, handed uint16) error {
	switch known := r.state.Handed[tid]; {
	case handed < known:
		return ErrHandedOver
	case handed > known:
		r.record(Record{Kind: KindHandover, Tid: &tid, Count: uint32(handed)})
	}
	return nil
}

// checkMovable returns an error if the visitor's place cannot be handed over to another device now.
func (r *Room) checkMovable(at int64, tid Tid) error {
	if _, banned := r.state.Banned[tid]; banned {
		return ErrBanned
	}
	if s, inside := r.state.Inside[tid]; inside && !s.Left && at < s.Expires {
		return ErrInside
	}
	if r.phase(at) == PhaseEnded {
		return ErrClosed
	}
	return nil
}

// findOffer returns the offer for code. A linear scan suffices, because offers and lookups are few.
func (s *State) findOffer(code Digest) (Offer, bool) {
	for _, o := range s.Offers {
		if o.Code == code {
			return o, true
		}
	}
	return Offer{}, false
}

// applyHandover applies a KindOffer or KindHandover record. It does not check expiry, because a journal replay purges
// expired offers at other times than the original run did.
func (s *State) applyHandover(r *Record) error {
	if r.Kind == KindHandover {
		if r.Tid == nil || r.Count == 0 || r.Count > math.MaxUint16 {
			return fmt.Errorf("record %s without tid, or with %d handovers", r.Kind, r.Count)
		}
		if s.Handed == nil {
			s.Handed = map[Tid]uint16{}
		}
		s.Handed[*r.Tid] = uint16(r.Count)
	} else if r.Offer == nil {
		return fmt.Errorf("record %s without offer", r.Kind)
	}
	if r.Offer == nil {
		return nil
	}
	if s.Offers == nil {
		s.Offers = map[Tid]Offer{}
	}
	s.Offers[r.Offer.Place.Tid] = *r.Offer
	s.nextFree = min(s.nextFree, r.Offer.Until)
	return nil
}

// rerank updates the rank in the offer for tid, if there is one.
func (s *State) rerank(tid Tid, rank uint64) {
	if o, ok := s.Offers[tid]; ok {
		o.Place.Rank = rank
		s.Offers[tid] = o
	}
}
