package api

import (
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

// Limits of the part of a request that a warning repeats.
const (
	warnedNamesMax     = 5
	warnedNameBytesMax = 40
)

// checkQuery rejects values that are not valid text for the database, and returns a warning if the query has parameters
// that the operation ignores. The warning depends only on the URL, so a cache may store it with the response.
func checkQuery(operation, rawQuery string) (warning string, _ error) {
	query, malformed := url.ParseQuery(rawQuery)
	known, documented := queryParameters()[operation]
	var unknown []string
	for name, values := range query {
		for _, value := range values {
			if message := rest.CheckText(value, []byte(value)); message != "" {
				return "", problem.InvalidField(name, message)
			}
		}
		if !slices.Contains(known, name) {
			unknown = append(unknown, name)
		}
	}
	if !documented {
		return "", nil
	}
	if len(unknown) > 0 {
		warning = unknownParametersWarning(unknown, known)
	}
	if malformed != nil {
		warning += " A malformed part of the query is ignored. Percent-encode each % and ; in a value."
	}
	return strings.TrimSpace(warning), nil
}

func unknownParametersWarning(unknown, known []string) string {
	slices.Sort(unknown)
	var shown []string
	for _, name := range unknown[:min(len(unknown), warnedNamesMax)] {
		shown = append(shown, `"`+url.QueryEscape(name[:min(len(name), warnedNameBytesMax)])+`"`)
	}
	if more := len(unknown) - len(shown); more > 0 {
		shown = append(shown, fmt.Sprintf("and %d more", more))
	}
	accepted := "This operation has none."
	if len(known) > 0 {
		accepted = "This operation has: " + strings.Join(known, ", ") + "."
	}
	return "Unknown query parameters are ignored: " + strings.Join(shown, ", ") + ". " + accepted
}

// contractParameter is a parameter in the OpenAPI document, or a reference to one.
type contractParameter struct {
	Name, In string
	Ref      string `yaml:"$ref"`
}

// contractPath has the parameters that a path's operations share, and those of each method.
type contractPath struct {
	Parameters                    []contractParameter
	Get, Post, Put, Patch, Delete *struct{ Parameters []contractParameter }
}

// queryParameters maps each operation, such as "GET /v1/till", to the names of its query parameters.
var queryParameters = sync.OnceValue(func() map[string][]string {
	var doc struct {
		Paths      map[string]contractPath
		Components struct{ Parameters map[string]contractParameter }
	}
	if err := yaml.Unmarshal(Contract, &doc); err != nil {
		panic(err) // the document is embedded, and tests parse it
	}
	operations := map[string][]string{}
	for pattern, item := range doc.Paths {
		for method, op := range map[string]*struct{ Parameters []contractParameter }{
			"GET": item.Get, "POST": item.Post, "PUT": item.Put, "PATCH": item.Patch, "DELETE": item.Delete,
		} {
			if op == nil {
				continue
			}
			var names []string
			for _, p := range slices.Concat(item.Parameters, op.Parameters) {
				if p.Ref != "" {
					p = doc.Components.Parameters[path.Base(p.Ref)]
				}
				if p.In == "query" {
					names = append(names, p.Name)
				}
			}
			operations[method+" "+pattern] = names
		}
	}
	return operations
})
