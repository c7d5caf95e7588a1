package api

import (
	"encoding/json"
	"testing"

	"ticketrush/stockd/internal/rest"
)

// Composed and decomposed Unicode strings match each other, and an exact match takes precedence.
func TestTextMatchesAcrossNormalizationForms(t *testing.T) {
	t.Parallel()
	const composed, decomposed = "Caf\u00e9", "Cafe\u0301"
	for _, c := range []struct {
		list []string
		name string
		want int
	}{
		{[]string{"A", composed}, decomposed, 1},
		{[]string{"A", decomposed}, composed, 1},
		{[]string{decomposed, composed}, composed, 1},
		{[]string{"A", "Cafe"}, composed, -1},
	} {
		if got := rest.IndexText(c.list, c.name); got != c.want {
			t.Errorf("%q in %q: %d, want %d", c.name, c.list, got, c.want)
		}
	}
	w := newWorld(t)
	w.node.alter(1, func(ev *rest.Event) { ev.Types = []string{"adult", decomposed} })
	for _, name := range []string{composed, decomposed} {
		body, err := json.Marshal(map[string]any{"items": []map[string]string{{"seat": "N-1-1", "type": name}}})
		if err != nil {
			t.Fatal(err)
		}
		h := w.do("POST", "/v1/events/demo/holds", string(body), w.admitted(1)).want(t, 201, "")
		w.do("DELETE", "/v1/holds/"+h.string("id"), "", holdToken(h)).want(t, 204, "")
	}
}
