package ticketrush

import (
	"fmt"
	"go/ast"
	"go/token"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"ticketrush/internal/doctest"
)

// metricSections lists the sections of the metrics page, each with the directories whose metrics it shows. A metric
// belongs to the first section that has its directory or a parent.
var metricSections = []struct {
	title string
	dirs  []string
}{
	{"Edge", []string{"caddymodule"}},
	{"Visitors: from the edge or node that owns the room", []string{"internal/roommetrics"}},
	{"Node: inventory and cluster", []string{"stockd/node"}},
	{"Node: HTTP API, connections and load shedding", []string{"stockd/api", "stockd/internal/rest"}},
	{"Node: waiting rooms", []string{"stockd/rooms"}},
	{"Node: orders and payments", []string{"stockd/order"}},
	{"Node: mail", []string{"stockd/mail"}},
	{"Node: feed and webhooks", []string{"stockd/internal/feed"}},
}

const metricsIntro = `# Metrics
Nodes serve Prometheus metrics at ~/metrics~ on the API listener. Edges add theirs to Caddy's ~/metrics~ on the admin
endpoint, or on [a listener of its own](../operate/monitor.md#scrape-an-edge).

~~~
curl -s localhost:7101/metrics | grep ^stockd_flush
curl -s localhost:2019/metrics | grep ^ticketrush_room
~~~

A metric with labels may be absent until it has a value. Gauges that describe a room, such as
~ticketrush_room_inside~, come only from the room's owner, so a sum over all targets counts each room once. Nodes also
export the standard ~go_*~ and ~process_*~ metrics. For alerts, see [Alerts](../operate/alerts.md).
`

// TestReferenceMetrics generates the metrics page. It reads the declarations from the source, because a registry
// omits vectors without samples and components that are not configured.
func TestReferenceMetrics(t *testing.T) {
	bySection := make([][]metric, len(metricSections))
	for _, m := range findMetrics(t) {
		i := metricSection(m.dir)
		if i < 0 {
			t.Errorf("%s: add %s to metricSections", m.name, m.dir)
			continue
		}
		bySection[i] = append(bySection[i], m)
	}
	var page doctest.Page
	page.Printf("%s", strings.ReplaceAll(metricsIntro, "~", "`"))
	for i, metrics := range bySection {
		if len(metrics) == 0 {
			t.Errorf("section %q has no metrics", metricSections[i].title)
		}
		slices.SortFunc(metrics, func(a, b metric) int { return strings.Compare(a.name, b.name) })
		page.Printf("\n## %s\n", metricSections[i].title)
		page.Table("name", "type", "labels", "description")
		for _, m := range metrics {
			var labels []string
			for _, label := range m.labels {
				labels = append(labels, doctest.Code(label))
			}
			page.Row(doctest.Code(m.name), m.kind, strings.Join(labels, ", "), doctest.Require(t, m.name, m.help))
		}
	}
	page.Check(t, "docs/reference/metrics.md")
}

// metricSection returns the index in metricSections for a directory, or -1.
func metricSection(dir string) int {
	for i, section := range metricSections {
		for _, parent := range section.dirs {
			if strings.HasPrefix(dir+"/", parent+"/") {
				return i
			}
		}
	}
	return -1
}

type metric struct {
	dir, name, kind, help string
	labels                []string
}

// metricConstructor matches the constructors of the packages prometheus and promauto.
var metricConstructor = regexp.MustCompile(`^New(Counter|Gauge|Histogram|Summary|Untyped|Desc)(Vec|Func)?$`)

// metricHelper is a function that passes its parameters on to a metric constructor.
type metricHelper struct {
	source      source
	name        string
	local       bool // a function literal, visible only in its file
	params      []string
	constructor *ast.CallExpr
}

