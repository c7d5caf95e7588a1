package chaos

import (
	"testing"
	"time"

	"ticketrush/client/shop"
)

func TestOrderMayExpireOnlyAfterThePaymentDeadline(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		detail string
		took   time.Duration
		want   bool
	}{
		{"The order is expired.", paymentDeadline, true},
		{"The order is expired.", paymentDeadline - time.Second, false},
		{"The order is cancelled.", paymentDeadline, false},
	} {
		p := &shop.Problem{Type: "/problems/illegal-transition", Detail: c.detail}
		if got := expiredDuringCall(p, c.took); got != c.want {
			t.Errorf("%q after %v: got %t, want %t", c.detail, c.took, got, c.want)
		}
	}
}
