package events

import (
	"encoding/json"
	"net/http"
	"strconv"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

// ChangesAtOnce is the page size of an event's audit log.
const ChangesAtOnce = 200

// ChangeDoc is one entry of the audit log.
type ChangeDoc struct {
	ID      int64  `json:"id"`
	At      string `json:"at"`
	Actor   string `json:"actor"`
	Key     string `json:"key"`
	Action  string `json:"action"`
	Subject string `json:"subject"`
	Detail  string `json:"detail,omitempty"`
	Address string `json:"address,omitempty"`
}

// ChangesDoc is one page of an event's audit log.
type ChangesDoc struct {
	Changes []ChangeDoc `json:"changes"`
	Next    int64       `json:"next"`
	More    bool        `json:"more"`
}

// ListChanges handles GET /v1/events/{ev}/changes.
func (s *Server) ListChanges(w http.ResponseWriter, r *http.Request) error {
	ev, _, err := s.EventForKey(r, rest.ScopeOrganiser)
	if err != nil {
		return err
	}
	var after int64
	if text := r.URL.Query().Get("after"); text != "" {
		if after, err = strconv.ParseInt(text, 10, 64); err != nil || after < 0 {
			return problem.New(problem.Malformed,
				"The parameter after must be an entry ID: use next from the previous response.")
		}
	}
	changes, err := s.Node.AuditOf(r.Context(), ev.Number, after, ChangesAtOnce+1)
	if err != nil {
		return err
	}
	doc := ChangesDoc{Changes: []ChangeDoc{}, Next: after, More: len(changes) > ChangesAtOnce}
	for _, c := range changes[:min(len(changes), ChangesAtOnce)] {
		doc.Next = c.ID
		var detail rest.AuditDetail
		_ = json.Unmarshal(c.Detail, &detail) // entries from other programs have another format and no key
		doc.Changes = append(doc.Changes, ChangeDoc{ID: c.ID, At: rest.FormatTime(c.At), Actor: c.Actor, Key: detail.Key,
			Action: c.Action, Subject: c.Subject, Detail: detail.Detail, Address: c.From})
	}
	return rest.WriteJSON(w, http.StatusOK, doc)
}