// findMetrics returns every metric that the product declares. It evaluates each constructor call, either directly or
// once per call of the helper that contains it. A constructor that it cannot evaluate fails the test.
func findMetrics(t *testing.T) (metrics []metric) {
	t.Helper()
	all := slices.DeleteFunc(sources(t), func(s source) bool { return s.isTest })
	for _, s := range all {
		if !strings.Contains(s.text, `"github.com/prometheus/client_golang/`) {
			continue
		}
		if strings.Contains(s.text, "NewConstHistogram") || strings.Contains(s.text, "NewConstSummary") {
			t.Errorf("%s: evalMetric supports only counters and gauges in custom collectors", s.path)
		}
		ast.PreorderStack(s.file, nil, func(n ast.Node, stack []ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok || constructorKind(call) == "" {
				return true
			}
			m, err := evalMetric(s, call, nil)
			if err == nil {
				metrics = append(metrics, m)
				return true
			}
			found := enclosingHelper(s, call, stack).metrics(t, all)
			if len(found) == 0 {
				t.Errorf("%s: %v", s.set.Position(call.Pos()), err)
			}
			metrics = append(metrics, found...)
			return true
		})
	}
	return metrics
}

// constructorKind returns "counter", "desc" and so on for a call of a metric constructor, and otherwise "".
func constructorKind(call *ast.CallExpr) string {
	if selector, ok := call.Fun.(*ast.SelectorExpr); ok {
		if m := metricConstructor.FindStringSubmatch(selector.Sel.Name); m != nil {
			return strings.ToLower(m[1])
		}
	}
	return ""
}

// enclosingHelper returns the innermost named function in stack. Its name is empty if there is none.
func enclosingHelper(s source, constructor *ast.CallExpr, stack []ast.Node) metricHelper {
	h := metricHelper{source: s, constructor: constructor}
	var params []*ast.Field
	for _, n := range stack {
		switch n := n.(type) {
		case *ast.FuncDecl:
			h.name, params = n.Name.Name, n.Type.Params.List
		case *ast.AssignStmt:
			if f, ok := n.Rhs[0].(*ast.FuncLit); ok {
				h.name, params, h.local = fmt.Sprint(n.Lhs[0]), f.Type.Params.List, true
			}
		}
	}
	for _, field := range params {
		for _, name := range field.Names {
			h.params = append(h.params, name.Name)
		}
	}
	return h
}

// metrics evaluates the helper's constructor for each call of the helper.
func (h metricHelper) metrics(t *testing.T, all []source) (metrics []metric) {
	t.Helper()
	for _, s := range all {
		if !strings.Contains(s.text, h.name+"(") {
			continue
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok || !h.isCalledBy(s, call) {
				return true
			}
			args := map[string][]ast.Expr{}
			for _, param := range h.params {
				args[param] = nil
			}
			for i, arg := range call.Args {
				param := h.params[min(i, len(h.params)-1)] // the last one may be variadic
				args[param] = append(args[param], arg)
			}
			m, err := evalMetric(h.source, h.constructor, args)
			if err != nil {
				t.Errorf("%s, called at %s: %v", h.source.set.Position(h.constructor.Pos()), s.set.Position(call.Pos()), err)
				return true
			}
			m.dir = s.dir
			metrics = append(metrics, m)
			return true
		})
	}
	return metrics
}

func (h metricHelper) isCalledBy(s source, call *ast.CallExpr) bool {
	switch f := call.Fun.(type) {
	case *ast.Ident:
		return f.Name == h.name && (s.path == h.source.path || !h.local && s.dir == h.source.dir)
	case *ast.SelectorExpr:
		return f.Sel.Name == h.name && fmt.Sprint(f.X) == path.Base(h.source.dir)
	}
	return false
}

