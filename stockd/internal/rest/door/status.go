package door

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

// Counting reads all scans of an event. For an event with more than largeEvent tickets, a node reuses the result for
// statusTTL.
const (
	largeEvent = 2000
	statusTTL  = 5 * time.Second
)

type statusDoc struct {
	Rehearsal     bool          `json:"rehearsal"`
	Tickets       int32         `json:"tickets"`
	Admitted      int32         `json:"admitted"`
	Inside        int32         `json:"inside"`
	DoubleEntries int32         `json:"double_entries"`
	Conflicts     []conflictDoc `json:"conflicts"`

	countedAt time.Time
}

// GetStatus handles GET /v1/door/status and GET /v1/events/{ev}/door/status.
func (s *Server) GetStatus(w http.ResponseWriter, r *http.Request) error {
	by, err := s.scanner(r)
	if err != nil {
		return err
	}
	switch rehearsal := r.URL.Query().Get("rehearsal"); {
	case by.link != nil, rehearsal == "", rehearsal == "false":
	case rehearsal == "true":
		by.scope = scopeOf(by.event, true)
	default:
		return problem.InvalidField("rehearsal", "Must be true or false.")
	}
	key := fmt.Sprint(by.scope.Event, by.scope.Rehearsal)
	count := func() (any, error) {
		doc, err := s.count(r.Context(), by)
		if err == nil {
			s.statuses.Add(key, doc)
		}
		return doc, err
	}
	var doc any
	switch last, _ := s.statuses.Get(key); {
	case last.Tickets <= largeEvent:
		doc, err = count()
	case s.Now().Sub(last.countedAt) < statusTTL:
		doc = last
	default:
		doc, err, _ = s.counting.Do(key, count)
	}
	if err != nil {
		return err
	}
	return rest.WriteJSON(w, http.StatusOK, doc)
}

func (s *Server) count(ctx context.Context, by *scanner) (statusDoc, error) {
	status, err := s.Door.Status(ctx, by.scope, s.Now())
	if err != nil {
		return statusDoc{}, err
	}
	conflicts, err := s.describeConflicts(ctx, by.event, status.Conflicts)
	return statusDoc{by.scope.Rehearsal, status.Tickets, status.Admitted, status.Inside, status.DoubleEntries, conflicts,
		s.Now()}, err
}
