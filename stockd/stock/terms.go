package stock

import (
	"encoding/binary"
	"math"
	"math/bits"
)

// Unlimited is the limit of a quota that only counts.
const Unlimited = math.MaxInt32

// Terms say what the seats of a hold cost. The zero value is the event's first prices.
type Terms struct {
	Version  uint16   `json:"version,omitempty"` // how often the event's terms had changed
	Discount Discount `json:"discount,omitzero"`
}

// Discount lowers the face value of tickets by a share or by an amount.
type Discount struct {
	Percent uint8  `json:"percent,omitempty"`
	Amount  int64  `json:"amount,omitempty"` // minor units, below 2^40
	Types   uint32 `json:"types,omitempty"`  // mask of the ticket types; 0: all
}

// Quota writes the terms as a quota without a limit. In this form they commit with their hold, and reach each later
// owner. The request spreads the keys, so that flushes do not wait for one counter.
func (t Terms) Quota(r Request) Quota {
	q := Quota{Dimension: DimensionTerms, Limit: Unlimited}
	binary.BigEndian.PutUint64(q.Key[:], uint64(t.Version)<<48|uint64(t.Discount.Percent)<<40|uint64(t.Discount.Amount))
	binary.BigEndian.PutUint32(q.Key[8:], t.Discount.Types)
	for i := 12; i < len(q.Key); i++ {
		q.Key[i] = r.Scope[i] ^ r.Key[i]
	}
	return q
}

// TermsOf reads the terms among the quotas of a hold.
func TermsOf(quotas []Quota) Terms {
	for i := range quotas {
		if q := &quotas[i]; q.Dimension == DimensionTerms {
			head := binary.BigEndian.Uint64(q.Key[:])
			return Terms{uint16(head >> 48), Discount{uint8(head >> 40), int64(head & (1<<40 - 1)),
				binary.BigEndian.Uint32(q.Key[8:])}}
		}
	}
	return Terms{}
}

// Lower returns the price of a ticket after the discount. The fee stays, and the tax falls with face value and fee
// together; both round down. A ticket whose whole face value is taken off is free.
func (d Discount) Lower(typ int16, face, fee, tax int64) (newFace, newFee, newTax int64) {
	if face == 0 || d.Types != 0 && d.Types>>typ&1 == 0 {
		return face, fee, tax
	}
	if newFace = face*int64(100-d.Percent)/100 - d.Amount; newFace <= 0 {
		return 0, 0, 0
	}
	high, low := bits.Mul64(uint64(tax), uint64(newFace+fee))
	share, _ := bits.Div64(high, low, uint64(face+fee))
	return newFace, fee, int64(share)
}
