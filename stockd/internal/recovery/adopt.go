package recovery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"ticketrush/ledger"
	"ticketrush/ledger/money"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/order"
	"ticketrush/stockd/textfile"
)

// Line is one input value: a command-line argument or a non-empty line of a file. The Where field gives its position,
// for messages.
type Line struct{ Where, Text string }

// ReadLines returns args followed by the non-empty lines of the file at path, if any; "-" is standard input. Errors are
// prefixed with the given flag name.
func ReadLines(args []string, flag, path string) ([]Line, error) {
	var input []Line
	for i, arg := range args {
		input = append(input, Line{fmt.Sprintf("argument %d", i+1), strings.TrimSpace(arg)})
	}
	if path == "" {
		return input, nil
	}
	in := os.Stdin
	if path != "-" {
		var err error
		if in, err = os.Open(path); err != nil {
			return nil, failure.ByMisuse(fmt.Errorf("%s: %w", flag, err))
		}
		defer in.Close()
	}
	lines := textfile.Lines(in)
	for n := 1; lines.Scan(); n++ {
		if line := lines.Text(); line != "" {
			input = append(input, Line{fmt.Sprintf("line %d", n), line})
		}
	}
	if err := lines.Err(); err != nil {
		return nil, failure.ByMisuse(fmt.Errorf("%s %s: %w", flag, path, err))
	}
	return input, nil
}

// Item is a payment or ticket that was lost in a ledger restore, with the function that writes it back into the ledger
// ("adopts" it).
type Item struct {
	name  string
	adopt func() (ledger.Adopted, error)
}

// PaymentItems returns an Item for each payment reference. Adopting it looks up the payment at the provider.
func PaymentItems(ctx context.Context, adopter *ledger.Adopter, provider order.Provider,
	refs []Line) (items []Item) {
	for _, ref := range refs {
		items = append(items, Item{"payment " + ref.Text, func() (ledger.Adopted, error) {
			sale, err := order.FindLostSale(ctx, adopter.DB, provider, ref.Text)
			if err != nil {
				return ledger.Adopted{}, err
			}
			result, err := adopter.Payment(ctx, sale)
			if currency := sale.Payment.Currency; sale.Refunded > 0 {
				result.Warnings = append(result.Warnings, fmt.Sprintf("the provider has refunded %s %s of this payment, "+
					"but no ticket is void for it: see stockd refund list, and have the provider resend the refund's "+
					"event if it is missing there", money.Format(sale.Refunded, currency), currency))
			}
			return result, err
		}})
	}
	return items
}

// TicketItems verifies ticket codes and returns an Item for each. Valid codes are ordered newest first, because a
// transfer or a name change replaces a seat's ticket.
func TicketItems(ctx context.Context, adopter *ledger.Adopter, keys order.TicketKeys,
	codes []Line) (items []Item) {
	type verified struct {
		Line
		order.TicketCode
	}
	var valid []verified
	for _, line := range codes {
		code, err := keys.Parse(line.Text)
		if err == nil && code.Withdrawn {
			err = errors.New("it is signed with a withdrawn key and may be forged; adopt its payment instead")
		}
		if err == nil {
			valid = append(valid, verified{line, code})
			continue
		}
		items = append(items, Item{line.Where, func() (ledger.Adopted, error) {
			return ledger.Adopted{}, fmt.Errorf("%w: %w", ledger.ErrNotAdopted, err)
		}})
	}
	slices.SortStableFunc(valid, func(a, b verified) int { return b.ValidFrom.Compare(a.ValidFrom) })
	for _, v := range valid {
		ticket := ledger.LostTicket{Event: v.Event, Type: v.Type,
			NewTicket: ledger.NewTicket{ID: v.Ticket, Seat: v.Seat, Code: v.Text}}
		adopter.Present(ticket)
		items = append(items, Item{v.Where + ", ticket tkt_" + v.Ticket.String(),
			func() (ledger.Adopted, error) { return adopter.Ticket(ctx, ticket) }})
	}
	return items
}

// AdoptAll writes the lost payments or tickets back into the ledger and prints each result. It continues past rejected
// items and fails at the end if there were any. Any other error stops it immediately.
func AdoptAll(out io.Writer, items []Item) error {
	var adopted, present, rejected int
	for _, item := range items {
		result, err := item.adopt()
		verb := "adopted"
		switch {
		case errors.Is(err, ledger.ErrNotAdopted):
			rejected++
			fmt.Fprintf(out, "%s: %v\n", item.name, err)
			continue
		case err != nil:
			return WithRemedy(fmt.Errorf("%s: %w", item.name, err))
		case result.Again:
			present++
			verb = "already in the ledger"
		default:
			adopted++
		}
		note := ""
		if result.Placeholder {
			note = ", without its payment"
		}
		fmt.Fprintf(out, "%s: %s%s: %s %s, order ord_%s\n", item.name, verb, note, result.Event,
			strings.Join(result.Seats, ", "), result.Order)
		for _, warning := range result.Warnings {
			fmt.Fprintf(out, "  warning: %s\n", warning)
		}
	}
	fmt.Fprintf(out, "%d adopted, %d already in the ledger, %d not adopted\n", adopted, present, rejected)
	if rejected > 0 {
		return failure.Told(failure.Failed)
	}
	return nil
}
