package doctor

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"ticketrush/stockd/command/failure"
)

// The levels of a finding.
const (
	levelError       = "error"       // endangers a sale
	levelUnreachable = "unreachable" // a component could not be checked
	levelWarning     = "warning"     // may be intended
)

// checkOrder lists the checks so that causes precede their symptoms.
var checkOrder = []string{"postgres", "keys", "settings", "replication", "connections", "versions", "certificates",
	"clocks", "files", "cluster", "proxies", "services", "rooms", "events", "site"}

// rank returns a finding's position in the report. Warnings come last.
func (f Finding) rank() int {
	rank := slices.Index(checkOrder, f.Check)
	if f.Level == levelWarning {
		rank += len(checkOrder)
	}
	return rank
}

// Report is the result of a run, and the format of the JSON output.
type Report struct {
	Checked  []Component `json:"checked"`
	Findings []Finding   `json:"findings"`
	ExitCode int         `json:"exit_code"`
}

// Component is a part of the deployment that responded.
type Component struct {
	Subject string `json:"subject"`
	Summary string `json:"summary"`
}

// Finding is a problem that one or more components have.
type Finding struct {
	Level    string   `json:"level"`
	Check    string   `json:"check"`
	Subjects []string `json:"subjects"`
	Problem  string   `json:"problem"`
	Fix      string   `json:"fix"`
}

// findings collects the results of concurrent checks.
type findings struct {
	mu            sync.Mutex
	checked       []Component
	list          []Finding
	invalidConfig bool
}

// describe records that a component responded.
func (f *findings) describe(subject, summary string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.checked = append(f.checked, Component{sanitize(subject), sanitize(summary)})
}

// add records a finding. Equal findings about different subjects are merged.
func (f *findings) add(level, check, subject, problem, fix string) {
	subject, problem, fix = sanitize(subject), sanitize(problem), sanitize(fix)
	f.mu.Lock()
	defer f.mu.Unlock()
	i := slices.IndexFunc(f.list, func(x Finding) bool { return x.Level == level && x.Problem == problem && x.Fix == fix })
	if i < 0 {
		f.list = append(f.list, Finding{level, check, []string{subject}, problem, fix})
	} else if !slices.Contains(f.list[i].Subjects, subject) {
		f.list[i].Subjects = append(f.list[i].Subjects, subject)
	}
}

// remedyStart matches the beginning of the remedy in the project's messages: "problem; remedy" or "problem. Set …".
var remedyStart = regexp.MustCompile(`; |\. (Set )`)

// addMessage records an error or warning of another package. The fallback is the fix if the message has no remedy.
func (f *findings) addMessage(level, check, subject, message, fallback string) {
	problem, fix := splitMessage(message, fallback)
	f.add(level, check, subject, problem, fix)
}

// splitMessage returns a message's problem, and its remedy or else the fallback.
func splitMessage(message, fallback string) (problem, fix string) {
	at := remedyStart.FindStringIndex(message)
	if at == nil {
		return message, fallback
	}
	return message[:at[0]] + ".", sentence(message[at[0]+2:])
}

// sentence capitalizes text and ends it with a period.
func sentence(text string) string {
	for _, first := range text {
		text = string(unicode.ToUpper(first)) + strings.TrimPrefix(text, string(first))
		break
	}
	if strings.HasSuffix(text, ".") || strings.HasSuffix(text, "?") {
		return text
	}
	return text + "."
}

// passwords matches the password in a connection string or URL, which an error about a setting may quote.
var passwords = regexp.MustCompile(`(?i)(password\s*=\s*)(?:'(?:\\.|[^'\\])*'|\S+)|(://[^/:@\s]*:)\S+(@)`)

// textMax limits a text, because parts of it come from other processes.
const textMax = 1000

// sanitize removes passwords and control characters from text, and limits its length.
func sanitize(text string) string {
	text = strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, passwords.ReplaceAllString(text, "$1$2…$3"))
	return fmt.Sprintf("%.*s", textMax, strings.TrimSpace(text))
}

// report sorts the findings by rank, and derives the exit code.
func (f *findings) report(strict bool) *Report {
	r := &Report{Checked: append([]Component{}, f.checked...), Findings: append([]Finding{}, f.list...)}
	slices.SortFunc(r.Checked, func(a, b Component) int { return cmp.Compare(a.Subject, b.Subject) })
	for _, x := range r.Findings {
		slices.Sort(x.Subjects)
	}
	slices.SortFunc(r.Findings, func(a, b Finding) int {
		return cmp.Or(a.rank()-b.rank(), slices.Compare(a.Subjects, b.Subjects), cmp.Compare(a.Problem, b.Problem))
	})
	switch {
	case f.invalidConfig:
		r.ExitCode = failure.Misused
	case r.count(levelError) > 0:
		r.ExitCode = failure.Failed
	case r.count(levelUnreachable) > 0:
		r.ExitCode = failure.Missing
	case r.count(levelWarning) > 0 && strict:
		r.ExitCode = failure.Failed
	}
	return r
}

func (r *Report) count(level string) (n int) {
	for _, f := range r.Findings {
		if f.Level == level {
			n++
		}
	}
	return n
}

// write prints the report as text or JSON.
func (r *Report) write(w io.Writer, asJSON bool) error {
	if asJSON {
		e := json.NewEncoder(w)
		e.SetIndent("", "  ")
		return e.Encode(r)
	}
	var text strings.Builder
	for _, c := range r.Checked {
		fmt.Fprintf(&text, "checked %s: %s\n", c.Subject, c.Summary)
	}
	for _, f := range r.Findings {
		fmt.Fprintf(&text, "\n%s (%s): %s\n  %s\n  Fix: %s\n", f.Level, f.Check, strings.Join(f.Subjects, ", "),
			f.Problem, f.Fix)
	}
	if len(r.Findings) == 0 {
		text.WriteString("\nno findings\n")
	} else {
		fmt.Fprintf(&text, "\nerrors: %d, unreachable: %d, warnings: %d\n", r.count(levelError),
			r.count(levelUnreachable), r.count(levelWarning))
	}
	_, err := io.WriteString(w, strings.TrimLeft(text.String(), "\n"))
	return err
}
