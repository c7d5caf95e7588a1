package command

import (
	"context"
	"fmt"
	"strings"
	"text/tabwriter"

	"ticketrush/client/shop"
)

// allocationCommands holds the subcommands of `stockd event` that manage allocations.
type allocationCommands struct {
	Allocations eventAllocations `cmd:"" help:"Show an event's allocations and their availability."`
	Allocation  eventAllocation  `cmd:"" help:"Create an allocation, or change who may buy from it."`
	Move        eventMove        `cmd:"" help:"Move free seats or units to another allocation, now or at a set time."`
	Moves       eventMoves       `cmd:"" help:"List planned and completed allocation moves."`
	CancelMove  eventCancelMove  `cmd:"" help:"Cancel a planned allocation move."`
	Capacity    eventCapacity    `cmd:"" help:"Change the capacity of a standing area, or a SKU's quantity."`
}

// stockChange holds the arguments and flags shared by commands that change allocations or capacity.
type stockChange struct {
	eventName
	Reason string `help:"Reason to record in the audit log."`
	DryRun bool   `help:"Validate and show the result without changing anything."`
}

// move makes an API call that returns an allocation move (a transfer of stock between allocations), and prints the
// outcome.
func (e *stockChange) move(con console, call func(*shop.Client) (shop.Move, error)) error {
	api, err := e.client()
	if err != nil {
		return err
	}
	m, err := call(api)
	if err != nil {
		return err
	}
	switch {
	case m.State == "cancelled":
		fmt.Fprintf(con.out, "cancelled: %s\n", m.What)
	case m.State == "planned":
		fmt.Fprintf(con.out, "%s is planned for %s: %s\n", m.ID, m.At, m.What)
	case m.State == "running":
		fmt.Fprintf(con.out, "%s: %d moved so far; the nodes go on, see `stockd event moves %s`\n", m.What, m.Moved, e.Event)
	case e.DryRun:
		fmt.Fprintf(con.out, "%s: %d would move\n", m.What, m.Moved)
	default:
		fmt.Fprintf(con.out, "%s: %d moved\n", m.What, m.Moved)
	}
	con.printNotes(m.Warnings, e.DryRun)
	return nil
}

type eventAllocations struct {
	eventName
	Seats bool `help:"Also list the seats of each allocation."`
}

