package shop_test

import (
	"testing"

	"ticketrush/client/shop"
	"ticketrush/internal/testkit"
)

// TestOneEdgeSellsFromTwoLedgers buys at both sites of one Caddy. Neither ledger knows the other's events.
func TestOneEdgeSellsFromTwoLedgers(t *testing.T) {
	testkit.NeedPostgres(t)
	t.Parallel()
	ctx := t.Context()
	fan := shop.New(shop.Options{URL: otherSite})
	hold, err := fan.Hold(ctx, "opera", shop.HoldRequest{Items: []shop.HoldItem{{Seat: "N-1-1"}}})
	if err != nil {
		t.Fatal(err)
	}
	order, err := fan.Order(ctx, hold, shop.Buyer{Name: "Ada", Email: "ada@example.org"})
	if err != nil {
		t.Fatal(err)
	}
	payment, err := fan.Pay(ctx, order, "sandbox", "/tickets")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := fan.Press(ctx, payment, "success"); err != nil {
		t.Fatal(err)
	}
	if tickets, err := fan.AwaitTickets(ctx, order); err != nil || len(tickets) != 1 {
		t.Errorf("%v, %v", tickets, err)
	}
	for url, slug := range map[string]string{site: "opera", otherSite: "concert"} {
		if e, err := shop.New(shop.Options{URL: url}).Event(ctx, slug); err == nil {
			t.Errorf("%s serves the other ledger's event %s: %+v", url, slug, e)
		}
	}
	if e, err := shop.New(shop.Options{URL: site}).Event(ctx, "concert"); err != nil || e.Slug != "concert" {
		t.Errorf("%+v, %v", e, err)
	}
}
