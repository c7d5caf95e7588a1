package eventflags

import (
	"encoding/json"
	"testing"
)

func TestAddDays(t *testing.T) {
	t.Parallel()
	body := map[string]any{}
	(&DayFlags{Days: map[string]string{"weekend": "2027-07-24, 2027-07-25", "pass": ""}}).AddDays(body)
	got, err := json.Marshal(body)
	if want := `{"days":{"pass":[],"weekend":["2027-07-24","2027-07-25"]}}`; err != nil || string(got) != want {
		t.Errorf("%s, %v; want %s", got, err, want)
	}
}
