package ledger

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
)

// Errors of RecordRefundPayment.
var (
	ErrRefundReference  = errors.New("the reference must be one line of 1 to 200 characters")
	ErrRefundNotPayable = errors.New("the refund cannot be recorded as paid")
)

const refundReferenceMax = 200

// refundNotPayable maps each failure code of ledger.refund_pay to its cause and remedy.
var refundNotPayable = map[int32]string{
	2: "it is already recorded with another reference; do not pay it again",
	3: "the provider has sent it; do not pay it again",
	4: "the provider may still send it; wait until it has failed or is rejected",
	5: "the order has an open dispute, which may return the money to the buyer; wait for its result",
	6: "a refund that was made at the provider may have paid it; see stockd refund list, and assign that one first, " +
		"with --unpaid if it was for this refund",
	7: "the buyer has recovered the money by a dispute; do not pay it again",
	8: "the payment is not known to be captured; repeat the call with stockd outbox retry",
}

// RefundPayment is a payment of a refund that bypasses the provider, such as a bank transfer.
type RefundPayment struct {
	Refund    uuid.UUID
	Reference string // of the transfer

	// For the audit log. KeyName and From are optional.
	Actor, KeyName string
	From           netip.Addr
}

// RecordRefundPayment records that a refund was paid outside its provider. In one transaction it posts the payment,
// stops the refund's retries and writes the audit entry. The again result is true if the payment was already recorded.
// Errors: ErrNotFound, ErrRefundReference, ErrRefundNotPayable.
func (l *DB) RecordRefundPayment(ctx context.Context, p RefundPayment, now time.Time) (again bool, err error) {
	reference := strings.TrimSpace(p.Reference)
	if n := utf8.RuneCountInString(reference); n == 0 || n > refundReferenceMax || !utf8.ValidString(reference) ||
		strings.ContainsFunc(reference, unicode.IsControl) {
		return false, ErrRefundReference
	}
	params := db.RefundPayParams{ID: p.Refund, Reference: reference, Actor: p.Actor, KeyName: p.KeyName, Now: now}
	if p.From.IsValid() {
		params.FromAddr = p.From.Unmap().WithZone("").String()
	}
	code, err := l.RefundPay(ctx, params)
	switch {
	case err != nil:
		return false, err
	case code < 0:
		return false, ErrNotFound
	case code > 1:
		return false, fmt.Errorf("%w: %s", ErrRefundNotPayable, refundNotPayable[code])
	}
	return code == 1, nil
}
