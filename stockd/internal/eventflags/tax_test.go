package eventflags

import (
	"testing"

	"ticketrush/client/shop"
	"ticketrush/stockd/internal/stocklist"
)

// The face value belongs to the organiser and the fee to the operator, so neither may pay the other's tax.
func TestIncludedRateSplitsTaxAmount(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		rate, feeRate  string
		tax, face, fee int64
	}{
		{"19", "", 2090, 11900, 1190},
		{"7", "19", 890, 10700, 1190},
		{"19", "", 1900, 11900, 1000}, // the fee was not taxed
		{"19", "", 0, 10000, 1000},
		{"7", "", 2090, 12020, 1070},
	} {
		flags := TaxFlags{TaxRate: c.rate, FeeTaxRate: c.feeRate, TaxIncluded: new(true)}
		prices, err := flags.AddRates(&shop.Event{Prices: []shop.Price{{Face: 10000, Fee: 1000, Tax: c.tax}}}, nil)
		if err != nil || len(prices) != 1 || prices[0]["face"] != c.face || prices[0]["fee"] != c.fee {
			t.Errorf("%+v: got %v, %v", c, prices, err)
		}
	}
}

func TestAddRatesSkipsRemovedPrices(t *testing.T) {
	t.Parallel()
	ev := &shop.Event{Prices: []shop.Price{{Category: "A", Type: "adult"}, {Category: "A", Type: "child"}}}
	prices, err := (&TaxFlags{TaxRate: "7"}).AddRates(ev, nil, ParsePriceKey(ev, "A/child"))
	if err != nil || len(prices) != 1 || prices[0]["type"] != "adult" {
		t.Errorf("got %v, %v", prices, err)
	}
}

func TestStockListFlagsNeedARate(t *testing.T) {
	t.Parallel()
	for _, flags := range []TaxFlags{{TaxIncluded: new(true)}, {FeeTaxRate: "19"}} {
		if err := flags.SetDefaults([]stocklist.Item{{Tax: "1.90"}}); err == nil {
			t.Errorf("%+v is ignored", flags)
		}
		if err := flags.SetDefaults([]stocklist.Item{{}, {TaxRate: "7"}}); err != nil {
			t.Errorf("%+v: %v", flags, err)
		}
	}
}
