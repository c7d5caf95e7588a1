package mutants

import (
	"go/parser"
	"go/token"
	"testing"
)

// TestMutantsFollowTheCode checks that each mutant's original text occurs exactly once and that the mutated file
// parses. `make mutants` builds and runs the mutants.
func TestMutantsFollowTheCode(t *testing.T) {
	t.Chdir("../../..")
	names := map[string]bool{}
	for _, m := range table {
		if names[m.name] {
			t.Errorf("duplicate mutant name %s", m.name)
		}
		names[m.name] = true
		text, err := m.change().apply()
		if err != nil {
			t.Errorf("mutant %s: %v", m.name, err)
			continue
		}
		if _, err := parser.ParseFile(token.NewFileSet(), m.file, text, 0); err != nil {
			t.Errorf("mutant %s does not parse: %v", m.name, err)
		}
	}
}
