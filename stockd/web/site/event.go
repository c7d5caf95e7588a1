package site

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"time"

	"ticketrush/stockd/locale"
)

const (
	eventFresh  = 5 * time.Second
	eventWithin = 2 * time.Second
	answerMax   = 1 << 20 // bytes of an answer of the API
)

// event has what the HTML says about the event before any script runs.
type event struct {
	Name        string    `json:"name"`
	Venue       string    `json:"venue"`
	Description string    `json:"description"`
	Picture     string    `json:"picture"`
	StartsAt    time.Time `json:"starts_at"`
	EndsAt      time.Time `json:"ends_at"`
	TimeZone    string    `json:"time_zone"`
	Types       []string  `json:"types"`
	Mail        bool      `json:"mail"`
	State       string    `json:"state"`
	CancelledAt string    `json:"cancelled_at"`
	// Document is the API's whole answer to a visitor without a code or key.
	Document json.RawMessage `json:"-"`
}

// Over reports whether the sale has ended.
func (e event) Over() bool { return e.State == "closed" || e.CancelledAt != "" }

// When returns the event's date at its venue, or "" while the event is not known.
func (e event) When(l locale.Language) string {
	zone, err := time.LoadLocation(e.TimeZone)
	if err != nil || e.StartsAt.IsZero() {
		return ""
	}
	return l.When(e.StartsAt.In(zone), e.EndsAt)
}

// current returns the pages for the latest known event. One request at a time asks the API if the event is unknown or
// older than eventFresh; no other waits for it. The pages stay as they are while the API does not answer.
func (s *shop) current(ctx context.Context) *snapshot {
	if s.cfg.API == "" || !s.asking.TryLock() {
		return s.latest.Load()
	}
	defer s.asking.Unlock()
	known := s.latest.Load().view.About.Document
	if known == nil || time.Since(s.asked) >= eventFresh {
		if e, ok := s.readEvent(ctx); ok && !bytes.Equal(e.Document, known) {
			s.latest.Store(newSnapshot(s.cfg, e))
		}
		s.asked = time.Now()
	}
	return s.latest.Load()
}

func (s *shop) readEvent(ctx context.Context) (e event, ok bool) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), eventWithin)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.cfg.API+"/v1/events/"+s.cfg.Event, nil)
	if err != nil {
		return e, false
	}
	answer, err := s.client.Do(request)
	if err != nil {
		return e, false
	}
	defer answer.Body.Close()
	e.Document, err = io.ReadAll(io.LimitReader(answer.Body, answerMax))
	ok = err == nil && answer.StatusCode == http.StatusOK && json.Unmarshal(e.Document, &e) == nil
	return e, ok
}
