package stripe_test

import (
	"errors"
	"maps"
	"math"
	"reflect"
	"testing"

	"github.com/google/uuid"

	"ticketrush/stockd/order"
	"ticketrush/stockd/payment/stripe/fake"
	"ticketrush/stockd/stock"
)

func TestLargestSaleFitsInMetadata(t *testing.T) {
	t.Parallel()
	d := newFixture(t)
	in := intent(5000, "EUR")
	in.Sale = &order.Sale{Event: uuid.New(), Order: in.Order, Attempt: 3}
	for i := range int32(stock.QuantityMax) {
		in.Sale.Lines = append(in.Sale.Lines, stock.OrderLine{Seat: stock.NewSeatID(math.MaxInt32, i), Type: 255,
			Face: math.MaxInt64, Fee: math.MaxInt64 - 1, Tax: math.MaxInt64 - 2})
		if i > 0 && !in.Sale.Lines[i].SetDetails(stock.LineDetails{stock.TaxRateMax, stock.TaxRateMax,
			math.MaxInt64 - 3, math.MaxInt64, math.MaxInt64 - 4, math.MaxInt64 - 5}) {
			t.Fatal("the details are invalid")
		}
	}
	created, err := d.Create(t.Context(), in)
	if err != nil {
		t.Fatal(err)
	}
	ref := d.bank.Pay(created.Ref)
	metadata := d.bank.Get(ref)["metadata"].(fake.Object)
	for key, value := range metadata {
		if len(metadata) > 50 || len(key) > 40 || len(value.(string)) > 500 {
			t.Errorf("%s, one of %d keys, exceeds Stripe's limits: %q", key, len(metadata), value)
		}
	}
	if sale, err := d.Sale(t.Context(), ref); err != nil || !reflect.DeepEqual(&sale, in.Sale) {
		t.Errorf("read %+v, %v", sale, err)
	}
	for key, value := range map[string]string{"ticketrush_cluster": "other", "ticketrush_attempt": "",
		"ticketrush_seats_1": "7:0:1:1:1 7:0:1:1:1", "ticketrush_seats_2": "edited",
		"ticketrush_seats_3": "7:0:1:1:1:190000:0:0:-1:-1:-1"} {
		edited := maps.Clone(metadata)
		edited[key] = value
		d.bank.Set(ref, fake.Object{"metadata": edited})
		if _, err := d.Sale(t.Context(), ref); !errors.Is(err, order.ErrNoSale) {
			t.Errorf("with %s = %q: %v", key, value, err)
		}
	}
}
