package command

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/config"
	"ticketrush/stockd/internal/recovery"
	"ticketrush/stockd/order"
	"ticketrush/stockd/payment"
	"ticketrush/stockd/serve"
)

type recoveryAdopt struct {
	ledgerFlags
	Payment  []string `placeholder:"REF" help:"A payment, by its reference at the provider. May be repeated."`
	Payments string   `type:"path" placeholder:"FILE" help:"A file of payment references, one per line; - for standard input."`
	Provider string   `help:"The provider of the payments, if several are configured."`
	Tickets  string   `type:"path" placeholder:"FILE" help:"A file of ticket codes, one per line; - for standard input."`
	Codes    []string `arg:"" optional:"" help:"Ticket codes."`
}

// Run writes lost sales back into the ledger ("adopts" them), first from payments and then from ticket codes. It fails
// if any of them could not be adopted.
func (r *recoveryAdopt) Run(ctx context.Context, con console) error {
	if len(r.Payment)+len(r.Codes) == 0 && r.Payments == "" && r.Tickets == "" {
		return failure.ByMisuse(errors.New("name what to adopt: ticket codes, --tickets, --payment or --payments"))
	}
	if r.Payments == "-" && r.Tickets == "-" {
		return failure.ByMisuse(errors.New("only one of --tickets and --payments can read standard input"))
	}
	refs, err := recovery.ReadLines(r.Payment, "--payments", r.Payments)
	if err != nil {
		return err
	}
	codes, err := recovery.ReadLines(r.Codes, "--tickets", r.Tickets)
	if err != nil {
		return err
	}
	c, err := config.Read(r.Config, os.Environ())
	if err != nil {
		return failure.ByMisuse(err)
	}
	secrets, err := c.Secrets(os.Environ())
	if err != nil {
		return err
	}
	if secrets.Tokens == nil {
		return failure.ByMisuse(errors.New("adoption needs the ticket keys: pass a node's configuration with --config, " +
			"or set STOCKD_SECRETS_FILE"))
	}
	good, withdrawn := serve.TicketKeys(secrets.Tokens)
	return r.with(ctx, func(db *ledger.DB) error {
		if err := serve.CheckSecrets(ctx, db, secrets); err != nil {
			return err
		}
		adopter := &ledger.Adopter{DB: db, Who: currentUser(), Sign: func(t ledger.LostTicket, until time.Time) string {
			return order.TicketCode{Event: t.Event, Ticket: t.ID, Seat: t.Seat, Type: t.Type, ValidFrom: time.Now(),
				ValidUntil: until}.Sign(good[0])
		}}
		items, err := r.paymentItems(ctx, adopter, secrets.Providers, refs)
		if err != nil {
			return err
		}
		keys := order.TicketKeys{Good: order.PublicKeys(good), Withdrawn: order.PublicKeys(withdrawn)}
		err = recovery.AdoptAll(con.out, append(items, recovery.TicketItems(ctx, adopter, keys, codes)...))
		if finishErr := adopter.Finish(context.WithoutCancel(ctx)); finishErr != nil {
			return fmt.Errorf("running nodes may still show the adopted seats as taken or free; restart them: %w", finishErr)
		}
		return err
	})
}

func (r *recoveryAdopt) paymentItems(ctx context.Context, adopter *ledger.Adopter,
	providers map[string]order.Provider, refs []recovery.Line) (items []recovery.Item, err error) {
	if len(refs) == 0 {
		return nil, nil
	}
	names := slices.Sorted(maps.Keys(providers))
	if r.Provider == "" && len(names) == 1 {
		r.Provider = names[0]
	}
	provider, ok := providers[r.Provider]
	if !ok {
		return nil, failure.ByMisuse(fmt.Errorf("choose one of the configured providers %v with --provider; --config "+
			"must name a node's configuration", names))
	}
	if booked, ok := provider.(payment.Booked); ok {
		booked.SetLedger(adopter.DB)
	}
	return recovery.PaymentItems(ctx, adopter, provider, refs), nil
}
