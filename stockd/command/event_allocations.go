package command

import (
	"context"
	"fmt"
	"strings"
	"text/tabwriter"

	"ticketrush/client/shop"
)

// stockCommands are the commands of `stockd event` about allocations.
type stockCommands struct {
	Allocations eventAllocations `cmd:"" help:"Show the allocations of an event, and what is left of each."`
	Allocation  eventAllocation  `cmd:"" help:"Make an allocation, or change who may buy from it."`
	Move        eventMove        `cmd:"" help:"Hold back or release: move free places to another allocation."`
	Moves       eventMoves       `cmd:"" help:"Show the moves that are planned, and those that were made."`
	CancelMove  eventCancelMove  `cmd:"" help:"Cancel a planned move."`
	Capacity    eventCapacity    `cmd:"" help:"Change the capacity of a standing area."`
}

// stockChange is what all commands that change stock have.
type stockChange struct {
	eventName
	Reason string `help:"Why, for the event's audit log."`
	DryRun bool   `help:"Check and show the change, and change nothing."`
}

// move makes a call that answers with a move, and prints it.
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
	con.remark(m.Warnings, e.DryRun)
	return nil
}

type eventAllocations struct {
	eventName
	Seats bool `help:"Name the seats of each."`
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
	Name   string `arg:"" help:"Its name, such as sponsor."`
	Access string `required:"" enum:"everybody,code,key,nobody" help:"Who may buy from it: ${enum}."`
}

// Run makes or changes the allocation.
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
	con.remark(nil, e.DryRun)
	return nil
}

type eventMove struct {
	stockChange
	To         string   `required:"" placeholder:"NAME" help:"The allocation that gets the places."`
	From       *string  `placeholder:"NAME" help:"The allocation that gives them. Default: public; for --seats, any."`
	Seats      nameList `placeholder:"N-1-7,..." help:"These seats; all have to be free."`
	Rows       nameList `placeholder:"N-1,..." help:"The free seats of these rows."`
	Sections   nameList `placeholder:"ID,..." help:"The free seats of these sections."`
	Area       *string  `placeholder:"ID" help:"The free places of this standing area."`
	Categories nameList `placeholder:"NAME,..." help:"Only places of these categories."`
	Quantity   *int     `placeholder:"N" help:"Only so many, the best first."`
	At         instant  `placeholder:"TIME" help:"When, as in '2027-05-01 12:00'. Default: now."`
}

// nameList are names with commas between them. An empty one stays, and is refused: a variable of a script that is not
// set must not select everything.
type nameList struct{ names []string }

// UnmarshalText adds the names of one flag.
func (l *nameList) UnmarshalText(text []byte) error {
	for name := range strings.SplitSeq(string(text), ",") {
		l.names = append(l.names, strings.TrimSpace(name))
	}
	return nil
}

// Run moves the places, or plans it.
func (e *eventMove) Run(ctx context.Context, con console) error {
	return e.move(con, func(api *shop.Client) (shop.Move, error) {
		if err := resolveTimesAt(ctx, api, e.Event, map[string]*instant{"--at": &e.At}); err != nil {
			return shop.Move{}, err
		}
		return api.Move(ctx, e.Event, shop.MoveWish{To: e.To, From: e.From, Seats: e.Seats.names, Rows: e.Rows.names,
			Sections: e.Sections.names, Categories: e.Categories.names, Area: e.Area, Quantity: e.Quantity, At: e.At.Time,
			Reason: e.Reason}, e.DryRun)
	})
}

type eventMoves struct{ eventName }

// Run prints the moves.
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
		fmt.Fprintf(out, "%s\t%s\t%s\t%d\t%s\t%s\t%q\n", m.ID, m.State, clock(&ev, m.At), m.Moved, m.Person, m.What, m.Reason)
	}
	return out.Flush()
}

type eventCancelMove struct {
	stockChange
	Move string `arg:"" help:"The id of the move."`
}

// Run cancels the move.
func (e *eventCancelMove) Run(ctx context.Context, con console) error {
	return e.move(con, func(api *shop.Client) (shop.Move, error) {
		return api.CancelMove(ctx, e.Event, e.Move, e.Reason, e.DryRun)
	})
}

type eventCapacity struct {
	stockChange
	Area     string `arg:"" help:"The id of the area."`
	Capacity int    `arg:"" help:"How many places it has from now on."`
}

// Run changes the capacity.
func (e *eventCapacity) Run(ctx context.Context, con console) error {
	return e.move(con, func(api *shop.Client) (shop.Move, error) {
		return api.SetCapacity(ctx, e.Event, e.Area, e.Capacity, e.Reason, e.DryRun)
	})
}
