package ticketrush

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"unicode/utf8"
)

const (
	fileLinesMax     = 500
	functionLinesMax = 70
)

// allowed lists the project packages that each package may import. Every package must have an entry.
var allowed = map[string][]string{
	"pass":         {"stockd/textfile"},
	"pass/account": {},
	"room":         {"room/draw", "room/merkle"},
	"room/merkle":  {},
	"room/draw":    {"room/merkle"},
	"room/openlog": {"room/merkle", "room/draw"},
	"room/host":    {"room", "room/draw", "room/merkle", "room/openlog", "pass"},
	"client":       {"pass", "stockd/stock", "client/transit", "room", "room/draw", "room/host"},
	"client/shop":  {},
	"caddymodule": {"room", "room/draw", "room/host", "room/openlog", "pass", "pass/account", "caddymodule/botfilter",
		"internal/keywatch",
		"caddymodule/directive", "caddymodule/line", "caddymodule/page", "caddymodule/upstream",
		"caddymodule/internal/admin", "caddymodule/internal/captcha", "caddymodule/internal/cors",
		"caddymodule/internal/problem", "caddymodule/internal/request", "caddymodule/internal/respond",
		"caddymodule/internal/routecheck", "caddymodule/internal/live", "caddymodule/internal/roomevents"},

	"caddymodule/internal/admin": {"caddymodule/internal/history", "caddymodule/internal/respond", "caddymodule/line",
		"room", "room/host"},
	"caddymodule/internal/caddy":      {"caddymodule/program"},
	"caddymodule/internal/history":    {},
	"caddymodule/internal/live":       {"stockd/web/admin"},
	"caddymodule/internal/captcha":    {"caddymodule/internal/request", "caddymodule/page", "caddymodule/upstream"},
	"caddymodule/internal/cors":       {"caddymodule/internal/respond", "internal/cors"},
	"caddymodule/internal/problem":    {},
	"caddymodule/internal/request":    {},
	"caddymodule/internal/respond":    {"caddymodule/internal/problem", "caddymodule/internal/request"},
	"caddymodule/internal/routecheck": {},
	"caddymodule/internal/roomevents": {"caddymodule/page", "caddymodule/upstream", "room"},

	"caddymodule/page/internal/generate": {},

	"caddymodule/directive": {},
	"caddymodule/program":   {"caddymodule"},
	"caddymodule/line": {"caddymodule/botfilter", "caddymodule/page", "caddymodule/upstream", "client", "room",
		"room/draw", "room/host", "room/openlog", "pass", "caddymodule/internal/history", "internal/roommetrics",
		"caddymodule/internal/roomevents"},
	"caddymodule/upstream":  {"caddymodule/directive", "client", "room", "stockd/textfile"},
	"caddymodule/page":      {"stockd/textfile", "stockd/locale"},
	"caddymodule/botfilter": {},
	"charts":                {},
	"examples/shop":         {"client/shop", "stockd/demo"},
	"charts/arena":          {"stockd/chart"},
	"internal/admission":    {"internal/ticketdays", "ledger/db", "stockd/stock"},
	"internal/placement":    {"stockd/returns", "stockd/stock"},
	"internal/bound":        {},
	"internal/cors":         {},
	"internal/jsonscan":     {},
	"internal/witness":      {},
	"internal/keywatch":     {"pass/account"},
	"internal/pgconn":       {},
	"internal/roommetrics":  {"room"},
	"ledger": {"ledger/db", "ledger/journal", "ledger/pgdev", "stockd/order/steps", "stockd/owner",
		"stockd/stock", "internal/pgconn", "internal/witness", "ledger/internal/flushenc", "ledger/internal/bulk",
		"internal/batch", "internal/admission", "ledger/internal/warmup"},
	"ledger/internal/warmup":   {"ledger/db", "stockd/owner", "stockd/stock"},
	"ledger/internal/flushenc": {"ledger/journal", "stockd/owner", "stockd/stock"},

	"ledger/journal": {},
	"ledger/reconcile": {"ledger", "ledger/db", "ledger/journal", "ledger/money", "room/merkle", "stockd/stock",
		"ledger/internal/records"},
	"ledger/internal/records": {"ledger/db"},
	"ledger/db":               {"stockd/stock"},
	"ledger/money":            {},
	"ledger/finance": {"ledger", "ledger/reconcile", "ledger/db", "ledger/money", "room/merkle", "ledger/internal/records",
		"stockd/table", "stockd/textfile", "stockd/stock"},
	"ledger/pgdev":    {},
	"internal/pgtest": {"ledger/pgdev", "test/freeport"},

	"internal/testkit":            {"ledger/pgdev"},
	"internal/testkit/edgetest":   {"caddymodule/program", "internal/testkit", "test/freeport"},
	"internal/testkit/ledgertest": {"internal/testkit", "ledger", "ledger/pgdev"},
	"internal/testkit/nodetest":   {"client/transit", "internal/testkit", "pass", "stockd/node", "stockd/rooms"},

	"internal/testkit/contracttest": {},

	"stockd/textfile":      {},
	"stockd/locale":        {"ledger/money", "stockd/textfile"},
	"stockd/table":         {"stockd/textfile"},
	"stockd/stock":         {},
	"stockd/chart":         {"stockd/stock", "stockd/table", "stockd/textfile", "internal/jsonscan"},
	"stockd/owner":         {"stockd/stock"},
	"stockd/returns":       {"stockd/stock"},
	"stockd/cluster":       {"client"},
	"ledger/batch":         {"internal/batch"},
	"internal/batch":       {"internal/pgconn"},
	"ledger/internal/bulk": {"internal/batch", "internal/pgconn", "ledger/db", "stockd/order/steps"},
	"stockd/contact":       {"stockd/order/steps", "ledger", "internal/batch", "ledger/db", "stockd/stock"},
	"stockd/order": {"stockd/contact", "ledger", "internal/batch", "stockd/order/steps", "stockd/stock",
		"internal/admission", "ledger/db"},
	"stockd/order/steps": {"stockd/stock"},
	"stockd/payment/sandbox": {"stockd/order", "internal/batch", "stockd/payment/paypage", "stockd/payment",
		"stockd/locale",
		"client/transit", "ledger", "ledger/finance", "ledger/money"},
	"stockd/payment/paypage":      {"stockd/locale"},
	"stockd/ticket/paper":         {"stockd/ticket/paper/pdf", "stockd/locale", "internal/exif"},
	"stockd/ticket/paper/pdf":     {},
	"stockd/ticket/paper/pdftest": {},
	"stockd/payment":              {"stockd/order", "ledger", "ledger/finance"},
	"stockd/payment/stripe/fake":  {},
	"stockd/ticket/gate": {"stockd/order", "stockd/stock", "stockd/textfile", "stockd/ticket/gate/camera",
		"internal/admission", "internal/ticketdays", "internal/jsonscan"},
	"stockd/ticket/gate/camera": {},
	"stockd/web/site":           {"stockd/internal/seller", "stockd/locale", "stockd/ticket/paper"},
	"stockd/api/shed":           {},
	"stockd/api/conns":          {},
	"client/transit":            {"stockd/textfile"},
	"stockd/web/admin":          {},
	"stockd/node": {"stockd/owner", "stockd/stock", "stockd/returns", "stockd/chart", "stockd/cluster",
		"client/transit", "ledger", "room", "client", "pass", "internal/pgconn", "internal/witness",
		"internal/admission", "ledger/db", "stockd/internal/catalog"},
	"stockd/internal/seller": {"ledger/db", "internal/exif"},
	"internal/exif":          {},
	"stockd/internal/catalog": {"stockd/owner", "stockd/stock", "stockd/chart", "ledger", "ledger/db",
		"internal/ticketdays", "internal/venuetime"},
	"stockd/rooms": {"stockd/node", "stockd/owner", "stockd/stock", "ledger/batch", "ledger", "client", "room",
		"room/draw", "room/host", "pass", "ledger/db", "internal/roommetrics"},
	"stockd/api": {"ledger", "ledger/finance", "pass", "pass/account", "stockd/api/shed", "stockd/chart",
		"client", "internal/cors", "stockd/web/site", "stockd/internal/scanner",
		"internal/admission", "stockd/internal/rest/door",
		"stockd/contact", "stockd/internal/rest", "stockd/internal/rest/admin", "stockd/internal/rest/boxoffice",
		"stockd/internal/rest/events", "stockd/internal/rest/finance", "stockd/internal/rest/holds",
		"stockd/internal/feed", "stockd/internal/rest/feed", "stockd/internal/rest/buyers",
		"stockd/internal/seller", "stockd/internal/rest/sellers",
		"stockd/internal/rest/orders", "stockd/internal/rest/problem", "stockd/internal/rest/tickets", "stockd/mail",
		"stockd/node", "stockd/order", "stockd/order/steps", "stockd/owner", "stockd/returns", "stockd/stock"},
	"stockd/internal/rest": {"internal/jsonscan", "internal/venuetime", "ledger", "ledger/finance", "ledger/money",
		"internal/admission",
		"pass", "pass/account", "stockd/chart", "stockd/contact", "stockd/internal/rest/problem", "stockd/locale",
		"stockd/node", "stockd/order", "stockd/stock", "stockd/table", "stockd/ticket/paper", "stockd/internal/seller"},
	"stockd/internal/rest/admin": {"ledger", "stockd/internal/rest", "stockd/internal/rest/problem", "stockd/node"},
	"stockd/internal/rest/boxoffice": {"internal/placement", "ledger", "ledger/finance", "stockd/contact",
		"stockd/internal/rest", "stockd/internal/rest/holds", "stockd/internal/rest/problem", "stockd/locale",
		"stockd/node", "stockd/order", "stockd/stock", "stockd/table", "stockd/internal/till", "ledger/db"},
	"stockd/internal/rest/buyers": {"ledger", "ledger/db", "ledger/finance", "stockd/contact", "stockd/internal/rest",
		"stockd/internal/rest/problem", "stockd/order"},
	"stockd/internal/till": {"ledger", "ledger/db", "ledger/finance", "ledger/money", "stockd/command/failure",
		"stockd/order"},
	"stockd/internal/rest/events": {"client", "ledger", "ledger/finance", "ledger/money", "pass", "stockd/chart",
		"stockd/internal/rest", "stockd/internal/rest/problem", "stockd/mail", "stockd/node", "stockd/owner",
		"stockd/stock", "stockd/locale", "stockd/ticket/paper"},
	"stockd/internal/rest/sellers": {"stockd/internal/rest", "stockd/internal/rest/problem", "stockd/internal/seller"},
	"stockd/internal/feed":         {"ledger/db", "stockd/stock"},
	"stockd/internal/rest/feed":    {"stockd/internal/feed", "stockd/internal/rest", "stockd/internal/rest/problem"},
	"stockd/internal/rest/finance": {"ledger/finance", "stockd/internal/rest", "stockd/internal/rest/problem"},
	"stockd/internal/accounting":   {"ledger/finance", "stockd/command/failure", "stockd/table"},
	"stockd/internal/demosetup":    {"charts", "client/shop", "stockd/demo"},
	"stockd/internal/eventflags":   {"client/shop", "ledger/money", "stockd/internal/stocklist", "stockd/stock"},
	"stockd/internal/stocklist":    {"ledger/money", "stockd/chart", "stockd/stock", "stockd/table"},
	"stockd/internal/rest/holds": {"internal/placement", "ledger", "pass", "pass/account", "stockd/internal/rest",
		"stockd/internal/rest/problem", "stockd/node", "stockd/order", "stockd/returns", "stockd/stock"},
	"stockd/internal/rest/orders": {"ledger", "ledger/money", "stockd/contact", "stockd/internal/rest",
		"stockd/internal/rest/problem", "stockd/locale", "stockd/mail", "stockd/order", "stockd/stock",
		"stockd/ticket/paper", "stockd/order/steps", "ledger/db", "stockd/internal/seller"},
	"stockd/internal/rest/problem": {"ledger", "ledger/money", "stockd/chart", "stockd/node", "stockd/order",
		"stockd/order/steps"},
	"stockd/internal/rest/door": {"internal/admission", "ledger", "ledger/db", "stockd/contact", "stockd/internal/rest",
		"stockd/internal/rest/problem", "stockd/order", "stockd/stock", "stockd/ticket/gate", "stockd/ticket/gate/camera",
		"stockd/ticket/paper"},
	"stockd/internal/rest/tickets": {"ledger", "stockd/contact", "stockd/internal/rest", "internal/admission",
		"stockd/internal/rest/problem", "stockd/locale", "stockd/mail", "stockd/node", "stockd/order", "stockd/stock",
		"stockd/ticket/calendar", "stockd/ticket/gate", "stockd/ticket/paper",
		"internal/ticketdays", "stockd/internal/seller"},
	"stockd/mail": {"ledger", "ledger/db", "stockd/contact", "stockd/locale", "stockd/stock", "stockd/textfile",
		"stockd/ticket/paper"},
	"stockd/ticket/calendar": {},
	"stockd/demo/mailbox":    {},
	"stockd/rush":            {"client/shop", "internal/loadreport", "internal/waitpage"},
	"internal/loadreport":    {},
	"internal/waitpage":      {"client/shop"},
	"stockd/demo": {"ledger", "ledger/pgdev", "charts", "stockd/rush", "stockd/web/site", "pass", "client",
		"client/shop", "stockd/demo/mailbox"},
	"test/chaos": {"stockd/demo", "stockd/stock", "stockd/chart", "ledger", "ledger/reconcile", "client/shop",
		"client", "room", "room/host", "internal/pgtest", "ledger/pgdev"},
	"test/chaos/cmd":             {"test/chaos"},
	"test/bots":                  {"stockd/demo", "client/shop", "test/sim/mutants", "caddymodule/botfilter"},
	"test/bots/cmd":              {"test/bots"},
	"stockd/command/failure":     {},
	"stockd/internal/probe":      {"stockd/command/failure"},
	"internal/doctest":           {},
	"stockd/internal/verifydraw": {"room/draw", "room/openlog", "stockd/command/failure", "stockd/textfile"},
	"stockd/internal/setup":      {"pass", "stockd/command/failure", "stockd/textfile"},
	"stockd/internal/rehearse":   {"client/shop", "internal/loadreport", "internal/waitpage", "stockd/command/failure"},
	"stockd/internal/doctor": {"client", "client/transit", "internal/pgconn", "ledger", "ledger/db",
		"stockd/api/conns", "stockd/command/failure", "stockd/config", "stockd/internal/checkup", "stockd/serve"},
	"stockd/internal/checkup": {},
	"stockd/internal/scanner": {"stockd/locale"},
	"stockd/internal/recovery": {"ledger", "ledger/db", "ledger/money", "stockd/command/failure", "stockd/order",
		"stockd/textfile"},
	"stockd/config": {"stockd/command/failure", "stockd/textfile", "pass/account", "stockd/order",
		"stockd/internal/feed", "internal/cors",
		"stockd/payment", "stockd/payment/sandbox", "ledger", "ledger/finance", "pass", "stockd/mail", "client/transit"},
	"stockd/serve":       {"*"},
	"stockd":             {"stockd/command"},
	"stockd/command":     {"*"},
	"test/bench":         {"client/shop", "internal/bound", "ledger/pgdev", "stockd/demo"},
	"test/freeport":      {},
	"test/install":       {},
	"test/containers":    {},
	"internal/venuetime": {},

	"internal/ticketdays": {},

	"test/bench/cmd":  {"test/bench", "internal/bound"},
	"scripts/summary": {},
	"scripts/notices": {"stockd/ticket/paper/pdf"},
	"test/packaging":  {},
	"test/browser":    {},
	"test/monitoring": {},
	"test/sim": {"stockd/owner", "stockd/stock", "stockd/order/steps", "internal/witness",
		"internal/placement"},
	"test/sim/mutants":   {},
	"test/sim/crowd":     {"room", "room/draw"},
	"test/sim/returned":  {"stockd/returns", "stockd/stock"},
	"test/sim/crowd/cmd": {"test/sim/crowd"},
	"test/sim/cmd":       {"test/sim", "test/sim/mutants"},
}

