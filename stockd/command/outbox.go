package command

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"text/tabwriter"
	"time"

	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/serve"
)

// outboxCommand manages the transactional outbox, which holds the calls that must be made to payment providers or the
// inventory after a commit, such as refunds, voids and seat releases.
type outboxCommand struct {
	List  outboxListCommand  `cmd:"" help:"List unfinished calls to payment providers and the inventory, abandoned ones first."`
	Retry outboxRetryCommand `cmd:"" help:"Retry one outbox call now, or all abandoned calls."`
}

// outboxMax is the maximum number of calls listed.
const outboxMax = 1000

type outboxListCommand struct {
	ledgerFlags
	Dead bool `help:"List only abandoned calls, which are no longer retried."`
	JSON bool `help:"Print JSON."`
}

// Run lists the outbox calls that have not yet succeeded.
func (o *outboxListCommand) Run(ctx context.Context, con console) error {
	db, err := o.open(ctx)
	if err != nil {
		return err
	}
	defer db.Close()
	list, err := db.OutboxList(ctx, o.Dead, outboxMax)
	if err != nil {
		return err
	}
	calls := serve.Calls(list)
	if o.JSON {
		return con.json(calls)
	}
	if len(calls) == 0 {
		fmt.Fprintln(con.out, "nothing waits")
		return nil
	}
	w := tabwriter.NewWriter(con.out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "ID\tCALL\tTRIES\tSTATE\tABOUT\tLAST ERROR\n")
	for _, c := range calls {
		state := "again at " + c.Due.UTC().Format(time.RFC3339)
		if c.DeadAt != nil {
			state = "given up " + c.DeadAt.UTC().Format(time.RFC3339)
		}
		fmt.Fprintf(w, "%d\t%s\t%d\t%s\t%s\t%s\n", c.ID, c.Topic, c.Attempts, state, c.About, orDash(c.Error))
	}
	if len(calls) == outboxMax {
		fmt.Fprintf(w, "and perhaps more: these are the first %d\n", outboxMax)
	}
	return w.Flush()
}

type outboxRetryCommand struct {
	ledgerFlags
	ID  string `arg:"" optional:"" help:"The call's ID, as shown by stockd outbox list."`
	All bool   `help:"Retry all abandoned calls."`
}

// Run schedules the selected outbox calls for an immediate retry. A node executes them within a second.
func (o *outboxRetryCommand) Run(ctx context.Context, con console) error {
	if (o.ID == "") != o.All {
		return failure.ByMisuse(errors.New("specify either a call ID from `stockd outbox list --dead`, or --all"))
	}
	var id int64
	if !o.All {
		var err error
		if id, err = strconv.ParseInt(o.ID, 10, 64); err != nil || id <= 0 {
			return failure.ByMisuse(fmt.Errorf("%q is not a call ID; see `stockd outbox list --dead`", o.ID))
		}
	}
	db, err := o.open(ctx)
	if err != nil {
		return err
	}
	defer db.Close()
	n, err := db.OutboxRetry(ctx, time.Now(), id)
	if err != nil {
		return err
	}
	if n == 0 && id != 0 {
		return failure.ByMisuse(fmt.Errorf("call %d is already done or does not exist; see `stockd outbox list`", id))
	}
	if n > 0 {
		if err := db.Audit(ctx, currentUser(), "outbox.retry", callName(id), nil, netip.Addr{}); err != nil {
			return err
		}
	}
	fmt.Fprintf(con.out, "%d calls are due now; a node makes them within a second, and `stockd outbox list` shows what "+
		"is left\n", n)
	return nil
}

// callName returns the audit log's name for a call ID; 0 means all calls.
func callName(id int64) string {
	if id == 0 {
		return "all"
	}
	return strconv.FormatInt(id, 10)
}
