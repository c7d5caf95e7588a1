package roomevents

import (
	"cmp"
	"fmt"
	"strings"
)

// PathForm describes a valid event path, for error messages.
const PathForm = "a path with one * as a whole segment, such as /buy/demo/*"

// slugMax is the length of the longest slug that stockd accepts.
const slugMax = 63

// Selector finds the event that a visitor waits for.
type Selector struct {
	prefix, suffix string // the event path before and after its *; prefix is empty if there is no event path
	fallback       string // the slug for requests that do not match the event path
}

// NewSelector returns a Selector for the room options event_path and event. Either may be empty.
func NewSelector(path, event string) (Selector, error) {
	if path == "" {
		return Selector{fallback: event}, nil
	}
	prefix, suffix, _ := strings.Cut(path, "*")
	if strings.Count(path, "*") != 1 || path[0] != '/' || !strings.HasSuffix(prefix, "/") ||
		suffix != "" && suffix[0] != '/' || strings.ContainsAny(path, "?#{} ") || strings.Contains(path, "//") {
		return Selector{}, fmt.Errorf("event_path %q: want %s", path, PathForm)
	}
	return Selector{prefix, strings.TrimSuffix(suffix, "/"), event}, nil
}

// Slug returns the segment of a request URI that matches the event path's *, or "" if the URI does not match.
func (s Selector) Slug(uri string) string {
	if s.prefix == "" {
		return ""
	}
	path, _, _ := strings.Cut(uri, "?")
	rest, ok := strings.CutPrefix(path, s.prefix)
	slug, _, _ := strings.Cut(rest, "/")
	rest, matches := strings.CutPrefix(rest[len(slug):], s.suffix)
	if !ok || !matches || rest != "" && rest[0] != '/' || len(slug) > slugMax {
		return ""
	}
	return slug
}

// Select returns the event with the given slug, or the room's default event if slug is empty. An event that the list
// lacks has the state "unknown". The result is nil if the data of the whole room applies instead.
//
// Without an event path the result is always nil, because the room may protect more than its default event.
func (s Selector) Select(l *List, slug string) *Event {
	if slug = cmp.Or(slug, s.fallback); s.prefix == "" || l == nil || slug == "" {
		return nil
	}
	return l.find(slug)
}

// Excludes reports whether an event, named by its slug or ID, is known to be outside the room. That takes an event
// path, and slugs for both the event and the default event, because the list has no IDs.
func (s Selector) Excludes(l *List, event string) bool {
	return s.prefix != "" && l != nil && l.bySlug[event] == nil && event != s.fallback &&
		!strings.HasPrefix(event, "evt_") && !strings.HasPrefix(s.fallback, "evt_")
}
