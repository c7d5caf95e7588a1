// Command summary reads the output of `go test -json`. It prints a line for each package as it finishes, and then the
// slowest tests, the output of failed and skipped tests, and the totals. It exits with 1 if a test or a package failed,
// if a test was skipped, or if no test ran. With -allow-skips, skipped tests are only counted.
package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
)

// slowestCount is the number of tests whose duration is printed.
const slowestCount = 20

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
	failedPackages          int
	problems                []string           // failed and skipped tests, with their output
	seconds                 map[string]float64 // by package and top-level test
	progress                io.Writer
	allowSkips              bool
}

func main() {
	allowSkips := flag.Bool("allow-skips", false, "do not fail because of skipped tests, as for go test -short")
	flag.Parse()
	t, err := read(os.Stdin, os.Stdout, *allowSkips)
	if err != nil {
		fmt.Fprintln(os.Stderr, "summary: cannot read the output of go test -json:", err)
		os.Exit(1)
	}
	os.Exit(t.print(os.Stdout))
}

func read(r io.Reader, progress io.Writer, allowSkips bool) (*tally, error) {
	t := &tally{seconds: map[string]float64{}, progress: progress, allowSkips: allowSkips}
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
		if e.Action != "skip" { // a skipped package has no tests
			fmt.Fprintf(t.progress, "%-5s %s %.1fs\n", e.Action, e.Package, e.Elapsed)
		}
		if e.Action == "fail" {
			t.failedPackages++
			t.problems = append(t.problems, "PACKAGE FAILED "+e.Package+"\n"+text(output[key]))
		}
		return
	}
	// A test's duration excludes its parallel subtests, so the longest of them counts too.
	top, _, _ := strings.Cut(e.Test, "/")
	top = e.Package + " " + top
	t.seconds[top] = max(t.seconds[top], e.Elapsed)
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

func (t *tally) printSlowest(w io.Writer) {
	names := slices.SortedFunc(maps.Keys(t.seconds), func(a, b string) int {
		return cmp.Or(cmp.Compare(t.seconds[b], t.seconds[a]), cmp.Compare(a, b))
	})
	if len(names) > 0 {
		fmt.Fprintln(w, "The slowest tests:")
	}
	for _, name := range names[:min(len(names), slowestCount)] {
		fmt.Fprintf(w, "%7.1fs %s\n", t.seconds[name], name)
	}
}

func (t *tally) print(w io.Writer) (status int) {
	t.printSlowest(w)
	for _, p := range t.problems {
		fmt.Fprintln(w, p)
	}
	badSkips := t.skipped > 0 && !t.allowSkips
	if badSkips {
		fmt.Fprintf(w, "%d tests were skipped: each must run, see above.\n", t.skipped)
	}
	fmt.Fprintf(w, "%d passed, %d failed, %d skipped\n", t.passed, t.failed, t.skipped)
	if t.failed > 0 || t.failedPackages > 0 || badSkips || t.passed == 0 && t.skipped == 0 {
		return 1
	}
	return 0
}