// provider lists the imports of a payment provider that has no entry in allowed.
var provider = []string{"stockd/order", "stockd/stock", "stockd/payment", "ledger/finance", "ledger/money"}

// registry is the only file that may import payment providers.
const registry = "stockd/config/providers.go"

// pure packages use no network, database or clock, so that tests, recovery and the simulator can run them unchanged.
var pure = []string{"pass", "pass/account", "room", "room/merkle", "room/draw", "room/openlog", "caddymodule/botfilter",
	"ledger/journal", "stockd/stock", "stockd/chart", "stockd/owner", "stockd/order/steps", "stockd/returns",
	"stockd/api/shed", "stockd/table", "stockd/textfile", "internal/jsonscan", "internal/witness", "internal/placement",
	"internal/ticketdays"}

// forbidden lists the import prefixes that pure packages must not use. net/netip is exempt, because it does no I/O.
var forbidden = []string{"net", "database/sql", "os/exec", "github.com/caddyserver",
	"github.com/lib/pq", "ticketrush/ledger"}

// source is one Go file of the project.
type source struct {
	path      string // slash-separated, from the root
	dir       string
	text      string
	file      *ast.File
	set       *token.FileSet
	isTest    bool
	generated bool
}

// sources returns all Go files of the project. Tests share the syntax trees and must not modify them.
func sources(t *testing.T) []source {
	t.Helper()
	all, err := parseSources()
	if err != nil {
		t.Fatal(err)
	}
	return slices.Clone(all)
}

