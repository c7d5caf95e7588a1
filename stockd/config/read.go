package config

import (
	"encoding"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"ticketrush/stockd/textfile"
)

// envPrefix is the prefix of every setting's environment variable.
const envPrefix = "STOCKD_"

// otherEnv lists the environment variables that start with envPrefix but are not settings. They hold secrets, or belong
// to other commands or to the Caddyfile.
var otherEnv = []string{
	"STOCKD_ROOM_KEYS", "STOCKD_SECRETS", "STOCKD_INTERNAL_KEY", "STOCKD_GOSSIP_KEY", "STOCKD_ACCOUNT_KEYS",
	"STOCKD_CONFIG", "STOCKD_API_KEY", "STOCKD_URL", "STOCKD_NODES", mailPassword, webhookSecrets,
}

// serviceVariable matches the NAME=value pairs that Kubernetes adds to a container's environment for each Service
// whose name is stockd or starts with stockd-. It includes the value, so that STOCKD_PORT=7101 is still an error.
var serviceVariable = regexp.MustCompile(`^STOCKD(_\w+)?_(` +
	`SERVICE_HOST=.*|SERVICE_PORT(_\w+)?=\d+|PORT=(tcp|udp|sctp)://.*|PORT_\d+_(TCP|UDP|SCTP)(_PROTO|_PORT|_ADDR)?=.*)$`)

// Read loads the TOML file at path, unless path is empty, and then applies overrides from environ. It returns all
// errors, joined.
func Read(path string, environ []string) (Config, error) {
	var c Config
	var errs []error
	if path != "" {
		text, err := textfile.Read(path)
		if err != nil {
			return c, fmt.Errorf("read the configuration: %w (or name another file with --config)", err)
		}
		if err := c.decode(path, text); err != nil {
			errs = append(errs, err)
		}
	}
	errs = append(errs, c.fromEnv(environ))
	return c, errors.Join(errs...)
}

// forEachSetting calls f with the TOML name and the field of each setting in c.
func forEachSetting(c *Config, f func(name string, field reflect.Value)) {
	walkSettings(reflect.ValueOf(c).Elem(), f)
}

// walkSettings calls f for each setting in the struct v, recursing into nested structs.
func walkSettings(v reflect.Value, f func(name string, field reflect.Value)) {
	for field, value := range v.Fields() {
		if name := field.Tag.Get("toml"); name != "" && name != "-" {
			f(name, value)
		} else {
			walkSettings(value, f)
		}
	}
}

// Names returns the names of all settings, in declaration order.
func Names() (names []string) {
	forEachSetting(&Config{}, func(name string, _ reflect.Value) { names = append(names, name) })
	return names
}

// EnvName returns the name of a setting's environment variable.
func EnvName(setting string) string { return envPrefix + strings.ToUpper(setting) }

// fromEnv overrides settings from environ. It rejects unknown variables with envPrefix, so that a typo is not silently
// ignored.
func (c *Config) fromEnv(environ []string) error {
	fields := map[string]reflect.Value{}
	forEachSetting(c, func(name string, field reflect.Value) { fields[EnvName(name)] = field })
	other := slices.Concat(otherEnv, SecretVariables())
	var errs []error
	for _, line := range environ {
		name, value, _ := strings.Cut(line, "=")
		if !strings.HasPrefix(name, envPrefix) || slices.Contains(other, name) || serviceVariable.MatchString(line) {
			continue
		}
		field, ok := fields[name]
		if !ok {
			hint := "unset it or correct its name"
			if near := closestName(name, append(slices.Sorted(maps.Keys(fields)), other...)); near != "" {
				hint += "; did you mean " + near + "?"
			}
			errs = append(errs, fmt.Errorf("environment: %s is not a stockd setting; %s", name, hint))
			continue
		}
		if err := setField(field, value); err != nil {
			errs = append(errs, fmt.Errorf("environment: %s=%q: %w", name, value, err))
		}
	}
	return errors.Join(errs...)
}

// setField parses text into a setting's field.
func setField(field reflect.Value, text string) error {
	if u, ok := field.Addr().Interface().(encoding.TextUnmarshaler); ok {
		return u.UnmarshalText([]byte(text))
	}
	switch p := field.Addr().Interface().(type) {
	case *string:
		*p = text
	case *[]string:
		*p = nil
		for part := range strings.SplitSeq(text, ",") {
			if part = strings.TrimSpace(part); part != "" {
				*p = append(*p, part)
			}
		}
	case *int:
		v, err := strconv.Atoi(text)
		if err != nil {
			return errors.New("want a whole number")
		}
		*p = v
	case *float64:
		v, err := strconv.ParseFloat(text, 64)
		if err != nil {
			return errors.New("want a number")
		}
		*p = v
	case *bool:
		v, err := strconv.ParseBool(text)
		if err != nil {
			return errors.New("want true or false")
		}
		*p = v
	default:
		return fmt.Errorf("a setting of type %s cannot be read from the environment", field.Type())
	}
	return nil
}

// closestName returns the entry of names most similar to name, or "" if none is within three edits.
func closestName(name string, names []string) string {
	best, bestDistance := "", 4
	for _, candidate := range names {
		if d := editDistance(name, candidate); d < bestDistance {
			best, bestDistance = candidate, d
		}
	}
	return best
}

// editDistance returns the Levenshtein distance between a and b.
func editDistance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := diagonal
			if a[i] != b[j] {
				cost = 1 + min(diagonal, row[j], row[j+1])
			}
			diagonal, row[j+1] = row[j+1], cost
		}
	}
	return row[len(b)]
}
