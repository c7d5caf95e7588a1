package steps

import (
	"context"

	"github.com/google/uuid"
)

// Deprecated: Use PayRequest.
type Wish = PayRequest

// Deprecated: Use Reversal.
type Back = Reversal

// Deprecated: Use AfterPaymentEvent.
func (s Steps) Told(ctx context.Context, fact int16, order uuid.UUID) {
	s.AfterPaymentEvent(ctx, fact, order)
}
