package steps

import (
	"context"
	"errors"
	"testing"

	"github.com/google/uuid"
)

var errUnavailable = errors.New("the ledger is unavailable")

// unreadableLate fails the read of late payments. Pay must call nothing else.
type unreadableLate struct{ World }

func (unreadableLate) LatePayment(context.Context, uuid.UUID) (*LatePayment, error) {
	return nil, errUnavailable
}

func TestPayReturnsRetryableErrorIfLedgerReadFails(t *testing.T) {
	t.Parallel()
	_, _, err := Steps{World: unreadableLate{}}.Pay(t.Context(), &Order{State: Paying}, &PayRequest{Provider: "sandbox"})
	if _, final := errors.AsType[*IllegalTransition](err); final || !errors.Is(err, errUnavailable) {
		t.Errorf("got %v, want only the ledger's error", err)
	}
}
