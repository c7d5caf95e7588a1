package config

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/BurntSushi/toml"
)

// decode parses TOML into c. It reports all unknown settings and invalid values, each with its line.
func (c *Config) decode(path string, text []byte) error {
	fields := map[string]reflect.Value{}
	forEachSetting(c, func(name string, field reflect.Value) { fields[name] = field })
	var values map[string]toml.Primitive
	meta, err := toml.Decode(string(text), &values)
	if parse, ok := errors.AsType[toml.ParseError](err); ok {
		line, message := parse.Position.Line, parse.Message
		for name, field := range fields {
			if lineOf(text, name) == line {
				message = fmt.Sprintf("%s: %s; want %s", name, message, describeType(field, nil))
			}
		}
		return fmt.Errorf("%s:%d: %s", path, line, message)
	} else if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	problems := map[string]string{}
	for key, value := range values {
		var given any
		_ = meta.PrimitiveDecode(value, &given) // every value fits an empty interface
		field, known := fields[strings.ToLower(key)]
		if !known {
			problems[key] = fmt.Sprintf("unknown setting %q; %s", key, suggestSetting(key, given))
		} else if meta.PrimitiveDecode(value, field.Addr().Interface()) != nil {
			problems[key] = key + ": " + explainValue(field, given)
		}
	}
	lines := map[string]int{}
	for key := range problems {
		lines[key] = max(1, lineOf(text, key))
	}
	var errs []error
	for _, key := range slices.SortedFunc(maps.Keys(problems), func(a, b string) int {
		return cmp.Or(lines[a]-lines[b], strings.Compare(a, b))
	}) {
		errs = append(errs, fmt.Errorf("%s:%d: %s", path, lines[key], problems[key]))
	}
	return errors.Join(errs...)
}

// suggestSetting returns the remedy for an unknown key with the given value.
func suggestSetting(key string, given any) string {
	if _, ok := given.(map[string]any); ok {
		return "the file has no sections, so write each setting at the top level (docs/reference/settings.md)"
	}
	if near := closestName(key, Names()); near != "" {
		return fmt.Sprintf("did you mean %s?", near)
	}
	return "see docs/reference/settings.md"
}

// explainValue returns the reason why a TOML value does not fit a setting's field.
func explainValue(field reflect.Value, given any) string {
	if text, ok := given.(string); ok && field.Kind() == reflect.Int64 { // a Duration or a KeepFor
		if err := setField(field, text); err != nil {
			return err.Error()
		}
	}
	return "want " + describeType(field, given)
}

// describeType names a field's type with an example in TOML. If possible, the example is the given value, corrected.
func describeType(field reflect.Value, given any) string {
	text, isText := given.(string)
	switch field.Interface().(type) {
	case []string:
		var items []string
		if !isText || setField(reflect.ValueOf(&items).Elem(), text) != nil {
			return `a list of quoted strings, such as ["a", "b"]`
		}
		for i, item := range items {
			items[i] = strconv.Quote(item)
		}
		return "a list: [" + strings.Join(items, ", ") + "]"
	case Duration, KeepFor:
		return `a quoted duration with a unit, such as "3s", "15m" or "30d"`
	case int:
		return "a whole number without quotes or commas"
	case float64:
		return "a number without quotes or commas"
	case bool:
		return "true or false, without quotes"
	}
	return "one string in double quotes"
}

// lineOf returns the number of the line that sets key, or 0 if none is found. The TOML decoder does not expose it.
func lineOf(text []byte, key string) int {
	sets, err := regexp.Compile(`^\s*(\[+\s*)?["']?` + regexp.QuoteMeta(key) + `["']?\s*[=.\]]`)
	if err != nil {
		return 0
	}
	return slices.IndexFunc(bytes.Split(text, []byte("\n")), sets.Match) + 1
}
