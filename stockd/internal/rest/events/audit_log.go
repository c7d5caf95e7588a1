package api

import (
	"encoding/json"
	"net/http"
	"strconv"
)

// changesAtOnce is how many entries of the audit log are in one answer.
const changesAtOnce = 200

type changeDoc struct {
	ID      int64  `json:"id"`
	At      string `json:"at"`
	Actor   string `json:"actor"`
	Key     string `json:"key"`
	Action  string `json:"action"`
	Subject string `json:"subject"`
	Detail  string `json:"detail,omitempty"`
	Address string `json:"address,omitempty"`
}

type changesDoc struct {
	Changes []changeDoc `json:"changes"`
	Next    int64       `json:"next"`
	More    bool        `json:"more"`
}

func (s *server) getChanges(w http.ResponseWriter, r *http.Request) error {
	ev, _, err := s.eventForKey(r, scopeOrganiser)
	if err != nil {
		return err
	}
	var after int64
	if text := r.URL.Query().Get("after"); text != "" {
		if after, err = strconv.ParseInt(text, 10, 64); err != nil || after < 0 {
			return refuse(kindMalformed, "The parameter after is no number of an entry: send next of the last answer.")
		}
	}
	changes, err := s.Node.AuditOf(r.Context(), ev.Number, after, changesAtOnce+1)
	if err != nil {
		return err
	}
	doc := changesDoc{Changes: []changeDoc{}, Next: after, More: len(changes) > changesAtOnce}
	for _, c := range changes[:min(len(changes), changesAtOnce)] {
		doc.Next = c.ID
		var said auditDetail
		_ = json.Unmarshal(c.Detail, &said) // other programs wrote something else, and name no key
		doc.Changes = append(doc.Changes, changeDoc{ID: c.ID, At: stamp(c.At), Actor: c.Actor, Key: said.Key,
			Action: c.Action, Subject: c.Subject, Detail: said.Detail, Address: c.From})
	}
	return answer(w, http.StatusOK, doc)
}
