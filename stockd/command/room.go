package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"text/tabwriter"

	"ticketrush/client/shop"
	"ticketrush/stockd/command/failure"
)

type roomCommand struct {
	List     roomList     `cmd:"" help:"List the waiting rooms with their owners."`
	Assign   roomAssign   `cmd:"" help:"Assign a waiting room to an organiser or to the operator."`
	Open     roomOpen     `cmd:"" help:"Let organisers attach events to a waiting room and issue codes for it."`
	Withdraw roomWithdraw `cmd:"" help:"Revoke organisers' access to a waiting room. Existing events keep the room."`
}

type roomList struct {
	apiFlags
	JSON bool `help:"Print the rooms as JSON."`
}

// Run lists the rooms.
func (l *roomList) Run(ctx context.Context, con console) error {
	api, err := l.client()
	if err != nil {
		return err
	}
	rooms, err := api.Rooms(ctx)
	if err != nil {
		return err
	}
	if l.JSON {
		return con.json(rooms)
	}
	return printRooms(con, rooms...)
}

func printRooms(con console, rooms ...shop.RoomAccess) error {
	yesNo := map[bool]string{true: "yes", false: "no"}
	w := tabwriter.NewWriter(con.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "ROOM\tOWNER\tASSIGNED\tOPEN TO\tSERVED")
	for _, r := range rooms {
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", r.Name, cmp.Or(r.Organiser, "(operator)"), yesNo[r.Assigned],
			cmp.Or(strings.Join(r.OpenTo, ","), "-"), yesNo[r.Served])
		for _, warning := range r.Warnings {
			fmt.Fprintln(con.err, "warning:", warning)
		}
	}
	return w.Flush()
}

// roomTarget holds the arguments and flags shared by commands that change access to a room.
type roomTarget struct {
	apiFlags
	Room   string `arg:"" help:"The name of the waiting room. It need not exist yet."`
	Reason string `help:"Reason to record in the audit log."`
}

func (t *roomTarget) change(ctx context.Context, con console, change shop.RoomAccessChange) error {
	api, err := t.client()
	if err != nil {
		return err
	}
	change.Reason = t.Reason
	room, err := api.ChangeRoomAccess(ctx, t.Room, change)
	if err != nil {
		return err
	}
	return printRooms(con, room)
}

type roomAssign struct {
	roomTarget
	Organiser string `arg:"" optional:"" help:"The organiser who becomes the room's owner."`
	Operator  bool   `help:"Assign the room to the operator."`
}

// Run assigns the waiting room to an organiser or to the operator.
func (a *roomAssign) Run(ctx context.Context, con console) error {
	if a.Operator == (a.Organiser != "") {
		return failure.ByMisuse(errors.New("name the room's owner: either an organiser, or --operator"))
	}
	return a.change(ctx, con, shop.RoomAccessChange{Organiser: &a.Organiser})
}

type roomOpen struct {
	roomTarget
	Organisers []string `arg:"" help:"The organisers' names."`
}

// Run allows the named organisers to use the waiting room for their events.
func (o *roomOpen) Run(ctx context.Context, con console) error {
	return o.change(ctx, con, shop.RoomAccessChange{OpenTo: o.Organisers})
}

type roomWithdraw roomOpen

// Run revokes the named organisers' access to the waiting room.
func (w *roomWithdraw) Run(ctx context.Context, con console) error {
	return w.change(ctx, con, shop.RoomAccessChange{WithdrawFrom: w.Organisers})
}
