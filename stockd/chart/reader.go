package chart

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"ticketrush/stockd/textfile"
)

// reader extracts typed values from JSON and reports errors with their location.
type reader struct {
	report
	lenient bool           // ignore unknown fields and clean up names, for foreign formats
	totals  map[string]int // total list items read, by field name
}

// decode checks the size limits and parses body as a single JSON value.
func (r *reader) decode(body []byte) any {
	if len(body) > BodyMax {
		r.problem(nil, "the body has %d bytes, at most %d", len(body), BodyMax)
		return nil
	}
	body, err := textfile.Decode(body)
	if err != nil {
		r.problem(nil, "%v", err)
		return nil
	}
	if err := jsonLimits.Check(body); err != nil {
		r.problem(nil, "%v", err)
		return nil
	}
	if json.Valid(body) {
		value := jsonValue(bytes.TrimSpace(body))
		if root, ok := asObject(value); ok {
			return root
		}
		return value
	}
	decoder := json.NewDecoder(bytes.NewReader(body))
	if err = decoder.Decode(new(json.RawMessage)); err == nil {
		_, _ = decoder.Token() // moves the offset to the extra content
		err = errors.New("unexpected data after the chart")
	}
	offset := decoder.InputOffset()
	var syntax *json.SyntaxError
	if errors.As(err, &syntax) {
		offset = syntax.Offset
	} else if errors.Is(err, io.ErrUnexpectedEOF) {
		offset = int64(len(body))
	}
	line := 1 + bytes.Count(body[:min(offset, int64(len(body)))], []byte("\n"))
	r.problem(nil, "not JSON, near line %d: %v", line, err)
	return nil
}

// object returns the fields of an object. Unless r is lenient, it reports any field that is not in members.
func (r *reader) object(value any, loc *location, members ...string) map[string]any {
	object, ok := asObject(value)
	if !ok {
		r.problem(loc, "must be an object")
		return nil
	}
	if !r.lenient {
		for _, key := range sortedKeys(object) {
			if !slices.Contains(members, key) {
				r.problem(loc.member(key), "is an unknown field; valid fields are %s", strings.Join(members, ", "))
			}
		}
	}
	return object
}

func sortedKeys(object map[string]any) []string {
	keys := make([]string, 0, len(object))
	for key := range object {
		keys = append(keys, key)
	}
	slices.Sort(keys)
	return keys
}

// list returns the items of the list in the field key, or nil if it is missing or invalid.
func (r *reader) list(object map[string]any, loc *location, key string, limit int) []any {
	value, ok := object[key]
	if !ok || value == nil {
		return nil
	}
	list, length, ok := asList(value, limit)
	switch {
	case !ok:
		r.problem(loc.member(key), "must be a list")
		return nil
	case length > limit:
		r.problem(loc.member(key), "has %d items, at most %d", length, limit)
		return nil
	}
	if key == "seats" || key == "rows" || key == "blocks" { // rows and blocks cannot outnumber seats
		if r.totals == nil {
			r.totals = map[string]int{}
		}
		if r.totals[key] += length; r.totals[key] > SeatsMax {
			r.problem(loc.member(key), "raises the number of %s to %d, at most %d: divide the chart", key, r.totals[key],
				SeatsMax)
			return nil
		}
	}
	return list
}

// name returns the normalized name in the field key. It must have 1 to NameMax characters, no control characters, and
// no leading or trailing space.
func (r *reader) name(object map[string]any, loc *location, key string) string {
	value, ok := object[key]
	if !ok {
		r.problem(loc.member(key), "is missing")
		return ""
	}
	text, ok := value.(string)
	if !ok {
		r.problem(loc.member(key), "must be a string")
		return ""
	}
	if text = canonical(text); r.lenient {
		text = cleanName(text)
	}
	r.checkName(text, loc.member(key))
	return text
}

// optionalName is like name, but returns "" if the field is missing.
func (r *reader) optionalName(object map[string]any, loc *location, key string) string {
	if _, ok := object[key]; !ok {
		return ""
	}
	return r.name(object, loc, key)
}

func (r *report) checkName(text string, loc *location) {
	if why := nameProblem(text); why != "" {
		r.problem(loc, "%s", why)
	}
}

// nameProblem returns the reason why a name is invalid, or "" if it is valid.
func nameProblem(text string) string {
	switch n := utf8.RuneCountInString(text); {
	case n == 0:
		return "is empty"
	case n > NameMax:
		return fmt.Sprintf("has %d characters, at most %d", n, NameMax)
	case strings.TrimSpace(text) != text:
		return "begins or ends with a space"
	case strings.ContainsFunc(text, unicode.IsControl):
		return "has a control character"
	default:
		return ""
	}
}

// number returns the coordinate in the required field key.
func (r *reader) number(object map[string]any, loc *location, key string) float64 {
	value, ok := object[key]
	if !ok {
		r.problem(loc.member(key), "is missing")
		return 0
	}
	return r.coordinate(value, loc.member(key))
}

func (r *reader) coordinate(value any, loc *location) float64 {
	number, ok := value.(float64)
	if !ok {
		r.problem(loc, "must be a number")
		return 0
	}
	if math.Abs(number) > coordinateMax || math.IsNaN(number) {
		r.problem(loc, "is %g, beyond %g", number, coordinateMax)
		return 0
	}
	return number
}

// point returns the {x, y} object in the required field key.
func (r *reader) point(object map[string]any, loc *location, key string) Point {
	value, ok := object[key]
	if !ok {
		r.problem(loc.member(key), "is missing")
		return Point{}
	}
	loc = loc.member(key)
	members := r.object(value, loc, "x", "y")
	if members == nil {
		return Point{}
	}
	return Point{r.number(members, loc, "x"), r.number(members, loc, "y")}
}

// names returns the list of strings in the field key, normalized to NFC.
func (r *reader) names(object map[string]any, loc *location, key string, limit int) []string {
	var names []string
	for i, value := range r.list(object, loc, key, limit) {
		text, ok := value.(string)
		if !ok {
			r.problem(loc.member(key).item(i), "must be a string")
			continue
		}
		names = append(names, canonical(text))
	}
	return names
}
