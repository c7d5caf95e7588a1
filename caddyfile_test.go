package ticketrush

import (
	"go/ast"
	"go/types"
	"regexp"
	"strings"
	"testing"
)

// TestReferenceCaddyfileIsComplete checks that the hand-written reference has a table row for each subdirective in the
// parsers' maps.
func TestReferenceCaddyfileIsComplete(t *testing.T) {
	t.Parallel()
	const page = "docs/reference/caddyfile.md"
	reference, checked := readFile(t, page), 0
	for _, s := range sources(t) {
		if s.isTest {
			continue
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			readers, ok := n.(*ast.CompositeLit)
			if !ok || readers.Type == nil || types.ExprString(readers.Type) != "map[string]directive.Reader" {
				return true
			}
			for _, entry := range readers.Elts {
				name := strings.Trim(types.ExprString(entry.(*ast.KeyValueExpr).Key), `"`)
				if checked++; !regexp.MustCompile("(?m)^\\| (`[^`]*`, )?`" + name + "[ `]").MatchString(reference) {
					t.Errorf("%s has no row for the subdirective %s in %s", page, name, s.path)
				}
			}
			return true
		})
	}
	if checked == 0 {
		t.Fatal("found no subdirectives")
	}
}
