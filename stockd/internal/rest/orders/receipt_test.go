package orders

import (
	"testing"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/ticket/paper"
)

func TestPrintTranslationsExist(t *testing.T) {
	t.Parallel()
	keys := []string{"void", "needs_name", "line.charged_back", "paid.with", "corrects"}
	for _, method := range deskMethods {
		keys = append(keys, "paid."+method)
	}
	for _, key := range keys {
		if paper.Texts["en"][key] == nil {
			t.Errorf("missing translation %s", key)
		}
	}
}

func TestFreeOrderNamesNoProvider(t *testing.T) {
	t.Parallel()
	o := &ledger.Order{Payments: []ledger.Payment{{Provider: steps.Free, State: "captured"}}}
	if got := paidWith(o, rest.PrintOptions{Lang: "en"}, nil); got != "Free of charge" {
		t.Errorf("got %q", got)
	}
}
