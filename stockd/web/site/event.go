package site

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"time"

	"ticketrush/stockd/locale"
)

const (
	eventTTL     = 5 * time.Second
	eventTimeout = 2 * time.Second
)

// event holds the event's fields that are rendered on the server.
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
	Goods       bool      `json:"goods"`
	State       string    `json:"state"`
	CancelledAt string    `json:"cancelled_at"`
	// Document is the API's raw response to a request without a sale code or API key.
	Document json.RawMessage `json:"-"`
}

// Over reports whether the sale has ended.
func (e event) Over() bool { return e.State == "closed" || e.CancelledAt != "" }

// When formats the event's date in the venue's time zone. It returns "" if the event has not been loaded.
func (e event) When(l locale.Language) string {
	zone, err := time.LoadLocation(e.TimeZone)
	if err != nil || e.StartsAt.IsZero() {
		return ""
	}
	return l.When(e.StartsAt.In(zone), e.EndsAt)
}

// currentSnapshot returns the rendered pages for the cached event. If the event is not cached or is older than
// eventTTL, one request reloads it from the API while concurrent requests use the cache without waiting. If the reload
// fails, the cache is kept.
func (s *shop) currentSnapshot(ctx context.Context) *snapshot {
	if s.cfg.API == "" || !s.refreshMu.TryLock() {
		return s.latest.Load()
	}
	defer s.refreshMu.Unlock()
	known := s.latest.Load().view.About.Document
	if known == nil || time.Since(s.refreshedAt) >= eventTTL {
		if e, ok := s.fetchEvent(ctx); ok && !bytes.Equal(e.Document, known) {
			s.latest.Store(newSnapshot(s.cfg, e))
		}
		s.refreshedAt = time.Now()
	}
	return s.latest.Load()
}

func (s *shop) fetchEvent(ctx context.Context) (e event, ok bool) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), eventTimeout)
	defer cancel()
	res, err := s.api.do(ctx, apiRequest{path: "/v1/events/" + s.cfg.Event})
	e.Document = res.body
	ok = err == nil && res.status == http.StatusOK && json.Unmarshal(e.Document, &e) == nil
	return e, ok
}
