package chaos

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"

	"ticketrush/client/shop"
)

// checkTickets compares all tickets that buyers received with each other and with the ledger, and scans them at one
// offline gate and at the online check-in.
func (d *deployment) checkTickets(ctx context.Context, r *Report) error {
	tickets := d.crowd.tickets.list()
	if len(tickets) == 0 {
		r.Wrong = append(r.Wrong, "no buyer received a ticket")
		return nil
	}
	returned := map[string]bool{} // by seat
	for _, t := range tickets {
		if r.Tickets.Received++; !t.kept() {
			r.Tickets.Returned++
			returned[t.Seat] = true
		}
	}
	// If a refund is lost, the seat belongs to its previous buyer again, and the next buyer's ticket cannot be adopted.
	exempt := func(seat string) bool { return d.needs.lossy() && returned[seat] }
	r.violation("seats had two valid tickets", doubleSales(tickets))
	missing, err := d.missingTickets(ctx, tickets)
	if err != nil {
		return err
	}
	r.violation("received tickets are not in the ledger", slices.DeleteFunc(seatsOf(missing), exempt))
	for _, entrance := range []struct {
		name     string
		scan     func(context.Context, []receipt) ([]bool, error)
		earlier  []receipt // earlier entries, which the entrance knows
		admitted *int
	}{
		{"the gate", d.scanAtGate, d.entered, &r.Tickets.Gate},
		{"the online check-in", d.scanOnline, d.entered, &r.Tickets.Online},
	} {
		green, err := entrance.scan(ctx, tickets)
		if err != nil {
			return fmt.Errorf("scan at %s: %w", entrance.name, err)
		}
		admitted, twice, rejected := judgeScans(slices.Concat(entrance.earlier, tickets),
			append(slices.Repeat([]bool{true}, len(entrance.earlier)), green...))
		*entrance.admitted += admitted
		r.violation("seats were green twice at "+entrance.name, twice)
		r.violation("valid tickets were rejected at "+entrance.name, slices.DeleteFunc(rejected, exempt))
	}
	return nil
}

// admit checks in the tickets of the given seats online, and records the accepted ones.
func (d *deployment) admit(ctx context.Context, seats []string) error {
	tickets := slices.DeleteFunc(d.crowd.tickets.list(), func(t receipt) bool { return !slices.Contains(seats, t.Seat) })
	green, err := d.scanOnline(ctx, tickets)
	for i, t := range tickets {
		if green[i] {
			d.entered = append(d.entered, t)
		}
	}
	return err
}

// violation adds a violated guarantee to the report, with the given cases as examples. It does nothing if there are no
// cases.
func (r *Report) violation(what string, cases []string) {
	if len(cases) > 0 {
		r.Wrong = append(r.Wrong, fmt.Sprintf("%d %s, such as %s", len(cases), what,
			strings.Join(cases[:min(len(cases), wrongMax)], ", ")))
	}
}

func seatsOf(tickets []receipt) (seats []string) {
	for _, t := range tickets {
		seats = append(seats, t.Seat)
	}
	return seats
}

// writeCodes writes the tickets' codes to a file for a command.
func (d *deployment) writeCodes(name string, tickets []receipt) error {
	var codes strings.Builder
	for _, t := range tickets {
		codes.WriteString(t.Code + "\n")
	}
	return d.writeFile(name, codes.String())
}

type verdict struct {
	Colour string `json:"colour"`
}

// scanAtGate fetches a gate bundle, scans the tickets with `stockd gate check`, and reports for each whether it was
// accepted (green).
func (d *deployment) scanAtGate(ctx context.Context, tickets []receipt) (green []bool, err error) {
	if _, err := d.command(ctx, "gate", "fetch", eventSlug); err != nil {
		return nil, err
	}
	if err := d.writeCodes("codes.txt", tickets); err != nil {
		return nil, err
	}
	// The command also fails if it rejects a ticket.
	out, failure := d.command(ctx, "gate", "check", "--gate", "north", "--json", "--file", "codes.txt")
	for line := range strings.Lines(out) {
		var v verdict
		if err := json.Unmarshal([]byte(line), &v); err != nil {
			return nil, err
		}
		green = append(green, v.Colour == "green")
	}
	if len(green) != len(tickets) {
		return nil, errors.Join(fmt.Errorf("%d results for %d codes", len(green), len(tickets)), failure)
	}
	return green, nil
}

// scanOnline checks the tickets in through the API and reports for each whether it was accepted (green). Each call uses
// the next node.
func (d *deployment) scanOnline(ctx context.Context, tickets []receipt) ([]bool, error) {
	const scanners = 8
	// start at the victim, whose restart clears its memory
	options := d.buyerAt((victim + d.scans) % nodes).endpoint.options
	d.scans++
	options.Key, options.Retry = d.demo.Ready().APIKey, retryForever
	green, errs := make([]bool, len(tickets)), make([]error, scanners)
	var running sync.WaitGroup
	for n := range scanners {
		running.Go(func() {
			c := shop.New(options)
			for i := n; i < len(tickets) && errs[n] == nil; i += scanners {
				var response struct {
					Results [1]verdict `json:"results"`
				}
				_, _, errs[n] = c.Do(ctx, shop.Call{Method: http.MethodPost, Path: shop.EventPath(eventSlug) + "/checkins",
					Body: map[string]string{"gate": "south", "code": tickets[i].Code}, Into: &response})
				green[i] = response.Results[0].Colour == "green"
			}
		})
	}
	running.Wait()
	return green, errors.Join(errs...)
}