var parseSources = sync.OnceValues(func() ([]source, error) {
	var all []source
	err := filepath.WalkDir(".", func(p string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && p != "." && (strings.HasPrefix(d.Name(), ".") ||
			slices.Contains([]string{"bin", "dist", "node_modules", "tools"}, d.Name())) {
			return fs.SkipDir
		}
		if d.IsDir() || !strings.HasSuffix(p, ".go") {
			return nil
		}
		text, err := os.ReadFile(p)
		if err != nil {
			return err
		}
		set := token.NewFileSet()
		file, err := parser.ParseFile(set, p, text, parser.ParseComments)
		if err != nil {
			return err
		}
		all = append(all, source{
			path: filepath.ToSlash(p), dir: path.Dir(filepath.ToSlash(p)), text: string(text), file: file, set: set,
			isTest: strings.HasSuffix(p, "_test.go"), generated: ast.IsGenerated(file),
		})
		return nil
	})
	return all, err
})

// TestHouseSizes logs long files and functions, which may have more than one job. It never fails.
func TestHouseSizes(t *testing.T) {
	t.Parallel()
	for _, s := range sources(t) {
		if s.generated {
			continue
		}
		if n := strings.Count(s.text, "\n"); n > fileLinesMax {
			t.Logf("hint: %s has %d lines, over %d: does it have one job?", s.path, n, fileLinesMax)
		}
		if s.isTest {
			continue
		}
		for _, d := range s.file.Decls {
			f, ok := d.(*ast.FuncDecl)
			if !ok || f.Body == nil {
				continue
			}
			if n := s.set.Position(f.End()).Line - s.set.Position(f.Pos()).Line + 1; n > functionLinesMax {
				t.Logf("hint: %s: function %s has %d lines, over %d", s.path, f.Name.Name, n, functionLinesMax)
			}
		}
	}
}

