package page

import (
	"encoding/json"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"sync"

	lru "github.com/hashicorp/golang-lru/v2"

	languages "ticketrush/stockd/locale"
)

// DefaultLocale is used if the visitor accepts none of Locales.
const DefaultLocale = "en"

// Locales are the languages of the page, the default first.
var Locales = func() (names []string) {
	for _, l := range languages.All {
		names = append(names, string(l))
	}
	return names
}()

// localeCache maps Accept-Language headers to locales. Parsing one costs as much as serving a cached page, and visitors
// send few distinct values. The cache is bounded because clients control its keys.
var localeCache = sync.OnceValue(func() *lru.Cache[string, string] {
	c, err := lru.New[string, string](256)
	if err != nil {
		panic(err) // only for a size below 1
	}
	return c
})

// PickLocale returns the best match in Locales for an Accept-Language header, or DefaultLocale if the header is
// malformed or too long.
func PickLocale(header string) string {
	if header == "" || len(header) > languages.WishMax {
		return DefaultLocale
	}
	name, ok := localeCache().Get(header)
	if !ok {
		name = string(languages.Match(header))
		localeCache().Add(header, name)
	}
	return name
}

// locale maps the keys of locales/en.json to translated messages.
type locale map[string]string

func loadLocales(files source) (map[string]locale, error) {
	out := make(map[string]locale, len(Locales))
	sources := []source{{}}
	if files.dir != "" {
		sources = append(sources, files)
	}
	for _, name := range Locales {
		// An override may be partial, so merge it over the built-in messages.
		l := locale{}
		for _, from := range sources {
			body, err := from.read("locales/" + name + ".json")
			if err != nil {
				return nil, fmt.Errorf("read the locale %s: %w", name, err)
			}
			var texts locale
			if err := json.Unmarshal(body, &texts); err != nil {
				return nil, fmt.Errorf("locales/%s.json: %w", name, err)
			}
			maps.Copy(l, texts)
		}
		out[name] = l
	}
	return out, nil
}

// number formats n with the language's thousands separator.
func (l locale) number(n int64) string {
	digits := strconv.FormatInt(n, 10)
	var b strings.Builder
	for i, c := range digits {
		if i > 0 && (len(digits)-i)%3 == 0 {
			b.WriteString(l["group"])
		}
		b.WriteRune(c)
	}
	return b.String()
}

// wait formats an estimated wait as a range, so that it does not look exact. static/line.js uses the same rules.
func (l locale) wait(seconds int64) string {
	switch {
	case seconds <= 0:
		return l["wait_unknown"]
	case seconds < 60:
		return l["wait_short"]
	case seconds >= 90*60:
		return strings.ReplaceAll(l["wait_hours"], "{n}", l.number(seconds/3600))
	}
	low, high := waitBand(seconds)
	return strings.NewReplacer("{a}", l.number(low), "{b}", l.number(high)).Replace(l["wait_band"])
}

// valid formats the TTL of a place, rounded down.
func (l locale) valid(seconds int64) string {
	if seconds < 2*3600 {
		return strings.ReplaceAll(l["valid_minutes"], "{n}", l.number(seconds/60))
	}
	return strings.ReplaceAll(l["valid_hours"], "{n}", l.number(seconds/3600))
}

// roundWait returns the shortest wait that is displayed in the same way as the given number of seconds.
func roundWait(seconds int64) int64 {
	switch {
	case seconds < 60:
		return min(max(seconds, 0), 1)
	case seconds >= 90*60:
		return max(seconds/3600*3600, 90*60)
	}
	low, _ := waitBand(seconds)
	return low * 60
}

// waitBand returns the range of minutes that contains a wait. Longer waits get wider ranges.
func waitBand(seconds int64) (low, high int64) {
	minutes := seconds / 60
	step := int64(2)
	switch {
	case minutes >= 30:
		step = 15
	case minutes >= 10:
		step = 5
	}
	low = minutes / step * step
	return max(low, 1), low + step
}

// roundCount rounds a number of 200 or more down to its two or three leading digits, so that it does not look exact.
func roundCount(n int64) int64 {
	unit := int64(1)
	for n/unit >= 200 {
		unit *= 10
	}
	return n / unit * unit
}
