package admin

import (
	"net/http"
	"strconv"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

type retryBody struct {
	ID  *int64 `json:"id,omitempty"`
	All bool   `json:"all,omitempty"`
}

type retryDoc struct {
	Due int64 `json:"due"`
}

// RetryOutbox handles POST /admin/outbox/retry. It requeues the outbox jobs that have exhausted their retries. It is
// idempotent, so it needs no Idempotency-Key.
func (s *Server) RetryOutbox(w http.ResponseWriter, r *http.Request) error {
	key, err := s.RequireOperatorKey(r, rest.ScopeOps)
	if err != nil {
		return err
	}
	var body retryBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	if (body.ID == nil) != body.All || body.ID != nil && *body.ID <= 0 {
		var f problem.FieldErrors
		f.Add("/id", "Send either the positive ID of one call, or all: true.")
		return problem.Validation(f...)
	}
	id, name := int64(0), "all"
	if body.ID != nil {
		id, name = *body.ID, strconv.FormatInt(*body.ID, 10)
	}
	n, err := s.Node.OutboxRetry(r.Context(), s.Now(), id)
	if err != nil {
		return err
	}
	if n == 0 && id != 0 {
		return problem.New(problem.NotFound, "No pending call has this ID: it has completed or never existed.")
	}
	s.Audit(r, key, "outbox.retry", name, strconv.FormatInt(n, 10)+" calls")
	return rest.WriteJSON(w, http.StatusOK, retryDoc{Due: n})
}
