package shop_test

import (
	"context"
	"fmt"

	"ticketrush/client/shop"
)

// buy waits in the queue and buys two seats.
func buy(ctx context.Context, site string) ([]shop.Ticket, error) {
	fan := shop.New(shop.Options{URL: site})
	if err := fan.Enter(ctx, "demo", nil); err != nil { // joins the queue, waits, and claims a pass
		return nil, err
	}
	hold, err := fan.Hold(ctx, "concert", shop.HoldRequest{Items: []shop.HoldItem{{Seat: "N-1-1"}, {Seat: "N-1-2"}}})
	if shop.Is(err, "seat-taken") {
		return nil, fmt.Errorf("another buyer has these seats: %w", err)
	} else if err != nil {
		return nil, err
	}
	order, err := fan.Order(ctx, hold, shop.Buyer{Name: "Ada", Email: "ada@example.org"})
	if err != nil {
		return nil, err
	}
	payment, err := fan.Pay(ctx, order, "sandbox", "/tickets")
	if err != nil {
		return nil, err
	}
	// A real buyer pays at payment.PayURL. The sandbox lets a program do that.
	if _, err := fan.Press(ctx, payment, "success"); err != nil {
		return nil, err
	}
	return fan.AwaitTickets(ctx, order)
}

func Example() {
	tickets, err := buy(context.Background(), site)
	if err != nil {
		fmt.Println(err)
	}
	for _, ticket := range tickets {
		fmt.Println(ticket.Seat)
	}
	// Output:
	// N-1-1
	// N-1-2
}