const columnsMax = 120

var (
	tagged  = regexp.MustCompile(`^.\w+:"`)
	figures = regexp.MustCompile(`^\s*//(\t|go:)`) // drawings, tables and directives in comments
)

// TestHouseColumns limits lines to 120 columns, except for struct tags, multi-line raw strings and figures in comments.
func TestHouseColumns(t *testing.T) {
	t.Parallel()
	for _, s := range sources(t) {
		if s.generated {
			continue
		}
		text := regexp.MustCompile("(?s)`[^`]*`").ReplaceAllStringFunc(s.text, func(raw string) string {
			if !strings.Contains(raw, "\n") && !tagged.MatchString(raw) {
				return raw
			}
			return strings.Repeat("\n", strings.Count(raw, "\n"))
		})
		for i, line := range strings.Split(text, "\n") {
			if utf8.RuneCountInString(line) > columnsMax && !figures.MatchString(line) {
				t.Errorf("%s:%d has more than %d columns", s.path, i+1, columnsMax)
			}
		}
	}
	files, err := filepath.Glob("queries/*.sql")
	if err != nil {
		t.Fatal(err)
	}
	functions, err := filepath.Glob("ledger/functions/*.sql")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range append(files, functions...) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for i, line := range strings.Split(string(text), "\n") {
			if utf8.RuneCountInString(line) > columnsMax {
				t.Errorf("%s:%d has more than %d columns", file, i+1, columnsMax)
			}
		}
	}
}

