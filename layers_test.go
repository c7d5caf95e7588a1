package ticketrush

import (
	"go/ast"
	"path"
	"strings"
	"testing"
)

// layer orders the packages. A package may import only its own layer and lower ones.
type layer int

const (
	core       layer = iota // edge, stock and ledger, with the libraries that they use
	checkout                // orders and payments
	storefront              // shop, tickets and mail
	wiring                  // HTTP API, commands and test programs, which combine the three layers
)

func (l layer) String() string { return [...]string{"core", "checkout", "storefront", "wiring"}[l] }

// layers assigns directories, with their subdirectories, to layers. All other directories belong to the core.
var layers = map[string]layer{
	"stockd/order/steps":      core, // pure functions that the ledger and the simulator share
	"stockd/internal/catalog": core,
	"stockd/web/admin":        core, // static files, which the edge's live page shares
	"test/freeport":           core,

	"stockd/internal/seller": checkout,

	"stockd/contact": checkout,
	"stockd/order":   checkout,
	"stockd/payment": checkout,

	"stockd/demo":   storefront,
	"stockd/mail":   storefront,
	"stockd/rush":   storefront,
	"stockd/ticket": storefront,
	"stockd/web":    storefront,

	"stockd/api":      wiring,
	"stockd/command":  wiring,
	"stockd/config":   wiring,
	"stockd/internal": wiring,
	"stockd/serve":    wiring,
	"test":            wiring,
	"examples":        wiring,
	"scripts/notices": wiring,
}

func layerOf(dir string) layer {
	if dir == "stockd" { // package main
		return wiring
	}
	for ; dir != "."; dir = path.Dir(dir) {
		if l, ok := layers[dir]; ok {
			return l
		}
	}
	return core
}

func TestHouseLayers(t *testing.T) {
	t.Parallel()
	for _, s := range sources(t) {
		if s.isTest {
			continue
		}
		for _, spec := range s.file.Imports {
			imported, ours := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), "ticketrush/")
			if ours && layerOf(imported) > layerOf(s.dir) {
				t.Errorf("%s (%v) imports %s (%v)", s.path, layerOf(s.dir), imported, layerOf(imported))
			}
		}
	}
}

// TestHouseNarrowLedgerInterfaces checks that only wiring code depends on all methods of ledger.DB. Other packages may
// name the type in their released, exported API, but must use it through an interface of their own.
func TestHouseNarrowLedgerInterfaces(t *testing.T) {
	t.Parallel()
	for _, s := range sources(t) {
		if s.isTest || layerOf(s.dir) == wiring && !strings.HasPrefix(s.dir, "stockd/internal/rest") {
			continue
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				return !n.Name.IsExported()
			case *ast.Field:
				return len(n.Names) == 0 || !n.Names[0].IsExported()
			case *ast.SelectorExpr:
				if pkg, ok := n.X.(*ast.Ident); ok && pkg.Name == "ledger" && n.Sel.Name == "DB" {
					t.Errorf("%s uses ledger.DB: declare an interface with the methods that it calls", s.set.Position(n.Pos()))
				}
			}
			return true
		})
	}
}

// packageLinesMax limits the hand-written source of a package, without its tests.
const packageLinesMax = 6000

func TestHousePackageSizes(t *testing.T) {
	t.Parallel()
	lines := map[string]int{}
	for _, s := range sources(t) {
		if !s.isTest && !s.generated && !strings.HasPrefix(s.dir, "test/") {
			lines[s.dir] += strings.Count(s.text, "\n")
		}
	}
	for dir, n := range lines {
		if n > packageLinesMax {
			t.Errorf("%s has %d lines, over %d: move one of its jobs to an internal package", dir, n, packageLinesMax)
		}
	}
}
