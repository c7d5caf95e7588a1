// Package doctest keeps generated pages of the manual current. A test builds a [Page] from the code and calls
// [Page.Check], which compares it with the file, or rewrites the file if the environment variable UPDATE is set:
//
//	UPDATE=1 go test -run TestReference ./...
package doctest

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// Page builds a Markdown page. The zero value is an empty page.
type Page struct {
	text strings.Builder
}

// Printf appends formatted Markdown.
func (p *Page) Printf(format string, args ...any) { fmt.Fprintf(&p.text, format, args...) }

// Table starts a table with the given column headers.
func (p *Page) Table(headers ...string) {
	p.Printf("\n")
	p.Row(headers...)
	p.Printf("|%s\n", strings.Repeat("---|", len(headers)))
}

// Row appends a table row. It collapses white space and escapes pipes, so that each cell stays in its column.
func (p *Page) Row(cells ...string) {
	for _, cell := range cells {
		p.Printf("| %s ", strings.ReplaceAll(strings.Join(strings.Fields(cell), " "), "|", `\|`))
	}
	p.Printf("|\n")
}

// Check fails the test if the file at path differs from the page. If UPDATE is set, it rewrites the file instead,
// unless the test has already failed. The file starts with a comment that names the generating test.
func (p *Page) Check(t testing.TB, path string) {
	t.Helper()
	update := "UPDATE=1 go test -run " + t.Name() + " ./..."
	want := "<!-- Generated from the code; do not edit. To regenerate: " + update + " -->\n" + p.text.String()
	if os.Getenv("UPDATE") != "" && !t.Failed() {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil { //nolint:gosec // the manual is public
			t.Error(err)
		}
		return
	}
	got, err := os.ReadFile(path)
	if err != nil {
		t.Errorf("%v; run %s", err, update)
		return
	}
	if string(got) == want {
		return
	}
	gotLines, wantLines := strings.Split(string(got), "\n"), strings.Split(want, "\n")
	i := 0
	for i < min(len(gotLines), len(wantLines))-1 && gotLines[i] == wantLines[i] {
		i++
	}
	t.Errorf("%s:%d is out of date; run %s\n got: %s\nwant: %s", path, i+1, update, gotLines[i], wantLines[i])
}

// Require returns the description, and fails the test if it is blank. The item parameter names the described item in
// the failure message.
func Require(t testing.TB, item, description string) string {
	t.Helper()
	if strings.TrimSpace(description) == "" {
		t.Errorf("%s has no description", item)
	}
	return description
}

// Code formats text as inline code. It returns "" for "".
func Code(text string) string {
	if text == "" {
		return ""
	}
	return "`" + text + "`"
}
