package bench

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"time"

	"ticketrush/stockd/demo"
)

const externalName = "paid externally, 1 node"

// externalSeller is a node that sells through a shop with its own checkout.
type externalSeller struct{ *cluster }

func startExternalSeller(ctx context.Context, o Options, port int) (seller, error) {
	c, err := startCluster(ctx, o, o.Stockd, externalName, 1, port, func(d *demo.Options) {
		d.NodeSettings = func(int) map[string]string { return map[string]string{"external_providers": `["shop"]`} }
	})
	return externalSeller{c}, err
}

func (s externalSeller) storefront() storefront {
	front := s.cluster.storefront()
	front.external = true
	return front
}

// confirm records a hold as paid in the shop, with the shop's order number.
func (b buyer) confirm(ctx context.Context, s storefront, hold purchaseResponse, number int64) error {
	order, err := b.call(ctx, http.MethodPost, "/v1/holds/"+hold.ID+"/payments",
		fmt.Sprintf(`{"provider":"shop","reference":%q,"paid":true,"order":{"reference":"WEB-%d"}}`, rand.Text(), number),
		"Authorization", "Bearer "+s.key, "X-Hold-Token", hold.Token)
	if err == nil && order.State != "paid" && order.State != "issued" {
		err = fmt.Errorf("%s is %s, want paid", order.ID, order.State)
	}
	return err
}

// awaitIssued waits until a node has issued all paid orders. The shop need not wait, but it is part of the work.
func awaitIssued(ctx context.Context, dsn string) error {
	for {
		var busy bool
		if err := queryRow(ctx, dsn, `SELECT EXISTS (SELECT 1 FROM ledger.orders WHERE state = ledger.order_state('paid'))`,
			&busy); err != nil || !busy {
			return err
		}
		sleepUntil(ctx, time.Now().Add(10*time.Millisecond))
	}
}
