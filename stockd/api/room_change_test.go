package api

import (
	"fmt"
	"testing"
	"time"

	"ticketrush/stockd/internal/rest"
)

// Successful changes need an edge, and are tested in test/browser.
func TestRoomChangeValidation(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	ops := c.key("ops", "", time.Time{}, rest.ScopeOps)
	for _, body := range []string{
		`{"action":"end","reason":"x"}`, `{"action":"rate","reason":"x"}`, `{"action":"pause","rate":5,"reason":"x"}`,
		`{"action":"rate","rate":0,"reason":"x"}`, `{"action":"rate","rate":100001,"reason":"x"}`,
		`{"action":"rate","max_active":0,"reason":"x"}`, `{"action":"pause"}`,
		`{"action":"passthrough","rate":5,"reason":"x"}`,
		fmt.Sprintf(`{"action":"pause","reason":"%0301d"}`, 0),
	} {
		c.do(0, "POST", "/v1/rooms/none/changes", body, ops).want(t, 422, "invalid")
	}
	c.do(0, "POST", "/v1/rooms/none/changes", `{"action":"rate","rate":0.5,"reason":"x"}`, ops).want(t, 404, "not-found")
}
