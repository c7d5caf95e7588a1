// Package feed serves the feed of changes to holds, orders, refunds and stock.
package feed

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"ticketrush/stockd/internal/feed"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

const (
	limitDefault = 100
	limitMax     = 1000
	waitMax      = 20 // seconds; the same as for the long polls of orders
)

// Server handles the requests for the feed.
type Server struct {
	*rest.Shared
	feed *feed.Service
}

// New returns a server. If service is nil, it reports that the feed is disabled.
func New(shared *rest.Shared, service *feed.Service) *Server { return &Server{shared, service} }

// PageDoc is the JSON form of a page.
type PageDoc struct {
	Entries []feed.Entry `json:"entries"`
	Next    string       `json:"next"`
	More    bool         `json:"more"`
}

func pageDoc(p feed.Page) PageDoc {
	return PageDoc{Entries: p.Entries, Next: p.Next.String(), More: p.More}
}

// ReadFeed handles GET /v1/feed.
func (s *Server) ReadFeed(w http.ResponseWriter, r *http.Request) error {
	key, err := s.RequireKey(r, rest.ScopeSell)
	if err != nil {
		return err
	}
	q, wait, err := s.parseQuery(r.URL.RawQuery, key)
	if err != nil {
		return err
	}
	if s.feed == nil {
		return feedProblem(feed.ErrDisabled)
	}
	page, err := s.feed.Read(r.Context(), q)
	if err != nil {
		return feedProblem(err)
	}
	if wait == 0 || len(page.Entries) > 0 || page.More {
		return rest.WriteJSON(w, http.StatusOK, pageDoc(page))
	}
	// Sending the headers frees the request's load shedding slot, and keeps edges from taking the wait for a timeout.
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Accel-Buffering", "no") // nginx would hold the headers back
	w.WriteHeader(http.StatusOK)
	_ = http.NewResponseController(w).Flush() // fails if the client is gone, and so does the write below
	text, err := json.Marshal(pageDoc(s.awaitEntries(r, q, page, wait)))
	w.Write(text)
	return err
}

// awaitEntries returns the first page with entries that follows an empty page. After the wait or an error, it returns
// the last empty page; the client's next request then gets the error.
func (s *Server) awaitEntries(r *http.Request, q feed.Query, page feed.Page, wait time.Duration) feed.Page {
	waiting, cancel := context.WithTimeout(r.Context(), wait)
	defer cancel()
	for len(page.Entries) == 0 && s.feed.Await(waiting, page.Next) {
		q.After = page.Next
		next, err := s.feed.Read(r.Context(), q)
		if err == nil && len(next.Entries) > 0 {
			_, err = s.RequireKey(r, rest.ScopeSell) // it may have been revoked during the wait
		}
		if err != nil || next.Next.Seq == page.Next.Seq {
			break
		}
		page = next
	}
	return page
}

func (s *Server) parseQuery(raw string, key rest.Key) (q feed.Query, wait time.Duration, err error) {
	values, err := url.ParseQuery(raw)
	if err != nil { // a dropped cursor would restart the feed
		return q, 0, problem.New(problem.Malformed, "The query string is not validly encoded.")
	}
	var f problem.FieldErrors
	for _, name := range []string{"after", "event", "limit", "wait_s"} {
		if len(values[name]) > 1 {
			f.Add(name, "Must be given only once.")
		}
	}
	q = feed.Query{After: feed.Oldest, Organiser: key.Organiser,
		Limit: parseNumber(values, "limit", 1, limitMax, limitDefault, &f)}
	wait = time.Duration(parseNumber(values, "wait_s", 0, waitMax, 0, &f)) * time.Second
	if after := values.Get("after"); after == "now" {
		q.After = feed.Newest
	} else if values.Has("after") {
		if q.After, err = feed.ParseCursor(after); err != nil {
			f.Add("after", "Must be now, or an unchanged cursor from the feed. Omit it to start at the oldest entry.")
		}
	}
	if values.Has("type") {
		q.Types = parseTypes(strings.Join(values["type"], ","), &f)
	}
	if len(f) > 0 {
		return q, 0, problem.Validation(f...)
	}
	if values.Has("event") {
		ev, ok := s.EventByName(values.Get("event"))
		if !ok {
			return q, 0, problem.New(problem.NotFound, "No event has the ID or slug in the parameter event.")
		} else if !key.CoversEvent(ev) {
			return q, 0, key.WrongOrganiser()
		}
		q.Event = ev.Number
	}
	return q, wait, nil
}

func parseNumber(values url.Values, name string, lo, hi, otherwise int32, f *problem.FieldErrors) int32 {
	if !values.Has(name) {
		return otherwise
	}
	n, err := strconv.ParseInt(values.Get(name), 10, 32)
	if err != nil || int32(n) < lo || int32(n) > hi {
		f.Add(name, "Must be a whole number from %d to %d.", lo, hi)
	}
	return int32(n)
}

func parseTypes(list string, f *problem.FieldErrors) (types []string) {
	for pattern := range strings.SplitSeq(list, ",") {
		matches := feed.MatchTypes(pattern)
		if len(matches) == 0 {
			f.Add("type", "Must list groups such as order.*, or these types: %s.", strings.Join(feed.Types, ", "))
			return nil
		}
		types = append(types, matches...)
	}
	slices.Sort(types)
	return slices.Compact(types)
}

func feedProblem(err error) error {
	const resume = "Get a new cursor with after=now, compare your records with the orders, and continue from that cursor."
	switch {
	case errors.Is(err, feed.ErrDisabled):
		return problem.New(problem.FeedDisabled, "The operator enables the feed with the setting feed = true.")
	case errors.Is(err, feed.ErrForeign):
		return problem.InvalidField("after", "The cursor belongs to another installation. Check the API's address.")
	case errors.Is(err, feed.ErrExpired):
		return problem.New(problem.CursorExpired, "Entries after this cursor have been deleted. "+resume)
	case errors.Is(err, feed.ErrReset):
		return problem.New(problem.FeedReset, "The ledger was restored or has lost commits since this cursor was issued, "+
			"so changes that you have read may be undone. "+resume)
	}
	return fmt.Errorf("read the feed: %w", err)
}
