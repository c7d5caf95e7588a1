package testkit

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// coverageRounds limits how often CheckCovering runs rapid.Check to reach rare cases.
const coverageRounds = 6

// CheckCovering checks a property, which counts the cases that it reaches in seen. It runs further rounds until every
// required case has been reached, and fails the test if one never is.
func CheckCovering(t *testing.T, required []string, seen map[string]int, property func(*rapid.T)) {
	t.Helper()
	missing := func(name string) bool { return seen[name] == 0 }
	for round := 0; round == 0 || round < coverageRounds && slices.ContainsFunc(required, missing); round++ {
		rapid.Check(t, func(rt *rapid.T) {
			// With a fixed seed, every round would get the same random stream. Skipping values changes the cases.
			for range round {
				rapid.Bool().Draw(rt, "skipped")
			}
			property(rt)
		})
	}
	for _, name := range required {
		if missing(name) {
			t.Errorf("%q was never seen: %v", name, seen)
		}
	}
}
