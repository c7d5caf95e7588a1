package api

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/pb33f/libopenapi"
	v3 "github.com/pb33f/libopenapi/datamodel/high/v3"

	"ticketrush/stockd/internal/rest/problem"
)

func model(t *testing.T) *libopenapi.DocumentModel[v3.Document] {
	t.Helper()
	doc, err := libopenapi.NewDocument(Contract)
	if err != nil {
		t.Fatal(err)
	}
	m, err := doc.BuildV3Model()
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestContractHasNoDanglingReferences(t *testing.T) {
	t.Parallel()
	m := model(t)
	for _, e := range m.Index.GetReferenceIndexErrors() {
		t.Error(e)
	}
	for _, e := range m.Index.GetOperationParametersIndexErrors() {
		t.Error(e)
	}
	v, err := contract()
	if err != nil {
		t.Fatal(err)
	}
	contractMu.Lock()
	defer contractMu.Unlock()
	if ok, errs := v.ValidateDocument(); !ok {
		for _, e := range errs {
			t.Error(e.Message, e.Reason, e.SchemaValidationErrors)
		}
	}
}

// mounted lists the operations that are not in the route table: Config.Pages, Config.Admin and the scanner page.
var mounted = []string{"GET /sandbox/pay/{payment}", "POST /sandbox/pay/{payment}", "GET /admin", "GET /admin/finance",
	"GET /admin/keys", "GET /admin/seller", "GET /admin/events", "GET /admin/counter", "GET /admin/orders",
	"GET /v1/door/", "GET /v1/door/worker.js"}

func TestOnlyDocumentedDryRunsReachAHandler(t *testing.T) {
	t.Parallel()
	paths := model(t).Model.Paths.PathItems
	for _, rt := range newServer(Config{}).routes() {
		if rt.method == http.MethodGet {
			continue
		}
		op := paths.GetOrZero(rt.path).GetOperations().GetOrZero(strings.ToLower(rt.method))
		documented := slices.ContainsFunc(op.Parameters, func(p *v3.Parameter) bool { return p.Name == "dry_run" })
		if err := rt.checkDryRun(httptest.NewRequest(rt.method, "/?dry_run=true", nil)); (err == nil) != documented {
			t.Errorf("%s %s: a dry run is documented: %v, and gets %v", rt.method, rt.path, documented, err)
		}
	}
}

func TestContractAndRoutesAreTheSame(t *testing.T) {
	t.Parallel()
	var documented, served []string
	for path, item := range model(t).Model.Paths.PathItems.FromOldest() {
		for method := range item.GetOperations().FromOldest() {
			documented = append(documented, strings.ToUpper(method)+" "+path)
		}
	}
	for _, rt := range newServer(Config{}).routes() {
		served = append(served, rt.method+" "+rt.path)
	}
	served = append(served, mounted...)
	slices.Sort(documented)
	slices.Sort(served)
	if !slices.Equal(documented, served) {
		t.Errorf("documented:\n%s\nserved:\n%s", strings.Join(documented, "\n"), strings.Join(served, "\n"))
	}
}

func TestContractAndProblemsAreTheSame(t *testing.T) {
	t.Parallel()
	schema, _ := model(t).Model.Components.Schemas.Get("ProblemType")
	var documented, known []string
	for _, node := range schema.Schema().Enum {
		documented = append(documented, node.Value)
	}
	for _, k := range problem.Types() {
		known = append(known, "/problems/"+k.Name)
	}
	slices.Sort(documented)
	slices.Sort(known)
	if !slices.Equal(documented, known) {
		t.Errorf("documented:\n%s\nknown:\n%s", strings.Join(documented, "\n"), strings.Join(known, "\n"))
	}
}

// errorCounter is a testing.TB that counts errors instead of failing.
type errorCounter struct {
	testing.TB
	count int
}

func (c *errorCounter) Errorf(string, ...any) { c.count++ }

func (c *errorCounter) Helper() {}

// TestContractIsEnforced checks that withContractCheck, on which the other tests rely, detects invalid responses.
func TestContractIsEnforced(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		status            int
		contentType, body string
		wrong             bool
	}{
		"right":           {200, "application/json", `{"status":"ok"}`, false},
		"missing field":   {200, "application/json", `{}`, true},
		"unknown field":   {200, "application/json", `{"status":"ok","more":1}`, true},
		"not in the enum": {200, "application/json", `{"status":"fine"}`, true},
		"other type":      {200, "text/plain", `ok`, true},
		"bare problem":    {500, "application/problem+json", `{"type":"/problems/internal","title":"x","status":500}`, true},
		"unknown problem": {500, "application/problem+json", `{"type":"/problems/x","title":"x","status":500}`, true},
	} {
		told := &errorCounter{TB: t}
		h := withContractCheck(told, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", c.contentType)
			w.WriteHeader(c.status)
			w.Write([]byte(c.body))
		}))
		h.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("GET", "/healthz", nil))
		if (told.count > 0) != c.wrong {
			t.Errorf("%s: %d errors", name, told.count)
		}
	}
}
