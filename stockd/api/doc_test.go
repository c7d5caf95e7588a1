package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
)

const docPath = "../../docs/own-shop/api.md"

// operations returns the Markdown table of all operations for docs/own-shop/api.md.
func operations(t *testing.T) string {
	t.Helper()
	var b strings.Builder
	b.WriteString("| operation | request | what |\n|---|---|---|\n")
	for path, item := range model(t).Model.Paths.PathItems.FromOldest() {
		for method, op := range item.GetOperations().FromOldest() {
			fmt.Fprintf(&b, "| `%s` | `%s %s` | %s |\n", op.OperationId, strings.ToUpper(method), path,
				strings.TrimSuffix(strings.TrimSpace(op.Summary), "."))
		}
	}
	return b.String()
}

// TestAPIDocNamesEachOperation compares the manual's table of operations with the contract. UPDATE=1 rewrites it.
func TestAPIDocNamesEachOperation(t *testing.T) {
	const begin, end = "<!-- operations -->\n", "<!-- end of operations -->\n"
	text, err := os.ReadFile(docPath)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, ok := strings.Cut(string(text), begin)
	table, after, ok2 := strings.Cut(rest, end)
	if !ok || !ok2 {
		t.Fatalf("%s has no table between %q and %q", docPath, begin, end)
	}
	want := operations(t)
	if table == want {
		return
	}
	if os.Getenv("UPDATE") != "" {
		//nolint:gosec // a page of the documentation
		if err := os.WriteFile(docPath, []byte(before+begin+want+end+after), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	for line := range strings.Lines(want) {
		if !strings.Contains(table, line) {
			t.Errorf("docs/own-shop/api.md lacks the line\n%s", line)
		}
	}
	t.Error("the table of operations in docs/own-shop/api.md is out of date; run " +
		"UPDATE=1 go test ./stockd/api -run TestAPIDocNames")
}

// example is a request in the manual and its documented response.
type example struct {
	line     int
	method   string
	path     string
	header   [][2]string
	body     string
	status   int
	response string   // JSON body, or empty
	text     []string // substrings of a body that is not JSON
	events   string   // expected on the stream that this example or an earlier one opened
}

var fence = regexp.MustCompile("(?ms)^```(http|json \\d+|text \\d+|events)\\n(.*?)^```$")

// examples parses a page's code blocks: each request in .http format, followed by its response.
func examples(t *testing.T, text string) (list []example) {
	t.Helper()
	for _, at := range fence.FindAllStringSubmatchIndex(text, -1) {
		kind, block := text[at[2]:at[3]], text[at[4]:at[5]]
		line := 1 + strings.Count(text[:at[0]], "\n")
		asked := len(list) > 0 && list[len(list)-1].status == 0
		kind, status, _ := strings.Cut(kind, " ")
		switch {
		case kind == "events" && !asked:
			list = append(list, example{line: line, status: http.StatusOK, events: block})
			continue
		case kind != "http" && !asked:
			t.Fatalf("a response has no request: %s", block)
		case kind != "http":
			e := &list[len(list)-1]
			switch e.status, _ = strconv.Atoi(status); kind {
			case "json":
				e.response = strings.TrimSpace(block)
			case "text":
				e.text = strings.Split(strings.TrimSpace(block), "\n")
			case "events":
				e.status, e.events = http.StatusOK, block
			}
			continue
		}
		head, body, _ := strings.Cut(block, "\n\n")
		lines := strings.Split(strings.TrimSpace(head), "\n")
		e := example{line: line, body: strings.TrimSpace(body)}
		e.method, e.path, _ = strings.Cut(lines[0], " ")
		e.path = strings.TrimPrefix(e.path, "{{api}}")
		for _, line := range lines[1:] {
			name, value, _ := strings.Cut(line, ": ")
			e.header = append(e.header, [2]string{name, value})
		}
		list = append(list, e)
	}
	return list
}

// TestAPIDocExamplesRun sends the examples of each page, in order, to a real node of its own. Each response must have
// the documented status and fields, with the same JSON types and, for exactFields, the same values. A {{variable}} in a
// response is captured for later requests.
func TestAPIDocExamplesRun(t *testing.T) {
	t.Parallel()
	t.Run("api.md", func(t *testing.T) { runExamples(t, docPath, 10) })
	t.Run("quick-start.md", func(t *testing.T) { runExamples(t, "../../docs/own-shop/quick-start.md", 7) })
	t.Run("checkout.md", func(t *testing.T) { runExamples(t, "../../docs/own-shop/checkout.md", 9) })
}

// runExamples runs a page's examples on a new node. minExamples guards against code blocks that are not recognized.
func runExamples(t *testing.T, path string, minExamples int) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	list := examples(t, string(text))
	if len(list) < minExamples {
		t.Fatalf("found only %d examples", len(list))
	}
	c := newCluster(t, 1, "STOCKD_EXTERNAL_PROVIDERS=shop")
	values := map[string]string{"api_key": opsKey}
	r, _ := http.NewRequest(http.MethodGet, "/", http.NoBody)
	c.visitor(1)(r)
	values["pass"] = strings.TrimPrefix(r.Header.Get("Authorization"), "WaitingRoom ")
	var stream *docStream
	for _, e := range list {
		var problem error
		if e.events != "" {
			if e.method != "" {
				stream = c.stream(t, e, values)
			}
			if err := stream.expect(e.events, values); err != nil {
				t.Errorf("line %d: %v", e.line, err)
			}
			continue
		}
		tries := 0
		c.until(fmt.Sprintf("the example at line %d gets the documented response", e.line), func() bool {
			problem = e.compare(c.run(e, values), values)
			tries++
			return problem == nil || e.method != http.MethodGet || tries > 100 // reads may have to wait for a worker
		})
		if problem != nil {
			t.Errorf("line %d, %s %s: %v", e.line, e.method, e.path, problem)
		}
	}
}

// variable matches a captured value, or a built-in of .http files: {{$guid}} or {{$datetime iso8601 -9 m}}.
var variable = regexp.MustCompile(`\{\{(\$?\w+)(?: iso8601 (-?\d+) ([hm]))?\}\}`)

// expandVariables replaces the variables in text.
func expandVariables(text string, values map[string]string) string {
	return variable.ReplaceAllStringFunc(text, func(name string) string {
		switch m := variable.FindStringSubmatch(name); m[1] {
		case "$guid":
			return uuid.NewString()
		case "$datetime":
			offset, _ := time.ParseDuration(m[2] + m[3]) // the pattern matches only valid durations
			return time.Now().Add(offset).UTC().Format(time.RFC3339)
		}
		return values[strings.Trim(name, "{}")]
	})
}

func (c *cluster) run(e example, values map[string]string) result {
	options := []option{without("Idempotency-Key")}
	for _, h := range e.header {
		options = append(options, header(h[0], expandVariables(h[1], values)))
	}
	return c.do(0, e.method, expandVariables(e.path, values), expandVariables(e.body, values), options...)
}

// compare returns an error if a response differs from the documented one. It stores captured variables in values.
func (e *example) compare(got result, values map[string]string) error {
	if got.status != e.status {
		return fmt.Errorf("status %d, want %d: %s", got.status, e.status, got.text)
	}
	for _, line := range e.text {
		if !strings.Contains(string(got.text), line) {
			return fmt.Errorf("want %q in %s", line, got.text)
		}
	}
	if e.response == "" {
		return nil
	}
	var shown any
	if err := json.Unmarshal([]byte(e.response), &shown); err != nil {
		return fmt.Errorf("the documented response is not JSON: %w", err)
	}
	if err := sameShape("", shown, got.body, values); err != nil {
		return fmt.Errorf("%w; the response is %s", err, got.text)
	}
	return nil
}

// exactFields lists the fields that are compared by value, not only by type.
var exactFields = []string{"state", "type", "title", "currency", "total", "result", "colour", "kind", "number",
	"void_reason", "names", "seat", "format", "face", "fee", "tax", "net", "given_back"}

func sameShape(at string, shown, got any, values map[string]string) error {
	switch s := shown.(type) {
	case map[string]any:
		g, ok := got.(map[string]any)
		if !ok {
			return fmt.Errorf("%s is %T, want an object", at, got)
		}
		for name, value := range s {
			is, ok := g[name]
			if !ok {
				return fmt.Errorf("%s/%s is missing", at, name)
			}
			if slices.Contains(exactFields, name) && fmt.Sprint(value) != fmt.Sprint(is) {
				return fmt.Errorf("%s/%s: want %v, got %v", at, name, value, is)
			}
			if err := sameShape(at+"/"+name, value, is, values); err != nil {
				return err
			}
		}
	case []any:
		g, ok := got.([]any)
		if !ok || len(g) < len(s) {
			return fmt.Errorf("%s: want at least %d entries, got %v", at, len(s), got)
		}
		for i := range s {
			if err := sameShape(fmt.Sprintf("%s/%d", at, i), s[i], g[i], values); err != nil {
				return err
			}
		}
	case string:
		g, ok := got.(string)
		if !ok {
			return fmt.Errorf("%s is %v, want a string", at, got)
		}
		if name := variable.FindString(s); name != "" {
			before, after, _ := strings.Cut(s, name)
			if !strings.HasPrefix(g, before) || !strings.HasSuffix(g, after) {
				return fmt.Errorf("%s: want %s, got %s", at, s, g)
			}
			values[strings.Trim(name, "{}")] = g[len(before) : len(g)-len(after)]
		}
	default:
		if fmt.Sprintf("%T", shown) != fmt.Sprintf("%T", got) {
			return fmt.Errorf("%s: want a %T, got %v", at, shown, got)
		}
	}
	return nil
}
