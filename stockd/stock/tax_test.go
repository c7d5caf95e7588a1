package stock

import "testing"

func TestParseTaxRate(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"19": "19", "7,5": "7.5", " 19 % ": "19", "8.875%": "8.875", "0": "0", "100": "100", "10.5000": "10.5",
		"20\u00a0%": "20", "": "", "%": "", "-1": "", "100.001": "", "7.1234": "", "1e1": "", "19 EUR": "", "1,2,3": "",
		"99999999999999999999": "",
	} {
		if rate, err := ParseTaxRate(text); rate.String() != want || (err == nil) != (want != "") {
			t.Errorf("%q: got %q, %v; want %q", text, rate, err, want)
		}
	}
}

func TestDiscountKeepsTaxRates(t *testing.T) {
	t.Parallel()
	seven, nineteen := TaxRate{7000, true}, TaxRate{19000, true}
	for _, c := range []struct {
		off      Discount
		face     int64
		included bool
		want     [4]int64 // face, fee, tax, fee tax
	}{
		{Discount{}, 50, false, [4]int64{50, 250, 52, 48}}, // 3.5 and 47.5 are rounded up
		{Discount{}, 10700, true, [4]int64{10000, 210, 740, 40}},
		{Discount{Amount: 1000}, 10700, true, [4]int64{9065, 210, 675, 40}},
		{Discount{Amount: 1000}, 10700, false, [4]int64{9700, 250, 727, 48}},
		{Discount{Percent: 33}, 1999, true, [4]int64{1251, 210, 128, 40}},
		{Discount{Percent: 100}, 10700, true, [4]int64{}},
		{Discount{Percent: 50, Types: 1}, 10700, true, [4]int64{10000, 210, 740, 40}},
		{Discount{}, 1e12, true, [4]int64{934579439252, 210, 65420560788, 40}},
	} {
		p := c.off.Apply(1, NewPrice(c.face, 250, seven, nineteen, c.included))
		if [4]int64{p.Face, p.Fee, p.Tax, p.FeeTax} != c.want || p.TaxRate != seven || p.FeeTaxRate != nineteen {
			t.Errorf("%+v: got %+v", c, p)
		}
	}
}