// evalMetric evaluates a constructor call. args holds the arguments of the enclosing helper, if any.
func evalMetric(s source, call *ast.CallExpr, args map[string][]ast.Expr) (metric, error) {
	e := &evaluator{args: args}
	m := metric{dir: s.dir, kind: constructorKind(call)}
	if m.kind == "desc" {
		m.name, m.help, m.labels = e.string(call.Args[0]), e.string(call.Args[1]), e.strings(call.Args[2])
		m.labels = append(m.labels, e.labelNames(s, call.Args[3])...)
		m.kind = "gauge" // a Desc has no type, so rely on the naming convention
		if strings.HasSuffix(m.name, "_total") {
			m.kind = "counter"
		}
		return m, e.err
	}
	opts := e.fields(call.Args[0])
	var parts []string
	for _, field := range []string{"Namespace", "Subsystem", "Name"} {
		if part := e.string(opts[field]); part != "" {
			parts = append(parts, part)
		}
	}
	m.name, m.help = strings.Join(parts, "_"), e.string(opts["Help"])
	m.labels = e.labelNames(s, opts["ConstLabels"])
	if strings.HasSuffix(call.Fun.(*ast.SelectorExpr).Sel.Name, "Vec") {
		m.labels = append(m.labels, e.strings(call.Args[1])...)
	}
	return m, e.err
}

// evaluator computes expressions that consist of literals and a helper's parameters. It records a failure in err.
type evaluator struct {
	args map[string][]ast.Expr
	err  error
}

func (e *evaluator) fail(x ast.Expr) {
	e.err = fmt.Errorf("cannot evaluate %T %[1]v; use a literal", x)
}

// string evaluates a string expression. It returns "" for nil.
func (e *evaluator) string(x ast.Expr) string {
	switch x := x.(type) {
	case nil:
		return ""
	case *ast.BasicLit:
		if text, err := strconv.Unquote(x.Value); err == nil {
			return text
		}
	case *ast.BinaryExpr:
		if x.Op == token.ADD {
			return e.string(x.X) + e.string(x.Y)
		}
	case *ast.Ident:
		if arg := e.args[x.Name]; len(arg) == 1 {
			caller := &evaluator{}
			if text := caller.string(arg[0]); caller.err == nil {
				return text
			}
		}
	}
	e.fail(x)
	return ""
}

// strings evaluates a slice literal, a variadic parameter or nil.
func (e *evaluator) strings(x ast.Expr) (list []string) {
	items, ok := e.args[fmt.Sprint(x)]
	if literal, isLiteral := x.(*ast.CompositeLit); isLiteral {
		items = literal.Elts
	} else if !ok && fmt.Sprint(x) != "nil" {
		e.fail(x)
	}
	for _, item := range items {
		list = append(list, e.string(item))
	}
	return list
}

// fields returns the values of a struct or map literal by key.
func (e *evaluator) fields(x ast.Expr) map[string]ast.Expr {
	literal, ok := x.(*ast.CompositeLit)
	if !ok {
		e.fail(x)
		return nil
	}
	fields := map[string]ast.Expr{}
	for _, item := range literal.Elts {
		switch pair, _ := item.(*ast.KeyValueExpr); {
		case pair == nil:
			e.fail(item)
		case isIdent(pair.Key):
			fields[fmt.Sprint(pair.Key)] = pair.Value
		default:
			fields[e.string(pair.Key)] = pair.Value
		}
	}
	return fields
}

func isIdent(x ast.Expr) bool {
	_, ok := x.(*ast.Ident)
	return ok
}

// labelNames returns the keys of constant labels: nil, a map literal, or a variable that s initializes with one.
func (e *evaluator) labelNames(s source, x ast.Expr) []string {
	if x == nil || fmt.Sprint(x) == "nil" {
		return nil
	}
	name := fmt.Sprint(x)
	for n := range ast.Preorder(s.file) {
		if assign, ok := n.(*ast.AssignStmt); ok && assign.Pos() < x.Pos() && fmt.Sprint(assign.Lhs[0]) == name {
			x = assign.Rhs[0]
		}
	}
	return slices.Sorted(maps.Keys(e.fields(x)))
}
