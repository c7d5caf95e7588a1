package upstream

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/caddyserver/caddy/v2"
	lru "github.com/hashicorp/golang-lru/v2"

	"ticketrush/room"
)

// countsMax limits the cached responses. Only existing events are cached, so clients cannot evict entries with invented
// names.
const countsMax = 1024

// supplyTTL is the age after which an event's availability is treated as unknown, rather than as zero.
const supplyTTL = 60 * time.Second

// shared keeps the process-wide cache of availability responses across configuration reloads.
var shared = caddy.NewUsagePool()

const sharedKey = "counts"

// SharedCounts returns the process-wide cache of availability responses. The caller must call Release.
func SharedCounts() (*Counts, error) {
	value, _, err := shared.LoadOrNew(sharedKey, func() (caddy.Destructor, error) { return newCounts() })
	if err != nil {
		return nil, err
	}
	return value.(*Counts), nil
}

// Release drops the reference that SharedCounts acquired.
func (*Counts) Release() error {
	_, err := shared.Delete(sharedKey)
	return err
}

// Counts caches availability responses. It uses a plain LRU with timestamps, because the expirable LRU would leak a
// goroutine per reload.
type Counts struct {
	responses *lru.Cache[string, *cachedResponse]
	byOrigin  *lru.Cache[string, *cachedResponse] // separate, so that invented origins cannot evict responses
	events    *lru.Cache[string, availability]
	flights   flights // coalesces concurrent requests for the same key
}

// originKeyPrefix starts the cache key of a request with an Origin header. Other keys start with a slash.
const originKeyPrefix = "origin "

// cacheFor returns the cache that stores key.
func (c *Counts) cacheFor(key string) *lru.Cache[string, *cachedResponse] {
	if strings.HasPrefix(key, originKeyPrefix) {
		return c.byOrigin
	}
	return c.responses
}

// cachedResponse is an immutable cached availability response.
type cachedResponse struct {
	at          time.Time
	contentType string
	etag        string
	body        []byte
	cors        http.Header
}

type availability struct {
	at         time.Time
	supply     room.Supply
	sections   []Left
	categories []Left
	// held tickets by name, of the listed sections and categories that have any
	heldBySection, heldByCategory map[string]int64
}

// Left is the number of available tickets in a section, an area or a price category.
type Left struct {
	Name string `json:"name"`
	Left int64  `json:"left"`
}

// sectionsMax limits the sections, and separately the categories, that the waiting page shows for an event.
const sectionsMax = 200

func newCounts() (*Counts, error) {
	answers, err := lru.New[string, *cachedResponse](countsMax)
	if err != nil {
		return nil, err
	}
	byOrigin, err := lru.New[string, *cachedResponse](countsMax)
	if err != nil {
		return nil, err
	}
	events, err := lru.New[string, availability](countsMax)
	if err != nil {
		return nil, err
	}
	return &Counts{responses: answers, byOrigin: byOrigin, events: events}, nil
}

// Destruct implements caddy.Destructor; there is nothing to close.
func (*Counts) Destruct() error { return nil }

// Supply returns an event's remaining tickets, or nil if they are unknown.
func (c *Counts) Supply(event string) *room.Supply {
	l, ok := c.events.Get(event)
	if !ok || time.Since(l.at) > supplyTTL {
		return nil
	}
	return &l.supply
}

// Left returns an event's number of available tickets, or nil if it is unknown.
func (c *Counts) Left(event string) *int64 {
	if s := c.Supply(event); s != nil {
		return &s.Left
	}
	return nil
}

// Parts returns an event's available tickets by section and by price category, or nil if they are unknown.
func (c *Counts) Parts(event string) (sections, categories []Left) {
	if c.Supply(event) == nil {
		return nil, nil
	}
	l, _ := c.events.Get(event)
	return l.sections, l.categories
}

// HeldParts returns an event's held tickets by section and by price category. Callers must not modify the maps.
func (c *Counts) HeldParts(event string) (sections, categories map[string]int64) {
	if c.Supply(event) == nil {
		return nil, nil
	}
	l, _ := c.events.Get(event)
	return l.heldBySection, l.heldByCategory
}

// add counts a segment's free and held seats; a section may have several segments.
func (l *availability) add(section string, free, held int64) {
	if i := slices.IndexFunc(l.sections, func(s Left) bool { return s.Name == section }); i >= 0 {
		l.sections[i].Left += free
	} else if section != "" && len(l.sections) < sectionsMax {
		l.sections = append(l.sections, Left{section, free})
	} else {
		return
	}
	if held > 0 {
		l.heldBySection[section] += held
	}
}

// releasedOneIn estimates how many held tickets will go back on sale: one in this many, rounded up.
const releasedOneIn = 10

// recordAvailability updates an event's counts from the body of an availability response.
func (c *Counts) recordAvailability(event string, body []byte, at time.Time) {
	var doc struct {
		State    string `json:"state"`
		WithCode int64  `json:"with_code"`
		Totals   struct {
			Capacity int64  `json:"capacity"`
			Free     *int64 `json:"free"`
			Held     int64  `json:"held"`
			Sold     int64  `json:"sold"`
		} `json:"totals"`
		Segments []struct {
			Section string `json:"section"`
			Held    int64  `json:"held"`
			Free    int64  `json:"free"`
		} `json:"segments"`
		Categories []struct {
			Category string `json:"category"`
			Free     int64  `json:"free"`
		} `json:"categories"`
		HeldByCategory map[string]int64 `json:"held_by_category"`
	}
	if json.Unmarshal(body, &doc) != nil {
		return
	}
	if doc.State == "closed" { // free seats of a closed event cannot be bought
		c.events.Remove(event)
		return
	}
	if doc.Totals.Free != nil {
		t := doc.Totals
		l := availability{at: at, supply: room.Supply{
			Left: *t.Free, Held: t.Held, Returning: (t.Held + releasedOneIn - 1) / releasedOneIn,
			SoldOut: t.Capacity > 0 && t.Sold == t.Capacity && doc.WithCode == 0, WithCode: doc.WithCode,
		}, heldBySection: map[string]int64{}, heldByCategory: map[string]int64{}}
		for _, s := range doc.Segments {
			l.add(s.Section, s.Free, s.Held)
		}
		for _, k := range doc.Categories[:min(len(doc.Categories), sectionsMax)] {
			l.categories = append(l.categories, Left{k.Category, k.Free})
			if held := doc.HeldByCategory[k.Category]; held > 0 {
				l.heldByCategory[k.Category] = held
			}
		}
		c.events.Add(event, l)
	}
}
