package stock

import "slices"

// validQuotas reports whether a hold request's purchase limits are well-formed. Either no ticket in ask has a quota for
// its holder's identity document, or every ticket has one. No quota may name a seat yet.
func validQuotas(quotas []Quota, ask *Ask) bool {
	documents := 0
	for _, q := range quotas {
		if q.Seat != 0 {
			return false
		}
		if q.Dimension == DimensionDocument {
			documents++
		}
	}
	return documents == 0 || documents == len(ask.Seats)+int(ask.Quantity)
}

// bindDocuments returns the purchase limits in quotas, with each identity document's quota bound to the seat chosen for
// its ticket. It does not modify quotas.
func (s *Segment) bindDocuments(quotas []Quota, chosen []heldSeat) []Quota {
	if !slices.ContainsFunc(quotas, isDocument) {
		return quotas
	}
	seats := make([]SeatID, len(chosen)) // by ticket
	for _, seat := range chosen {
		seats[seat.ticket] = NewSeatID(s.no, seat.index)
	}
	out := slices.Clone(quotas)
	ticket := 0
	for i := range out {
		if isDocument(out[i]) {
			out[i].Seat = seats[ticket]
			ticket++
		}
	}
	return out
}

// quotasFor returns the purchase limits that the given seats of h count against: the quotas of the identity documents
// bound to those seats, and all quotas that apply to the whole hold.
func (s *Segment) quotasFor(h *hold, seats []heldSeat) []Quota {
	if !slices.ContainsFunc(h.quotas, isDocument) {
		return h.quotas
	}
	var out []Quota
	for _, q := range h.quotas {
		if !isDocument(q) || slices.ContainsFunc(seats,
			func(seat heldSeat) bool { return NewSeatID(s.no, seat.index) == q.Seat }) {
			out = append(out, q)
		}
	}
	return out
}

func isDocument(q Quota) bool { return q.Dimension == DimensionDocument }

// documentsOf returns the document quotas among quotas.
func documentsOf(quotas []Quota) (documents []Quota) {
	for _, q := range quotas {
		if isDocument(q) {
			documents = append(documents, q)
		}
	}
	return documents
}

// Count returns the amount that an operation on quantity seats charges to q: 1 for a document, otherwise quantity.
func (q Quota) Count(quantity int32) int32 {
	if isDocument(q) {
		return 1
	}
	return quantity
}

// These constants encode "purchase limit exceeded" as an Outcome. The value includes which limit was exceeded (its
// Dimension) and the number of seats already used, so that a retry can rebuild the same response from the stored
// outcome. To fit the ledger's int2 column, the first dimensions get a large range of values and the others a small
// one. The encoding must match the SQL function ledger.over_limit.
const (
	outcomeLimit     Outcome = 100
	outcomeLimitSpan Outcome = 10000
	wideDimensions           = DimensionDocument // last dimension that uses outcomeLimitSpan
	outcomeLimitRest         = outcomeLimit + Outcome(wideDimensions)*outcomeLimitSpan
	smallLimitSpan   Outcome = 100
)

// OutcomeLimit returns the outcome for a hold that exceeds the purchase limit in the given dimension. The used
// parameter is the number of seats that the buyer already has.
func OutcomeLimit(dimension Dimension, used int32) Outcome {
	used = min(max(used, 0), usedMax(dimension))
	if dimension <= wideDimensions {
		return outcomeLimit + Outcome(dimension-1)*outcomeLimitSpan + Outcome(used)
	}
	return outcomeLimitRest + Outcome(dimension-wideDimensions-1)*smallLimitSpan + Outcome(used)
}

// usedMax returns the largest seat count that an outcome can encode for dimension. Larger counts are clamped to it.
func usedMax(dimension Dimension) int32 {
	if dimension <= wideDimensions {
		return int32(outcomeLimitSpan) - 1
	}
	return int32(smallLimitSpan) - 1
}

// Limit decodes an outcome created by OutcomeLimit into the dimension and the number of seats used, which is -1 if it
// was too large to encode. For any other outcome, Limit returns zeros.
func (o Outcome) Limit() (dimension Dimension, used int32) {
	switch {
	case o < outcomeLimit:
		return 0, 0
	case o < outcomeLimitRest:
		dimension, used = Dimension((o-outcomeLimit)/outcomeLimitSpan)+1, int32((o-outcomeLimit)%outcomeLimitSpan)
	default:
		rest := o - outcomeLimitRest
		dimension, used = Dimension(rest/smallLimitSpan)+wideDimensions+1, int32(rest%smallLimitSpan)
	}
	if used == usedMax(dimension) {
		used = -1
	}
	return dimension, used
}

// LimitAnswer converts a limit outcome to a CodeLimitReached result, taking the limit from the hold's quotas.
func (o Outcome) LimitAnswer(quotas []Quota) Answer {
	a := Answer{Code: CodeLimitReached}
	a.Dimension, a.Used = o.Limit()
	for _, q := range quotas {
		if q.Dimension == a.Dimension {
			a.Limit = q.Limit
		}
	}
	return a
}