func TestHouseImports(t *testing.T) {
	t.Parallel()
	all := sources(t)
	i := slices.IndexFunc(all, func(s source) bool { return s.path == registry })
	registered := map[string]bool{}
	for _, spec := range all[i].file.Imports {
		name := strings.TrimPrefix(strings.Trim(spec.Path.Value, `"`), "ticketrush/")
		registered[name] = allowed[name] == nil
	}
	for _, s := range all {
		may, known := allowed[s.dir]
		if !known && registered[s.dir] {
			may, known = provider, true
		}
		if !known && s.dir != "." {
			t.Errorf("%s: package %s is not in the table of dependencies", s.path, s.dir)
			continue
		}
		for _, spec := range s.file.Imports {
			name := strings.Trim(spec.Path.Value, `"`)
			if ours, ok := strings.CutPrefix(name, "ticketrush/"); ok && !s.isTest && ours != s.dir &&
				!slices.Contains(may, ours) && !slices.Contains(may, "*") && (s.path != registry || !registered[ours]) {
				t.Errorf("%s imports %s: the table in house_test.go does not allow that", s.path, ours)
			} else if ok && !s.isTest && registered[ours] && s.path != registry {
				t.Errorf("%s imports %s: a payment provider is registered in %s, and nowhere else", s.path, ours, registry)
			}
			if strings.HasPrefix(name, "github.com/caddyserver/caddy") && !strings.HasPrefix(s.dir, "caddymodule") {
				t.Errorf("%s imports %s: only caddymodule knows Caddy", s.path, name)
			}
		}
	}
}

