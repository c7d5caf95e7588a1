package serve

import (
	"cmp"
	"context"
	"crypto/sha256"
	"log/slog"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"ticketrush/internal/admission"
	"ticketrush/stockd/config"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/node"
	"ticketrush/stockd/order"
	"ticketrush/stockd/payment"
	"ticketrush/stockd/stock"
)

// orders bundles the order service with the related values that the API needs.
type orders struct {
	service *order.Service
	tokens  *order.Tokens
	pages   map[string]http.Handler // payment providers' pages, by path prefix
	limits  []byte                  // pseudonymises accounts and documents for purchase limits
	// refundWindow is the shortest refund period among the providers, or 0 if none has a limit.
	refundWindow time.Duration
}

// newOrders creates the order service with the enabled payment providers.
func newOrders(ctx context.Context, c config.Config, s config.Secrets, log *slog.Logger, registry prometheus.Registerer,
	n *node.Node) (*orders, error) {
	tokens, err := order.NewTokens(s.Tokens.DeriveAll(tokensPurpose, sha256.Size)...)
	if err != nil {
		return nil, err
	}
	o := &orders{tokens: tokens, pages: map[string]http.Handler{}}
	if o.limits, err = limitsKey(ctx, n.Ledger(), s.Tokens, log); err != nil {
		return nil, err
	}
	for name, p := range s.Providers {
		if p, ok := p.(payment.Booked); ok {
			p.SetLedger(n.Ledger())
		}
		if p, ok := p.(payment.RefundLimited); ok && p.RefundWindow() > 0 {
			o.refundWindow = min(cmp.Or(o.refundWindow, p.RefundWindow()), p.RefundWindow())
		}
		if p, ok := p.(payment.Paged); ok {
			o.pages["/"+name+"/"] = p.Handler()
		}
	}
	good, withdrawn := TicketKeys(s.Tokens)
	buyers := BuyersKeys(s.Tokens)
	o.service, err = order.New(order.Config{
		TicketKeys: good, WithdrawnKeys: withdrawn, Pseudonyms: buyers[0], OtherPseudonyms: buyers[1:],
		PayFor: c.PayFor(), Mine: n.Local, Now: n.Now, Keep: c.Retention(), InvoiceEvery: time.Duration(c.InvoiceEvery),
		Admissions: n.Admissions(), Validity: validityOf(n), External: c.ExternalProviders,
	}, n.Ledger(), n, s.Providers, log, registry)
	return o, err
}

// validityOf returns a function that looks up the validity of an event's tickets in the node's catalog.
func validityOf(n *node.Node) func(stock.EventID) admission.Validity {
	return func(id stock.EventID) admission.Validity {
		if e, ok := n.Catalog().ByNumber(id); ok {
			return (*rest.Event)(e).Validity()
		}
		return admission.Validity{}
	}
}
