package chart

import (
	"fmt"
	"strconv"
	"strings"
)

// problemsMax is the number of problems after which parsing stops.
const problemsMax = 20

// Problem is an error or a warning about a chart.
type Problem struct {
	// Pointer is a JSON pointer (RFC 6901) into the file. For a seat list it is "/line/N", with N starting at 1.
	Pointer string `json:"pointer"`
	Detail  string `json:"detail"`
}

func (p Problem) String() string {
	if p.Pointer == "" {
		return p.Detail
	}
	return describePointer(p.Pointer) + ": " + p.Detail
}

// describePointer formats a pointer for messages: "/line/3" becomes "line 3", and others are unchanged.
func describePointer(pointer string) string {
	if line, ok := strings.CutPrefix(pointer, "/line/"); ok {
		return "line " + line
	}
	return pointer
}

// Warning describes an assumption made during import that the chart's author should verify.
type Warning = Problem

// Error lists the problems of a rejected chart, up to problemsMax.
type Error struct {
	Problems []Problem
}

func (e *Error) Error() string {
	lines := make([]string, 0, len(e.Problems))
	for _, p := range e.Problems {
		lines = append(lines, p.String())
	}
	return "the chart cannot be used: " + strings.Join(lines, "; ")
}

// location is a path into the source file; nil is the root. It is a linked list, so that it is formatted only when a
// problem is reported.
type location struct {
	parent *location
	key    string
	index  int // used if key is empty
}

// member returns the location of the field key. The location of a table line is returned unchanged.
func (a *location) member(key string) *location {
	if a != nil && a.parent != nil && a.parent.key == "line" {
		return a
	}
	return &location{parent: a, key: key}
}

func (a *location) item(index int) *location {
	if a != nil && a.parent != nil && a.parent.key == "line" {
		return a
	}
	return &location{parent: a, index: index}
}

var pointerEscape = strings.NewReplacer("~", "~0", "/", "~1")

func (a *location) String() string {
	if a == nil {
		return ""
	}
	if a.key != "" {
		return a.parent.String() + "/" + pointerEscape.Replace(a.key)
	}
	return a.parent.String() + "/" + strconv.Itoa(a.index)
}

// report collects problems and warnings.
type report struct {
	problems []Problem
	warnings []Warning
}

func (r *report) problem(loc *location, format string, args ...any) {
	if !r.full() {
		r.problems = append(r.problems, Problem{loc.String(), fmt.Sprintf(format, args...)})
	}
}

func (r *report) warn(loc *location, format string, args ...any) {
	if len(r.warnings) < problemsMax {
		r.note(loc, format, args...)
	}
}

// note adds a warning even if problemsMax is reached, so that summaries are never dropped.
func (r *report) note(loc *location, format string, args ...any) {
	r.warnings = append(r.warnings, Warning{loc.String(), fmt.Sprintf(format, args...)})
}

func (r *report) full() bool { return len(r.problems) >= problemsMax }

// err returns the problems as an *Error, or nil if there are none.
func (r *report) err() error {
	if len(r.problems) == 0 {
		return nil
	}
	return &Error{Problems: r.problems}
}
