package monitoring

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

const root = "../.."

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, path))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// submatches returns the first group of each match.
func submatches(pattern, text string) (list []string) {
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		list = append(list, m[1])
	}
	return list
}

type rule struct {
	Alert, Expr, For    string
	Labels, Annotations map[string]string
}

func readRules(t *testing.T) (rules []rule) {
	t.Helper()
	var file struct{ Groups []struct{ Rules []rule } }
	if err := yaml.Unmarshal([]byte(readFile(t, "deploy/monitoring/alerts.yml")), &file); err != nil {
		t.Fatal(err)
	}
	for _, g := range file.Groups {
		rules = append(rules, g.Rules...)
	}
	if len(rules) == 0 {
		t.Fatal("alerts.yml has no rules")
	}
	return rules
}

type dashboard struct {
	Templating struct {
		List []struct{ Name, Type, Query, AllValue string }
	}
	Panels []struct {
		ID                       int
		Type, Title, Description string
		GridPos                  struct{ X, Y, W, H int }
		Targets                  []struct{ RefID, Expr, LegendFormat string }
	}
}

func readDashboard(t *testing.T, name string) (d dashboard) {
	t.Helper()
	if err := json.Unmarshal([]byte(readFile(t, "deploy/monitoring/"+name+"-dashboard.json")), &d); err != nil {
		t.Fatal(err)
	}
	if len(d.Panels) == 0 {
		t.Fatalf("the %s dashboard has no panels", name)
	}
	return d
}

func TestRunbookMatchesRules(t *testing.T) {
	t.Parallel()
	runbook := readFile(t, "docs/operate/alerts.md")
	var names []string
	for _, r := range readRules(t) {
		names = append(names, r.Alert)
		if got, want := r.Annotations["runbook"], "docs/operate/alerts.md#"+strings.ToLower(r.Alert); got != want {
			t.Errorf("%s links to %q, want %q", r.Alert, got, want)
		}
		start := "### " + r.Alert + "\n*" + r.Labels["severity"] + ", immediately.* "
		if r.For != "" {
			start = strings.Replace(start, "immediately", "after "+r.For, 1)
		}
		if !strings.Contains(runbook, start) {
			t.Errorf("the runbook has no entry that starts with %q", start)
		}
	}
	if entries := submatches(`(?m)^### (.*)`, runbook); !slices.Equal(entries, names) {
		t.Errorf("the runbook has the entries\n%v\nand the rules are\n%v", entries, names)
	}
}

// TestEachRuleHasUnitTest also checks that a summary uses only labels that its alert has.
func TestEachRuleHasUnitTest(t *testing.T) {
	t.Parallel()
	tests := readFile(t, "test/monitoring/testdata/alerts_test.yml")
	for _, r := range readRules(t) {
		fired := submatches(`labels: '\{alertname="`+r.Alert+`"(.*)`, tests)
		if len(fired) == 0 {
			t.Errorf("no unit test expects %s to fire", r.Alert)
			continue
		}
		used := submatches(`\$labels\.(\w+)`, r.Annotations["summary"])
		if len(used) == 0 {
			t.Errorf("the summary of %s does not name its subject", r.Alert)
		}
		for _, label := range used {
			if !strings.Contains(fired[0], " "+label+"=") {
				t.Errorf("the summary of %s uses the label %s, which the alert lacks", r.Alert, label)
			}
		}
	}
}

// TestQueriesUseExistingMetrics covers the metrics that have no series in a normal rush.
func TestQueriesUseExistingMetrics(t *testing.T) {
	t.Parallel()
	var queries []string
	for _, r := range readRules(t) {
		queries = append(queries, r.Expr)
	}
	for _, p := range append(readDashboard(t, "edge").Panels, readDashboard(t, "cluster").Panels...) {
		for _, target := range p.Targets {
			queries = append(queries, target.Expr)
		}
	}
	reference := readFile(t, "docs/reference/metrics.md")
	histogramSuffix := regexp.MustCompile(`_(bucket|sum|count)$`)
	for _, name := range submatches(`\b((?:stockd|ticketrush)_\w+)`, strings.Join(queries, "\n")) {
		if !strings.Contains(reference, "| `"+name+"` |") &&
			!strings.Contains(reference, "| `"+histogramSuffix.ReplaceAllString(name, "")+"` | histogram |") {
			t.Errorf("a query uses %s, which is not in the metrics reference", name)
		}
	}
}

func TestDashboardLayout(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"edge", "cluster"} {
		panels := readDashboard(t, name).Panels
		for i, p := range panels {
			a := p.GridPos
			if a.W < 1 || a.H < 1 || a.X+a.W > 24 {
				t.Errorf("%s, %s: the position %+v is outside the grid", name, p.Title, a)
			}
			if p.Type != "row" && (p.Description == "" || len(p.Targets) == 0) {
				t.Errorf("%s, %s: the panel needs a description and a query", name, p.Title)
			}
			for _, other := range panels[:i] {
				b := other.GridPos
				if p.ID == other.ID || a.X < b.X+b.W && b.X < a.X+a.W && a.Y < b.Y+b.H && b.Y < a.Y+a.H {
					t.Errorf("%s: %s and %s overlap, or have the same ID", name, p.Title, other.Title)
				}
			}
		}
	}
}
