//go:build deploy

package containers

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// manualBlock returns the first code block in a language after a heading of the manual's page.
func manualBlock(t *testing.T, heading, language string) string {
	t.Helper()
	_, section, _ := strings.Cut(readFile(t, projectFile("docs/operate/containers.md")), "\n"+heading+"\n")
	_, block, found := strings.Cut(section, "```"+language+"\n")
	if !found {
		t.Fatalf("the manual has no %s block under %q", language, heading)
	}
	block, _, _ = strings.Cut(block, "```")
	return block
}

// runManual runs the commands under a heading that start with one of the prefixes.
func runManual(t *testing.T, dir, heading string, prefixes ...string) {
	t.Helper()
	script := `cd "$1"; PATH=$2:$PATH` + "\n"
	for line := range strings.Lines(strings.ReplaceAll(manualBlock(t, heading, "sh"), "\\\n", "")) {
		if slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(line, prefix) }) {
			script += line
		}
	}
	run(t, "bash", "-euc", script, "manual", dir, projectFile("bin"))
}

// findAPIKey extracts the key from the output of `stockd apikey create`.
func findAPIKey(t *testing.T, output string) string {
	t.Helper()
	key := regexp.MustCompile(`(?m)^\S{20,}$`).FindString(output)
	if key == "" {
		t.Fatalf("no API key in %q", output)
	}
	return key
}
