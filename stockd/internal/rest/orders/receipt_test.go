package orders

import (
	"testing"

	"ticketrush/stockd/ticket/paper"
)

func TestPrintTranslationsExist(t *testing.T) {
	t.Parallel()
	keys := []string{"void", "needs_name", "line.charged_back", "paid.with"}
	for _, method := range deskMethods {
		keys = append(keys, "paid."+method)
	}
	for _, key := range keys {
		if paper.Texts["en"][key] == nil {
			t.Errorf("missing translation %s", key)
		}
	}
}
