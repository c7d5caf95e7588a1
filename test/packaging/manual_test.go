package packaging

import (
	"os"
	"reflect"
	"strings"
	"testing"

	"ticketrush/caddymodule/page"
)

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// Users of the package cannot run go doc, so the manual has to describe the template's fields.
func TestManualListsPageFields(t *testing.T) {
	t.Parallel()
	const file = "docs/reference/page-fields.md"
	text := readFile(t, "../../"+file)
	for field := range reflect.TypeFor[page.Data]().Fields() {
		if field.IsExported() && !strings.Contains(text, "`"+field.Name+"`") {
			t.Errorf("%s lacks the field %s", file, field.Name)
		}
	}
}
