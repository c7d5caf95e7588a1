// Package contracttest checks OpenAPI documents for constructs from which client generators make wrong types.
package contracttest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// FindGeneratorHazards returns the places of a decoded OpenAPI document for which openapi-typescript, with its default
// options, generates types that reject correct programs.
func FindGeneratorHazards(doc any) []string {
	found := findHazards(doc, "")
	slices.Sort(found)
	return found
}

var (
	propertyPath       = regexp.MustCompile(`/properties/[^/]+$`)
	successContentPath = regexp.MustCompile(`/responses/2[0-9X]{2}/content$`)
)

func findHazards(node any, path string) (found []string) {
	switch node := node.(type) {
	case []any:
		for i, value := range node {
			found = append(found, findHazards(value, fmt.Sprintf("%s/%d", path, i))...)
		}
	case map[string]any:
		if _, ok := node["default"]; ok && propertyPath.MatchString(path) {
			found = append(found, path+": a default makes the field required; state it in the description")
		}
		if node["application/json"] != nil && len(node) > 1 && successContentPath.MatchString(path) {
			found = append(found, path+": the result becomes a union with string")
		}
		for name, value := range node {
			found = append(found, findHazards(value, path+"/"+strings.ReplaceAll(name, "/", "~1"))...)
		}
	}
	return found
}