// Run prints the allocations.
func (e *eventAllocations) Run(ctx context.Context, con console) error {
	api, err := e.client()
	if err != nil {
		return err
	}
	all, err := api.Allocations(ctx, e.Event, e.Seats)
	if err != nil {
		return err
	}
	out := tabwriter.NewWriter(con.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(out, "allocation\taccess\tplaces\tfree\theld\tsold")
	for _, a := range all {
		fmt.Fprintf(out, "%s\t%s\t%d\t%d\t%d\t%d\n", a.Name, a.Access, a.Capacity, a.Free, a.Held, a.Sold)
		for _, in := range a.Areas {
			fmt.Fprintf(out, "  of these in %s\t\t%d\t%d\t%d\t%d\n", in.Area, in.Capacity, in.Free, in.Held, in.Sold)
		}
	}
	for _, a := range all {
		if len(a.Seats) > 0 {
			fmt.Fprintf(out, "%s: %s\n", a.Name, strings.Join(a.Seats, ", "))
		}
	}
	return out.Flush()
}

type eventAllocation struct {
	stockChange
	Name   string `arg:"" help:"The allocation's name, such as sponsor."`
	Access string `required:"" enum:"everybody,code,key,nobody" help:"Who may buy from it: ${enum}."`
}

// Run creates or updates the allocation.
func (e *eventAllocation) Run(ctx context.Context, con console) error {
	api, err := e.client()
	if err != nil {
		return err
	}
	a, err := api.SetAllocation(ctx, e.Event, e.Name, e.Access, e.Reason, e.DryRun)
	if err != nil {
		return err
	}
	fmt.Fprintf(con.out, "%s: access %s, %d places\n", a.Name, a.Access, a.Capacity)
	con.printNotes(nil, e.DryRun)
	return nil
}

type eventMove struct {
	stockChange
	To         string   `required:"" placeholder:"NAME" help:"The destination allocation."`
	From       *string  `placeholder:"NAME" help:"The source allocation. Default: public, or any allocation with --seats."`
	Seats      nameList `placeholder:"N-1-7,..." help:"Move these seats. All of them must be free."`
	Rows       nameList `placeholder:"N-1,..." help:"Move the free seats of these rows."`
	Sections   nameList `placeholder:"ID,..." help:"Move the free seats of these sections."`
	Area       *string  `placeholder:"ID" help:"Move the free units of this standing area."`
	Categories nameList `placeholder:"NAME,..." help:"Move only seats and units in these categories."`
	Quantity   *int     `placeholder:"N" help:"Move only this many, best first."`
	At         timeFlag `placeholder:"TIME" help:"Schedule the move for this time, such as '2027-05-01 12:00'. Default: now."`
}

// nameList is a flag value with comma-separated names. It keeps empty names so that the API rejects them: an unset
// shell variable must not select all seats.
type nameList struct{ names []string }

// UnmarshalText appends the names from one occurrence of the flag.
func (l *nameList) UnmarshalText(text []byte) error {
	for name := range strings.SplitSeq(string(text), ",") {
		l.names = append(l.names, strings.TrimSpace(name))
	}
	return nil
}

// Run performs the allocation move, or schedules it if --at is given.
func (e *eventMove) Run(ctx context.Context, con console) error {
	return e.move(con, func(api *shop.Client) (shop.Move, error) {
		if err := resolveTimesAt(ctx, api, e.Event, map[string]*timeFlag{"--at": &e.At}); err != nil {
			return shop.Move{}, err
		}
		return api.Move(ctx, e.Event, shop.MoveRequest{To: e.To, From: e.From, Seats: e.Seats.names, Rows: e.Rows.names,
			Sections: e.Sections.names, Categories: e.Categories.names, Area: e.Area, Quantity: e.Quantity, At: e.At.Time,
			Reason: e.Reason}, e.DryRun)
	})
}

type eventMoves struct{ eventName }

// Run lists the event's planned and completed allocation moves.
func (e *eventMoves) Run(ctx context.Context, con console) error {
	api, err := e.client()
	if err != nil {
		return err
	}
	ev, err := api.Event(ctx, e.Event)
	if err != nil {
		return err
	}
	moves, err := api.Moves(ctx, e.Event)
	if err != nil {
		return err
	}
	out := tabwriter.NewWriter(con.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(out, "move\tstate\twhen\tmoved\tby\twhat\treason")
	for _, m := range moves {
		fmt.Fprintf(out, "%s\t%s\t%s\t%d\t%s\t%s\t%q\n", m.ID, m.State, formatVenueTime(&ev, m.At), m.Moved, m.Person,
			m.What, m.Reason)
	}
	return out.Flush()
}

type eventCancelMove struct {
	stockChange
	Move string `arg:"" help:"The move's ID, as shown by stockd event moves."`
}

// Run cancels a planned allocation move.
func (e *eventCancelMove) Run(ctx context.Context, con console) error {
	return e.move(con, func(api *shop.Client) (shop.Move, error) {
		return api.CancelMove(ctx, e.Event, e.Move, e.Reason, e.DryRun)
	})
}

type eventCapacity struct {
	stockChange
	Area     string `arg:"" help:"The id of the area."`
	Capacity int    `arg:"" help:"The new capacity."`
}

// Run changes the capacity of a standing area.
func (e *eventCapacity) Run(ctx context.Context, con console) error {
	return e.move(con, func(api *shop.Client) (shop.Move, error) {
		return api.SetCapacity(ctx, e.Event, e.Area, e.Capacity, e.Reason, e.DryRun)
	})
}
