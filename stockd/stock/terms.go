package stock

import (
	"encoding/binary"
	"math"
	"math/bits"
)

// Unlimited is the Limit of a quota that counts seats without restricting them.
const Unlimited = math.MaxInt32

// Terms determines the prices of a hold's seats. The zero value selects the event's initial prices.
type Terms struct {
	Version  uint16   `json:"version,omitempty"` // version of the event's prices
	Discount Discount `json:"discount,omitzero"`
}

// Discount reduces the face value of tickets by a percentage or a fixed amount.
type Discount struct {
	Percent uint8  `json:"percent,omitempty"`
	Amount  int64  `json:"amount,omitempty"` // minor units, below 2^40
	Types   uint32 `json:"types,omitempty"`  // mask of eligible ticket types; 0 means all
}

// Quota encodes the price version and discount in t as a pseudo purchase limit with no maximum. A hold's quotas are
// committed with it and loaded by later owners, so this persists its prices too. The ledger keeps one counter row per
// quota key; part of the key is derived from r, so that holds with equal prices do not contend for one row lock.
func (t Terms) Quota(r Request) Quota {
	q := Quota{Dimension: DimensionTerms, Limit: Unlimited}
	binary.BigEndian.PutUint64(q.Key[:], uint64(t.Version)<<48|uint64(t.Discount.Percent)<<40|uint64(t.Discount.Amount))
	binary.BigEndian.PutUint32(q.Key[8:], t.Discount.Types)
	for i := 12; i < len(q.Key); i++ {
		q.Key[i] = r.Scope[i] ^ r.Key[i]
	}
	return q
}

// TermsOf decodes the terms from a hold's quotas. It returns the zero value if there are none.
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

// Lower returns the discounted price of a ticket. The fee is unchanged, and the tax is scaled in proportion to face
// value plus fee. Amounts are rounded down. If no face value remains, the fee and tax are waived too.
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
