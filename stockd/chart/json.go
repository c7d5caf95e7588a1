package chart

import (
	"bytes"
	"encoding/json"
	"strconv"

	"ticketrush/internal/jsonscan"
)

// jsonLimits bounds the JSON input. It allows SeatsMax seats that each have a position or flags.
var jsonLimits = jsonscan.Limits{Depth: 32, Containers: 3 * SeatsMax, Fields: 1000, Token: 4 << 20}

// rawObject and rawList hold valid JSON that is decoded lazily, one level at a time, so that unknown fields and
// rejected lists use no extra memory.
type (
	rawObject []byte
	rawList   []byte
)

// jsonValue returns valid JSON as a rawObject, rawList, string, float64, bool or nil.
func jsonValue(text []byte) any {
	switch text[0] {
	case '{':
		return rawObject(text)
	case '[':
		return rawList(text)
	case '"':
		return jsonString(text)
	case 't', 'f':
		return text[0] == 't'
	case 'n':
		return nil
	}
	number, _ := strconv.ParseFloat(string(text), 64) // overflows to infinity, which callers reject
	return number
}

func jsonString(text []byte) string {
	if bytes.IndexByte(text, '\\') < 0 {
		return string(text[1 : len(text)-1])
	}
	var s string
	_ = json.Unmarshal(text, &s) // already validated
	return s
}

// asObject returns the fields of value, and false if it is not an object.
func asObject(value any) (map[string]any, bool) {
	raw, ok := value.(rawObject)
	if !ok {
		decoded, ok := value.(map[string]any) // the root is already decoded
		return decoded, ok
	}
	fields := map[string]any{}
	var name []byte
	for child := range jsonscan.Children(raw) {
		if name == nil {
			name = child
		} else {
			fields[jsonString(name)], name = jsonValue(child), nil
		}
	}
	return fields, true
}

// asList returns the items and length of value, and false if it is not a list. items is nil if the length exceeds
// limit.
func asList(value any, limit int) (items []any, length int, ok bool) {
	raw, ok := value.(rawList)
	if !ok {
		return nil, 0, false
	}
	items = []any{}
	for child := range jsonscan.Children(raw) {
		if length++; length <= limit {
			items = append(items, jsonValue(child))
		}
	}
	if length > limit {
		return nil, length, true
	}
	return items, length, true
}
