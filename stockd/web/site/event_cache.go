package site

import (
	"context"
	"errors"
	"reflect"
	"regexp"
	"time"
)

const (
	eventTTL  = 5 * time.Second
	eventsMax = 256 // cached events
	// lookupsPerSecond limits the API requests for previews and for events that are neither cached nor listed. Missing
	// events are not cached, so that a new event is reachable at once.
	lookupsPerSecond = 20
)

var (
	// eventName matches a slug or an event ID.
	eventName = regexp.MustCompile(`^([a-z0-9][a-z0-9-]{0,62}|evt_[0-9a-f-]{36})$`)

	errTooManyLookups = errors.New("too many lookups of unknown events")
)

// keepIfEqual returns previous if it equals next. Rendered pages are cached by the address of their data, so they stay
// valid.
func keepIfEqual[T any](previous, next *T) *T {
	if reflect.DeepEqual(previous, next) {
		return previous
	}
	return next
}

// homeEvent returns the event of Config.Event. It is empty if there is none, or until the API has returned it. If a
// reload fails, the cached event is kept.
func (s *shop) homeEvent(ctx context.Context) *event {
	known, maxAge := s.home.value.Load(), eventTTL
	if s.cfg.API == "" || s.cfg.Event == "" {
		return known
	}
	if known.Document == nil {
		maxAge = 0
	}
	return s.home.get(maxAge, func(previous *event) *event {
		e, err := s.fetchEvent(ctx, s.cfg.Event, "")
		if err != nil {
			return previous
		}
		if s.cfg.AllEvents {
			e.Others = s.otherEvents(ctx, e.ID)
		}
		return keepIfEqual(previous, &e)
	})
}

// findEvent returns a public event by its slug or ID. It returns errNotFound if there is none, or if it sells goods.
func (s *shop) findEvent(ctx context.Context, name string) (*event, error) {
	if !eventName.MatchString(name) {
		return nil, errNotFound
	}
	entry, ok := s.events.Get(name)
	if !ok {
		added, err, _ := s.firstLoads.Do(name, func() (any, error) { return s.addEvent(ctx, name) })
		if err != nil {
			return nil, err
		}
		entry = added.(*cached[event])
	}
	e := entry.get(eventTTL, func(previous *event) *event {
		switch e, err := s.fetchEvent(ctx, name, ""); {
		case errors.Is(err, errNotFound):
			s.events.Remove(name) // it is a draft again
			return nil
		case err != nil:
			return previous
		default:
			return keepIfEqual(previous, &e)
		}
	})
	if e == nil || e.Goods {
		return nil, errNotFound
	}
	return e, nil
}

// addEvent loads an event into the cache. Listed events are exempt from the rate limit, so that requests for unknown
// slugs cannot lock them out.
func (s *shop) addEvent(ctx context.Context, name string) (*cached[event], error) {
	if !s.lookups.allow() && !s.isListed(ctx, name) {
		return nil, errTooManyLookups
	}
	e, err := s.fetchEvent(ctx, name, "")
	if err != nil {
		return nil, err
	}
	entry := &cached[event]{loadedAt: time.Now()}
	entry.value.Store(&e)
	s.events.Add(name, entry)
	return entry, nil
}
