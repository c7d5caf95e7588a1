//go:build compat

package caddymodule

import (
	"fmt"
	"maps"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pb33f/libopenapi"

	"ticketrush/internal/testkit"
)

// surface is the set of things that a program offers, such as flags or JSON fields, each described by one string.
type surface map[string]bool

func (s surface) add(format string, args ...any) { s[fmt.Sprintf(format, args...)] = true }

// addFields adds the path and the type of each field of a decoded JSON value.
func (s surface) addFields(path string, value any) {
	s.add("%s (%T)", path, value)
	switch value := value.(type) {
	case map[string]any:
		for name, field := range value {
			s.addFields(path+"."+name, field)
		}
	case []any:
		for _, element := range value {
			s.addFields(path+"[]", element)
		}
	}
}

// checkSuperset reports everything that the last release offered and the current code does not. The samples are
// entries that released must have, so that a broken collector cannot make the check pass.
func checkSuperset(t testing.TB, released, current surface, samples ...string) {
	t.Helper()
	for _, sample := range samples {
		if !released[sample] {
			t.Errorf("the test did not find %q in the last release", sample)
		}
	}
	for _, entry := range slices.Sorted(maps.Keys(released)) {
		if !current[entry] {
			t.Errorf("the last release had this, and the current code does not: %s", entry)
		}
	}
	t.Logf("compared %d entries", len(released))
}

var (
	helpCommand  = regexp.MustCompile(`(?m)^  ([a-z][a-z-]*(?: [a-z][a-z-]*)*)  `)
	helpFlag     = regexp.MustCompile(`(?m)^ +(?:(-[a-z]), )?(--[\[\]a-z-]+)(=?)("[^"]*")?`)
	helpSettings = regexp.MustCompile(`(?s)Settings: (.*?)\.\n`)
	helpVariable = regexp.MustCompile(`STOCKD_[A-Z_]+`)
)

// commandLine collects the commands, flags, settings and environment variables from the help of a stockd program. It
// also returns the required flags and arguments of each command.
func commandLine(t *testing.T, stockd string) (offered surface, required map[string][]string) {
	help := func(command string) string {
		return commandOutput(t, exec.CommandContext(t.Context(), stockd, append(strings.Fields(command), "--help")...))
	}
	offered, required = surface{}, map[string][]string{}
	for _, match := range helpCommand.FindAllStringSubmatch(help(""), -1) {
		command := match[1]
		text := help(command)
		offered.add("%s", command)
		for _, flag := range helpFlag.FindAllStringSubmatch(text, -1) {
			short, long, takesValue, fallback := flag[1], flag[2], flag[3], flag[4]
			offered.add("%s %s%s%s", command, long, takesValue, fallback)
			if short != "" {
				offered.add("%s %s", command, short)
			}
		}
		for _, variable := range helpVariable.FindAllString(text, -1) {
			offered.add("%s $%s", command, variable)
		}
		if list := helpSettings.FindStringSubmatch(text); list != nil {
			for setting := range strings.SplitSeq(list[1], ",") {
				offered.add("setting %s", strings.TrimSpace(setting))
			}
		}
		usage, _, _ := strings.Cut(text, "\n")
		usage, _, _ = strings.Cut(usage, "[")
		required[command] = strings.Fields(regexp.MustCompile(`=\S+|<\S+>`).ReplaceAllString(usage, "=VALUE"))
	}
	return offered, required
}

func TestReleasedCommandsFlagsAndSettingsRemain(t *testing.T) {
	t.Parallel()
	released, requiredBefore := commandLine(t, testkit.Released(t, testkit.LastRelease, "stockd"))
	current, required := commandLine(t, testkit.Stockd(t))
	checkSuperset(t, released, current, "event codes create --count=", `gate fetch --out="gate.json"`, "gate check -f",
		"serve $STOCKD_ROOM_KEYS", "setting mail_templates", "till deposit --reference=")
	for command, before := range requiredBefore {
		for _, word := range required[command] {
			i := slices.Index(before, word)
			if i < 0 {
				t.Errorf("%s requires more than in the last release: %s", command, strings.Join(required[command], " "))
				break
			}
			before = slices.Delete(before, i, i+1)
		}
	}
}

// addContract adds the names in a part of an OpenAPI document: routes, parameters, statuses, headers, fields, types
// and enum values. It skips prose, and the constraints that a later version may relax.
func (s surface) addContract(path string, value any) {
	switch value := value.(type) {
	case map[string]any:
		for key, child := range value {
			skipped := slices.Contains([]string{"description", "summary", "title", "example", "examples", "tags", "required",
				"minimum", "maximum", "minLength", "maxLength", "minItems", "maxItems", "pattern"}, key)
			if !skipped || strings.HasSuffix(path, " properties") {
				s.addContract(path+" "+key, child)
			}
		}
	case []any:
		for _, element := range value {
			if parameter, ok := element.(map[string]any); ok && parameter["name"] != nil {
				s.addContract(fmt.Sprint(path, " ", parameter["name"]), element)
			} else {
				s.addContract(path, element)
			}
		}
	default:
		s.add("%s: %v", path, value)
	}
}

// TestReleasedAPIRemains compares the OpenAPI documents. The tests of stockd/api check that the current one describes
// the server.
func TestReleasedAPIRemains(t *testing.T) {
	t.Parallel()
	contract := func(stockd string) surface {
		doc, err := libopenapi.NewDocument([]byte(commandOutput(t, exec.CommandContext(t.Context(), stockd, "openapi"))))
		if err != nil {
			t.Fatal(err)
		}
		var root map[string]any
		if err := doc.GetSpecInfo().RootNode.Decode(&root); err != nil {
			t.Fatal(err)
		}
		s := surface{}
		s.addContract("paths", root["paths"])
		s.addContract("components", root["components"])
		return s
	}
	checkSuperset(t, contract(testkit.Released(t, testkit.LastRelease, "stockd")), contract(testkit.Stockd(t)),
		"paths /v1/charts post operationId: importChart", "components schemas NewEvent properties description type: string")
}
