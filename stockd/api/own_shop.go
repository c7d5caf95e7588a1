package api

import (
	"context"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

var _ rest.OwnShop = (*order.Service)(nil)

// ownShopOf returns the optional methods of order.Service for shops with their own checkout.
func ownShopOf(orders Orders) rest.OwnShop {
	if shop, ok := orders.(rest.OwnShop); ok {
		return shop
	}
	return noOwnShop{}
}

// noOwnShop implements rest.OwnShop for another implementation of Orders: it has no external provider, and stores no
// annotations.
type noOwnShop struct{}

func (noOwnShop) IsExternal(string) bool { return false }

func (noOwnShop) PayHoldExternally(context.Context, *order.ExternalOrder,
	*order.ExternalRequest) (ledger.Order, bool, error) {
	return ledger.Order{}, false, order.ErrNoProvider
}

func (noOwnShop) PayExternally(context.Context, *ledger.Order, *order.ExternalRequest) (bool, error) {
	return false, order.ErrNoProvider
}

func (noOwnShop) ReportOutcome(context.Context, *order.Report) (order.Reported, error) {
	return order.Reported{}, steps.ErrNoPayment
}

func (noOwnShop) EndedHold(context.Context, uuid.UUID) (stock.HoldView, error) {
	return stock.HoldView{}, steps.ErrHoldEnded
}

func (noOwnShop) AnnotateHold(context.Context, uuid.UUID, order.Annotations) error {
	return problem.InvalidField("", "This server stores no reference or metadata.")
}

func (noOwnShop) HoldAnnotations(context.Context, uuid.UUID) (order.Annotations, error) {
	return order.Annotations{}, nil
}
