package events

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

// applyPrice returns tier after the JSON fields of a request, and the field errors.
func applyPrice(t *testing.T, tier node.Tier, body string) (node.Tier, problem.FieldErrors) {
	t.Helper()
	var p priceBody
	if err := json.Unmarshal([]byte(body), &p); err != nil {
		t.Fatal(err)
	}
	var f problem.FieldErrors
	readAmounts(&tier, p, "EUR", "", &f)
	return tier, f
}

func TestPriceFieldsCombine(t *testing.T) {
	t.Parallel()
	const included = `{"face":10700,"fee":119,"tax_rate":7,"fee_tax_rate":19,"tax_included":true}`
	const added, amount = `{"face":1000,"fee":100,"tax_rate":19}`, `{"face":1000,"fee":100,"tax":50}`
	for _, c := range [][3]string{ // the current price, the change, and the result or error
		{`{}`, included, "10000 100 719 7/19 true"},
		{`{}`, `{"face":1000,"tax":0,"tax_rate":"7,5 %"}`, "1000 0 75 7.5/7.5 false"},
		{`{}`, `{"face":11900,"tax":1900,"tax_rate":19,"tax_included":true}`, "10000 0 1900 19/19 true"},
		{included, `{"face":21400}`, "20000 100 1419 7/19 true"},
		{included, `{"face":10000,"fee":100,"tax":719}`, "10000 100 719 7/19 true"},
		{included, `{"face":11000,"tax_rate":10}`, "10000 100 1019 10/19 true"},
		{included, `{"face":10700,"fee_tax_rate":""}`, "10000 111 708 7/7 true"},
		{included, `{"face":10000,"tax_included":false}`, "10000 100 719 7/19 false"},
		{included, `{"face":10000,"tax_rate":"","tax":5}`, "10000 100 5 / false"},
		{added, `{"face":1000,"tax_rate":0}`, "1000 100 0 0/0 false"},
		{amount, `{"face":2000}`, "2000 100 50 / false"},
		{amount, `{"face":2000,"tax_rate":10}`, "2000 100 210 10/10 false"},
		{added, `{"face":1000,"tax":0}`, "contradicts the rate, which gives 2.09 EUR (19 % added)"},
		{`{}`, `{"face":1000,"tax":191,"tax_rate":19}`, "contradicts"},
		{included, `{"face":12000,"fee":100,"tax":719,"fee_tax":19}`, "contradicts"},
		{`{}`, `{"face":1000,"tax_rate":101}`, "101 is not a tax rate"},
		{`{}`, `{"face":1000,"tax_rate":19,"fee_tax_rate":-1}`, "-1 is not a tax rate"},
		{amount, `{"face":1000,"tax_included":true}`, "The tax rate is required"},
		{`{}`, `{"face":1000,"fee_tax_rate":19}`, "The tax rate is required"},
	} {
		current, _ := applyPrice(t, node.Tier{}, c[0])
		p, f := applyPrice(t, current, c[1])
		got := fmt.Sprintf("%d %d %d %s/%s %t", p.Face, p.Fee, p.Tax, p.TaxRate, p.FeeTaxRate, p.TaxIncluded)
		if len(f) > 0 {
			got = fmt.Sprint(f)
		}
		if len(f) > 1 || !strings.Contains(got, c[2]) {
			t.Errorf("%s, then %s: got %s, want %s", c[0], c[1], got, c[2])
		}
	}
}

func TestPriceSurvivesRoundTrip(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(35, 2))
	rate := func() stock.TaxRate {
		return stock.TaxRate{Thousandths: random.Int32N(stock.TaxRateMax+1) >> random.IntN(18), Valid: true}
	}
	for range 3000 {
		var want node.Tier
		want.SetPrice(stock.NewPrice(random.Int64N(1<<random.IntN(20)), random.Int64N(1<<random.IntN(10)), rate(), rate(),
			random.IntN(2) == 0))
		row, err := json.Marshal(priceRow{Face: want.Face, Fee: want.Fee, Tax: want.Tax, ratesRow: newRatesRow(want)})
		if err != nil {
			t.Fatal(err)
		}
		if got, f := applyPrice(t, node.Tier{}, string(row)); got != want || len(f) > 0 {
			t.Fatalf("%s in a new event: got %+v, %v", row, got, f)
		}
		old := fmt.Sprintf(`{"face":%d,"fee":%d,"tax":%d}`, want.Face, want.Fee, want.Tax) // from a client without rates
		if got, f := applyPrice(t, want, old); got != want || len(f) > 0 {
			t.Fatalf("%s as %s: got %+v, %v", row, old, got, f)
		}
	}
}