// TestHouseEdgeHasNoBundler follows the edge's imports through the project, because every custom Caddy build compiles
// them.
func TestHouseEdgeHasNoBundler(t *testing.T) {
	t.Parallel()
	all, dirs := sources(t), []string{"caddymodule"}
	for i := 0; i < len(dirs); i++ {
		for _, s := range all {
			if s.isTest || s.dir != dirs[i] {
				continue
			}
			for _, spec := range s.file.Imports {
				name := strings.Trim(spec.Path.Value, `"`)
				if dir, ours := strings.CutPrefix(name, "ticketrush/"); ours && !slices.Contains(dirs, dir) {
					dirs = append(dirs, dir)
				}
				if strings.HasPrefix(name, "github.com/evanw/esbuild") {
					t.Errorf("%s links esbuild into the edge: use it in caddymodule/page/internal/generate instead", s.path)
				}
			}
		}
	}
}

func TestHousePurePackages(t *testing.T) {
	t.Parallel()
	for _, s := range sources(t) {
		if s.isTest || !slices.Contains(pure, s.dir) {
			continue
		}
		for _, spec := range s.file.Imports {
			name := strings.Trim(spec.Path.Value, `"`)
			for _, f := range forbidden {
				if name != "net/netip" && (name == f || strings.HasPrefix(name, f+"/")) {
					t.Errorf("%s imports %s: %s is pure", s.path, name, s.dir)
				}
			}
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			sel, ok := n.(*ast.SelectorExpr)
			if !ok {
				return true
			}
			if x, ok := sel.X.(*ast.Ident); ok && x.Name == "time" &&
				slices.Contains([]string{"Now", "Since", "Until", "After", "Sleep", "NewTimer", "NewTicker", "AfterFunc", "Tick"},
					sel.Sel.Name) {
				t.Errorf("%s uses time.%s: in %s the time is passed in", s.set.Position(sel.Pos()), sel.Sel.Name, s.dir)
			}
			return true
		})
	}
}

func TestHouseTestsDoNotSleep(t *testing.T) {
	t.Parallel()
	for _, s := range sources(t) {
		if s.isTest && s.path != "house_test.go" && strings.Contains(s.text, "time.Sleep(") {
			t.Errorf("%s sleeps: wait for a signal, or use testing/synctest", s.path)
		}
	}
}

func TestHousePackageComments(t *testing.T) {
	t.Parallel()
	documented := map[string]bool{}
	for _, s := range sources(t) {
		if s.isTest && s.dir != "." {
			continue
		}
		documented[s.dir] = documented[s.dir] || s.file.Doc != nil || s.generated
	}
	for dir, ok := range documented {
		if !ok {
			t.Errorf("package %s has no package comment: add doc.go", dir)
		}
	}
}
