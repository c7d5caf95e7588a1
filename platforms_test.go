package ticketrush

import (
	"go/ast"
	"maps"
	"slices"
	"strings"
	"testing"
)

// CI compiles only for Linux, so it would miss a rename that skips a fallback for other systems. Each NAME_other.go
// must declare only functions that a sibling file NAME_*.go declares too.
func TestHousePlatformFallbacksMatch(t *testing.T) {
	t.Parallel()
	all := sources(t)
	for _, fallback := range all {
		prefix, ok := strings.CutSuffix(fallback.path, "other.go")
		if !ok || !strings.Contains(fallback.text, "//go:build !") {
			continue
		}
		unmatched := functionNames(fallback.file)
		for _, s := range all {
			if s.path != fallback.path && strings.HasPrefix(s.path, prefix) {
				for name := range functionNames(s.file) {
					delete(unmatched, name)
				}
			}
		}
		if len(unmatched) > 0 {
			t.Errorf("%s declares %v, but no other %s*.go does", fallback.path, slices.Sorted(maps.Keys(unmatched)), prefix)
		}
	}
}

func functionNames(file *ast.File) map[string]bool {
	names := map[string]bool{}
	for _, decl := range file.Decls {
		if fn, ok := decl.(*ast.FuncDecl); ok {
			names[fn.Name.Name] = true
		}
	}
	return names
}
