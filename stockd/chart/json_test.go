package chart

import (
	"fmt"
	"strings"
	"testing"
)

func TestStageOutOfRangeIsRejected(t *testing.T) {
	t.Parallel()
	const plan = `{"zones":[{"rows":[{"seats":[{"seat_number":"1"}]}],"areas":[{"text":"Stage",%s}]}]}`
	for _, field := range []string{`"rotation":1e999`, `"rotation":1e308`, `"width":1e999`, `"height":-1e300`} {
		_, _, err := Import(fmt.Appendf(nil, plan, field), Options{})
		if err == nil || !strings.Contains(err.Error(), "/zones/0/areas/0: has a size or rotation that is out of range") {
			t.Errorf("%s: %v", field, err)
		}
	}
}

func TestSeatsAreCountedWhileReading(t *testing.T) {
	t.Parallel()
	rows := `[{"seats":[{"seat_number":"1"}]},{"seats":[0` + strings.Repeat(",0", SeatsMax-1) + `]}]`
	_, _, err := Import([]byte(`{"zones":[{"rows":`+rows+`}]}`), Options{})
	if err == nil || !strings.Contains(err.Error(), "/zones/0/rows/1/seats: raises the number of seats to 500001") {
		t.Errorf("got %.300v, want the seat limit error", err)
	}
}
