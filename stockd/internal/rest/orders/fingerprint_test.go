package orders

import (
	"encoding/json"
	"testing"

	"ticketrush/stockd/internal/rest"
)

// A fingerprint hashes the re-encoded body. Text must marshal as it was sent, not in its normalized form, so that
// requests from earlier versions keep their fingerprints.
func TestTextKeepsFingerprints(t *testing.T) {
	t.Parallel()
	const sent, stored = "Cafe\u0301", "Caf\u00e9"
	var order OrderBody
	if err := rest.DecodeJSON([]byte(`{"buyer":{"name":""}}`), &order); err != nil {
		t.Fatal(err)
	}
	for want, body := range map[string]any{
		`{"reason":"` + sent + `"}`: refundBody{Reason: sent},
		`{}`:                        refundBody{},
		`{"buyer":{"name":""}}`:     order,
	} {
		if got, err := json.Marshal(body); err != nil || string(got) != want {
			t.Errorf("%s %v, want %s", got, err, want)
		}
	}
	if rest.Text(sent).String() != stored || rest.Text(sent).Length() != 4 {
		t.Errorf("%q is stored as %q and has %d characters", sent, rest.Text(sent), rest.Text(sent).Length())
	}
}
