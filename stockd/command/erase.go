package command

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	"golang.org/x/text/unicode/norm"

	"ticketrush/ledger"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/config"
	"ticketrush/stockd/contact"
	"ticketrush/stockd/serve"
)

type eraseCommand struct {
	ledgerFlags
	Order   []string `placeholder:"ID" help:"Erase the personal data of these orders (ord_…)."`
	Buyer   string   `placeholder:"WHO" help:"Erase the data of all orders of a buyer, given by e-mail address, by name (for orders without an address) or by pseudonym (b_…). An address or name requires secrets_file and is not recorded."`
	Ticket  []string `placeholder:"ID" help:"Erase the holder's name and document, and the recipient's account, from these tickets (tkt_…). The buyer's data is kept."`
	Account string   `placeholder:"WHO" help:"Erase the data of all tickets transferred to an account, given by its ID at your site (requires secrets_file) or by pseudonym (a_…)."`
	Force   bool     `help:"Also erase orders and tickets that are still in use. Tickets lose the names that gates check."`
}

// eraseTarget is an order or ticket, with the function that erases its personal data.
type eraseTarget struct {
	name  string // ord_… or tkt_…
	what  string // "order" or "ticket"
	erase func(ctx context.Context, who string, force bool, now time.Time) (ledger.Ended, error)
}

// Run erases the personal data of the selected orders or tickets.
func (e *eraseCommand) Run(ctx context.Context, con console) error {
	named := 0
	for _, is := range []bool{len(e.Order) > 0, e.Buyer != "", len(e.Ticket) > 0, e.Account != ""} {
		if is {
			named++
		}
	}
	if named != 1 {
		return failure.ByMisuse(errors.New("specify exactly one of --order ord_…, --buyer WHO, --ticket tkt_… and " +
			"--account WHO"))
	}
	orders, err := parseIDs("order", "ord_", e.Order)
	if err != nil {
		return err
	}
	tickets, err := parseIDs("ticket", "tkt_", e.Ticket)
	if err != nil {
		return err
	}
	buyers, owners, err := e.pseudonyms()
	if err != nil {
		return err
	}
	db, err := e.open(ctx)
	if err != nil {
		return err
	}
	defer db.Close()
	for _, buyer := range buyers {
		var found []uuid.UUID
		if found, err = db.OrdersOfBuyer(ctx, buyer); err != nil {
			return err
		}
		orders = append(orders, found...)
	}
	if len(buyers) > 0 && len(orders) == 0 {
		err = failure.ByMisuse(errors.New("--buyer: the ledger has no order of this buyer, or all are already erased; " +
			"spell the address as in the order, or use --order"))
	}
	for _, owner := range owners {
		var found []uuid.UUID
		if found, err = db.TicketsOfOwner(ctx, owner); err != nil {
			return err
		}
		tickets = append(tickets, found...)
	}
	if len(owners) > 0 && len(tickets) == 0 {
		err = failure.ByMisuse(errors.New("--account: the ledger has no ticket that was given to this account; spell the " +
			"account as your site does, or use --ticket"))
	}
	if err != nil {
		return err
	}
	return eraseAll(ctx, con, eraseTargets(db, orders, tickets), e.Force)
}

func eraseTargets(db *ledger.DB, orders, tickets []uuid.UUID) (list []eraseTarget) {
	for _, id := range orders {
		list = append(list, eraseTarget{"ord_" + id.String(), "order",
			func(ctx context.Context, who string, force bool, now time.Time) (ledger.Ended, error) {
				return db.Erase(ctx, id, who, force, now)
			}})
	}
	for _, id := range tickets {
		list = append(list, eraseTarget{"tkt_" + id.String(), "ticket",
			func(ctx context.Context, who string, force bool, now time.Time) (ledger.Ended, error) {
				return db.EraseTicket(ctx, id, who, force, now)
			}})
	}
	return list
}

// eraseAll erases each target in turn. It reports and skips targets that are unknown or still in use, and fails if
// there were any.
func eraseAll(ctx context.Context, con console, list []eraseTarget, force bool) error {
	left, unknown := 0, 0
	for _, of := range list {
		erased, err := of.erase(ctx, currentUser(), force, time.Now())
		switch {
		case errors.Is(err, ledger.ErrOrderLives) || errors.Is(err, ledger.ErrTicketLives):
			left++
			fmt.Fprintf(con.err, "%s: %v; erase it after that, or with --force\n", of.name, err)
		case errors.Is(err, ledger.ErrNotFound):
			unknown++
			fmt.Fprintf(con.err, "--%s %s: the ledger has no such %s\n", of.what, of.name, of.what)
		case err != nil:
			return err
		default:
			var parts []string
			for kind, n := range erased {
				if n > 0 {
					parts = append(parts, fmt.Sprintf("%d of %s", n, kind))
				}
			}
			slices.Sort(parts)
			if len(parts) == 0 {
				parts = []string{"there was nothing left"}
			}
			fmt.Fprintf(con.out, "%s: erased %s\n", of.name, strings.Join(parts, ", "))
		}
	}
	switch {
	case unknown > 0:
		return failure.Told(failure.Misused)
	case left > 0:
		return failure.Told(failure.Failed)
	}
	return nil
}

// parseIDs parses order or ticket IDs. The prefix is optional.
func parseIDs(what, prefix string, texts []string) (ids []uuid.UUID, err error) {
	for _, text := range texts {
		id, err := uuid.Parse(strings.TrimPrefix(text, prefix))
		if err != nil {
			return nil, failure.ByMisuse(fmt.Errorf("--%s %q is not a valid ID; IDs look like "+
				"%s01890a5d-ac96-8774-bcce-b302099a8057", what, text, prefix))
		}
		ids = append(ids, id)
	}
	return ids, nil
}

// pseudonyms returns every pseudonym under which the ledger may store the value of --buyer or --account. There is one
// for each combination of a key in the secrets file and a Unicode normalisation form of the name. The list for an unset
// flag is empty.
func (e *eraseCommand) pseudonyms() (buyers, owners []string, err error) {
	if e.Buyer == "" && e.Account == "" || contact.IsPseudonym(e.Buyer) || contact.IsPseudonym(e.Account) {
		if e.Buyer != "" {
			buyers = []string{e.Buyer}
		}
		if e.Account != "" {
			owners = []string{e.Account}
		}
		return buyers, owners, nil
	}
	flag := "--buyer"
	if e.Account != "" {
		flag = "--account"
	}
	c, err := config.Read(e.Config, os.Environ())
	if err != nil {
		return nil, nil, failure.ByMisuse(err)
	}
	ring, err := c.Tokens(os.Environ())
	if err != nil {
		return nil, nil, err
	}
	if ring == nil {
		return nil, nil, failure.ByMisuse(fmt.Errorf("%s needs the pseudonym key: pass a configuration that sets "+
			"secrets_file with --config, or set STOCKD_SECRETS_FILE", flag))
	}
	for _, key := range serve.BuyersKeys(ring) {
		switch {
		case e.Account != "":
			owners = append(owners, key.Owner(e.Account))
		case strings.Contains(e.Buyer, "@"):
			buyers = append(buyers, key.Buyers(e.Buyer, "")...)
		default: // names are stored in NFC, but earlier versions stored them as typed
			for _, name := range []string{e.Buyer, norm.NFC.String(e.Buyer), norm.NFD.String(e.Buyer)} {
				buyers = append(buyers, key.Buyer("", name))
			}
		}
	}
	slices.Sort(buyers)
	return slices.Compact(buyers), owners, nil
}
