package host

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"ticketrush/room"
)

// The admin API takes the filter's fields at the top level, next to the reason, as for other actions.
func TestFilterAction(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 12, 1, 9, 0, 0, 0, time.UTC)
	rm, err := room.New(room.Settings{}, now)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ body, wantErr string }{
		{`{"mode":"shadow","free":64,"ceiling":1000}`, ""},
		{`{"accounts":"optional"}`, ""},
		{`{"reset":true}`, ""},
		{`{}`, `give "mode"`},
		{`{"accounts":"none"}`, "want required or optional"},
	} {
		change := Change{Action: "filter", Reason: "test"}
		if err := json.Unmarshal([]byte(c.body), &change); err != nil {
			t.Fatal(err)
		}
		before := rm.Seq()
		err := apply(rm, change, now)
		var invalid *InvalidChange
		switch {
		case c.wantErr == "":
			if err != nil {
				t.Errorf("%s: %v", c.body, err)
			}
		case !errors.As(err, &invalid) || !strings.Contains(err.Error(), c.wantErr):
			t.Errorf("%s: %v, want %q", c.body, err, c.wantErr)
		case rm.Seq() != before:
			t.Errorf("%s was rejected but recorded in the journal", c.body)
		}
		rm.Take(now)
		rm.Stored()
	}
}
