package chaos

import (
	"strings"
	"testing"
)

func TestRunRejectsUnknownFault(t *testing.T) {
	t.Parallel()
	if _, err := Run(t.Context(), Options{Faults: []string{"earthquake"}}); err == nil ||
		!strings.Contains(err.Error(), "cut-bytes") {
		t.Errorf("error %v does not list the valid faults", err)
	}
	if all, err := selectFaults(nil); err != nil || len(all) != len(Faults()) {
		t.Errorf("%d faults, %v", len(all), err)
	}
}
