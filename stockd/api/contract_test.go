package api

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/pb33f/libopenapi-validator/schema_validation"
	"github.com/pb33f/libopenapi/datamodel/high/base"
	v3 "github.com/pb33f/libopenapi/datamodel/high/v3"
	"go.yaml.in/yaml/v3"

	"ticketrush/internal/testkit/contracttest"
)

// In a YAML flow mapping, an unquoted comma silently turns the rest of a string into a field with a null value.
func TestContractHasNoUnquotedCommas(t *testing.T) {
	t.Parallel()
	var doc any
	if err := model(t).Index.GetRootNode().Decode(&doc); err != nil {
		t.Fatal(err)
	}
	if members := nullFields(doc, ""); len(members) > 0 {
		t.Errorf("these fields are fragments of strings that need quotes:\n%s", strings.Join(members, "\n"))
	}
	if len(nullFields(map[string]any{"description": "Left out", "that of the request.": nil}, "")) != 1 {
		t.Error("the check misses a known error")
	}
}

// nullFields returns the paths of all fields whose value is null.
func nullFields(doc any, at string) (list []string) {
	switch doc := doc.(type) {
	case map[string]any:
		for name, value := range doc {
			if value == nil {
				list = append(list, at+"/"+name)
			}
			list = append(list, nullFields(value, at+"/"+name)...)
		}
	case []any:
		for _, value := range doc {
			list = append(list, nullFields(value, at+"/…")...)
		}
	}
	return list
}

func TestContractExamplesFitTheirSchemas(t *testing.T) {
	t.Parallel()
	m, checked := model(t), 0
	contractMu.Lock()
	defer contractMu.Unlock()
	validator := schema_validation.NewSchemaValidator()
	check := func(at string, schema *base.SchemaProxy, example interface{ Decode(any) error }) {
		var value any
		if err := example.Decode(&value); err != nil {
			t.Errorf("%s: %v", at, err)
			return
		}
		checked++
		if ok, errs := validator.ValidateSchemaObject(schema.Schema(), value); !ok {
			for _, e := range errs {
				t.Errorf("%s: %s %s", at, e.Reason, e.SchemaValidationErrors)
			}
		}
	}
	media := func(at string, media *v3.MediaType) {
		if media.Schema == nil {
			return
		}
		if media.Example != nil {
			check(at, media.Schema, media.Example)
		}
		for name, example := range media.Examples.FromOldest() {
			if example.Value != nil {
				check(at+" "+name, media.Schema, example.Value)
			}
		}
	}
	responses := func(at string, r *v3.Response) {
		for _, content := range r.Content.FromOldest() {
			media(at, content)
		}
	}
	for path, item := range m.Model.Paths.PathItems.FromOldest() {
		for method, op := range item.GetOperations().FromOldest() {
			at := method + " " + path
			if op.RequestBody != nil {
				for _, content := range op.RequestBody.Content.FromOldest() {
					media(at, content)
				}
			}
			for code, response := range op.Responses.Codes.FromOldest() {
				responses(at+" "+code, response)
			}
		}
	}
	for name, schema := range m.Model.Components.Schemas.FromOldest() {
		if example := schema.Schema().Example; example != nil {
			check("schema "+name, schema, example)
		}
	}
	if checked < 20 {
		t.Errorf("only %d examples were found", checked)
	}
}

// Client generators name a type after each parameter, response and schema, so the names must be distinct.
func TestContractNamesEachComponentOnce(t *testing.T) {
	t.Parallel()
	components := model(t).Model.Components
	taken := map[string]bool{}
	add := func(name string) {
		if taken[name] {
			t.Errorf("%q names both a schema and a parameter or response; rename the latter", name)
		}
		taken[name] = true
	}
	for name := range components.Schemas.KeysFromOldest() {
		add(name)
	}
	for name := range components.Parameters.KeysFromOldest() {
		add(name)
	}
	for name := range components.Responses.KeysFromOldest() {
		add(name)
	}
}

// Client generators create a type for each alternative of oneOf and anyOf, and some fail if it has none.
func TestContractAlternativesHaveTypes(t *testing.T) {
	t.Parallel()
	var doc any
	if err := model(t).Index.GetRootNode().Decode(&doc); err != nil {
		t.Fatal(err)
	}
	if list := untypedAlternatives(doc, ""); len(list) > 0 {
		t.Errorf("use if, then and else instead:\n%s", strings.Join(list, "\n"))
	}
	if len(untypedAlternatives(map[string]any{"anyOf": []any{map[string]any{"required": []any{"seat"}}}}, "")) != 1 {
		t.Error("the check misses a known error")
	}
}

// untypedAlternatives returns the paths of oneOf and anyOf alternatives that have neither type nor $ref.
func untypedAlternatives(doc any, at string) (list []string) {
	switch doc := doc.(type) {
	case map[string]any:
		for name, value := range doc {
			list = append(list, untypedAlternatives(value, at+"/"+name)...)
		}
	case []any:
		choices := strings.HasSuffix(at, "/oneOf") || strings.HasSuffix(at, "/anyOf")
		for _, value := range doc {
			choice, _ := value.(map[string]any)
			if choices && choice["type"] == nil && choice["$ref"] == nil {
				list = append(list, at)
			}
			list = append(list, untypedAlternatives(value, at+"/…")...)
		}
	}
	return list
}

func TestContractGeneratesUsableTypes(t *testing.T) {
	t.Parallel()
	w := httptest.NewRecorder()
	err := new(server).getContract(w, httptest.NewRequest(http.MethodGet, "/v1/openapi.yaml?variant=typescript", nil))
	var doc any
	if err := errors.Join(err, yaml.Unmarshal(w.Body.Bytes(), &doc)); err != nil {
		t.Fatal(err)
	}
	for _, hazard := range contracttest.FindGeneratorHazards(doc) {
		t.Error(hazard)
	}
	for _, want := range []string{"Default: fail.", "Default: 1200.", "#/components/schemas/Availability'", "text/csv"} {
		if !strings.Contains(w.Body.String(), want) {
			t.Errorf("the variant lacks %q", want)
		}
	}
	if w.Header().Get("ETag") == contractTag {
		t.Error("the variant has the ETag of the complete document")
	}
}
