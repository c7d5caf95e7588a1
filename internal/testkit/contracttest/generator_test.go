package contracttest

import (
	"encoding/json"
	"testing"
)

func TestFindGeneratorHazards(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int{
		`{"properties": {"on_conflict": {"default": "fail"}}}`:                          1,
		`{"allOf": [{"properties": {"stop": {"default": false}}}]}`:                     1,
		`{"parameters": [{"schema": {"default": 0}}]}`:                                  0,
		`{"properties": {"default": {"type": "string"}}}`:                               0,
		`{"responses": {"200": {"content": {"application/json": {}, "text/csv": {}}}}}`: 1,
		`{"responses": {"200": {"content": {"image/png": {}, "image/jpeg": {}}}}}`:      0,
		`{"requestBody": {"content": {"application/json": {}, "text/csv": {}}}}`:        0,
	} {
		var doc any
		if err := json.Unmarshal([]byte(text), &doc); err != nil {
			t.Fatal(err)
		}
		if got := FindGeneratorHazards(doc); len(got) != want {
			t.Errorf("%s: got %q, want %d", text, got, want)
		}
	}
}
