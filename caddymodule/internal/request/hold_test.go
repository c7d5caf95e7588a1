package request

import (
	"net/http/httptest"
	"testing"
)

func TestOnlyHoldsNeedAPass(t *testing.T) {
	t.Parallel()
	for path, needs := range map[string]bool{
		"/v1/events/arena/holds": true, "/v1//events/arena/./holds/": true,
		"/V1/events/arena/Holds": true,
		"/v1/webhooks/sandbox":   false, "/v1/orders/ord_1/payments": false, "/v1/holds/hold_1/order": false,
		"/v1/events/arena/checkins": false,
	} {
		r := httptest.NewRequest("POST", path, nil)
		if got := HoldEvent(r) != ""; got != needs {
			t.Errorf("POST %s: %v", path, got)
		}
		r.Header.Set("Authorization", "Bearer key")
		if HoldEvent(r) != "" {
			t.Errorf("POST %s with an API key needs a pass", path)
		}
		if HoldEvent(httptest.NewRequest("GET", path, nil)) != "" {
			t.Errorf("GET %s needs a pass", path)
		}
	}
}
