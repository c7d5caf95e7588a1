package api

import "testing"

// Operators can retry one dead outbox call by its ID, or all of them.
func TestOutboxRetry(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ops := bearerKey(opsKey)
	w.node.calls = map[int64]bool{3: true, 5: true}
	w.do("POST", "/admin/outbox/retry", `{"all":true}`).want(t, 401, "unauthorized")
	for _, bad := range []string{`{}`, `{"id":0}`, `{"id":-1}`, `{"id":3,"all":true}`} {
		w.do("POST", "/admin/outbox/retry", bad, ops).want(t, 422, "invalid")
	}
	w.do("POST", "/admin/outbox/retry", `{"id":3}`, ops).want(t, 200, "")
	w.do("POST", "/admin/outbox/retry", `{"id":3}`, ops).want(t, 404, "not-found")
	w.do("POST", "/admin/outbox/retry", `{"all":true}`, ops).want(t, 200, "")
	w.do("POST", "/admin/outbox/retry", `{"all":true}`, ops).want(t, 200, "") // succeeds with nothing to retry
	if len(w.node.calls) != 0 {
		t.Errorf("calls %v were not retried", w.node.calls)
	}
	if n := len(w.node.audits); n != 3 {
		t.Errorf("the audit log has %d entries, want 3", n)
	}
}
