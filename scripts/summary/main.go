// Command summary reads the output of `go test -json`. It prints the output of failed and skipped tests, a line for
// each package, and the totals. It exits with 1 if a test or a package failed, if a test was skipped, or if no test
// ran. With -allow-skips, skipped tests are only counted.
package main

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"sort"
	"strings"
)

// event is one line of `go test -json`, see `go doc test2json`.
type event struct {
	Action     string
	Package    string
	ImportPath string // the package that a line of build output belongs to
	Test       string
	Output     string
	Elapsed    float64
}

// tally accumulates the results of a test run.
type tally struct {
	passed, failed, skipped int
	problems                []string // failed and skipped tests, with their output
	packages                map[string]string
	allowSkips              bool
}

func main() {
	allowSkips := flag.Bool("allow-skips", false, "do not fail because of skipped tests, as for go test -short")
	flag.Parse()
	t, err := read(os.Stdin, *allowSkips)
	if err != nil {
		fmt.Fprintln(os.Stderr, "summary: cannot read the output of go test -json:", err)
		os.Exit(1)
	}
	os.Exit(t.print(os.Stdout))
}

func read(r io.Reader, allowSkips bool) (*tally, error) {
	t := &tally{packages: map[string]string{}, allowSkips: allowSkips}
	output := map[string]*strings.Builder{}
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, 16<<20)
	for lines.Scan() {
		var e event
		if err := json.Unmarshal(lines.Bytes(), &e); err != nil {
			t.problems = append(t.problems, lines.Text())
			continue
		}
		t.add(e, output)
	}
	return t, lines.Err()
}

func (t *tally) add(e event, output map[string]*strings.Builder) {
	key := e.Package + " " + e.Test
	if e.Package == "" {
		key = e.ImportPath
	}
	switch e.Action {
	case "output", "build-output":
		if output[key] == nil {
			output[key] = new(strings.Builder)
		}
		output[key].WriteString(e.Output)
		return
	case "build-fail":
		t.failed++
		t.problems = append(t.problems, "BUILD FAILED "+key+"\n"+text(output[key]))
		return
	case "pass", "fail", "skip":
	default:
		return
	}
	if e.Test == "" {
		t.packages[e.Package] = fmt.Sprintf("%-5s %s %.1fs", e.Action, e.Package, e.Elapsed)
		if e.Action == "fail" {
			t.problems = append(t.problems, "PACKAGE FAILED "+e.Package+"\n"+text(output[key]))
		}
		return
	}
	switch e.Action {
	case "pass":
		t.passed++
	case "fail":
		t.failed++
		t.problems = append(t.problems, "FAILED "+key+"\n"+text(output[key]))
	case "skip":
		t.skipped++
		if !t.allowSkips {
			t.problems = append(t.problems, "SKIPPED "+key+"\n"+text(output[key]))
		}
	}
	delete(output, key)
}

func text(b *strings.Builder) string {
	if b == nil {
		return ""
	}
	return b.String()
}

func (t *tally) print(w io.Writer) (status int) {
	for _, p := range t.problems {
		fmt.Fprintln(w, p)
	}
	names := make([]string, 0, len(t.packages))
	for name := range t.packages {
		names = append(names, name)
	}
	sort.Strings(names)
	for _, name := range names {
		if !strings.HasPrefix(t.packages[name], "skip") { // "skip" of a package means that it has no tests
			fmt.Fprintln(w, t.packages[name])
		}
	}
	badSkips := t.skipped > 0 && !t.allowSkips
	if badSkips {
		fmt.Fprintf(w, "%d tests were skipped: each must run, see above.\n", t.skipped)
	}
	fmt.Fprintf(w, "%d passed, %d failed, %d skipped\n", t.passed, t.failed, t.skipped)
	if t.failed > 0 || badSkips || t.passed == 0 && t.skipped == 0 {
		return 1
	}
	return 0
}
