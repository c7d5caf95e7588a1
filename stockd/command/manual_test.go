package command

import (
	"os/exec"
	"strings"
	"testing"
)

// manual executes the code blocks of a manual page in a temporary directory.
type manual struct {
	t       *testing.T
	text    string
	dir     string
	changes *strings.Replacer // adapts addresses and paths to the test environment
}

// block returns the first code block that contains words.
func (m *manual) block(words string) string {
	m.t.Helper()
	for _, part := range strings.Split(m.text, "\n```\n") {
		if at := strings.LastIndex(part, "\n```"); at >= 0 {
			if _, code, _ := strings.Cut(part[at+1:], "\n"); strings.Contains(code, words) {
				return m.changes.Replace(code) + "\n"
			}
		}
	}
	m.t.Fatalf("the manual page has no code block that contains %q", words)
	return ""
}

// shell runs commands with bash and returns their output.
func (m *manual) shell(commands string) string {
	m.t.Helper()
	cmd := exec.CommandContext(m.t.Context(), "bash", "-ec", commands)
	cmd.Dir = m.dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		m.t.Fatalf("%v\n%s\n%s", err, commands, out)
	}
	return string(out)
}
