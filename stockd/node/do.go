package node

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// Transient errors of Do. The caller may retry the same command.
var (
	// ErrLedgerAway means that the ledger did not respond in time. The command may or may not have been committed.
	ErrLedgerAway = errors.New("the ledger cannot be reached")
	// ErrOverloaded means that the command was shed because too many requests are queued.
	ErrOverloaded = errors.New("too many requests are waiting")
	// ErrFailed means that the partition is being reloaded after an internal error.
	ErrFailed = errors.New("the partition is being reloaded after an internal error")
)

// ErrMoving means that the partition is changing owners. The caller may retry after RetryAfter.
type ErrMoving struct{ RetryAfter time.Duration }

func (e *ErrMoving) Error() string { return "the partition is moving between nodes" }

// errNotOwner means that a node neither owns the partition nor is about to.
var errNotOwner = errors.New("this node does not own the partition")

// errOwnerChanged aborts a request whose partition moved to another node while it waited.
var errOwnerChanged = errors.New("the partition's owner has changed")

// Retries to an unreachable owner back off exponentially from retryBackoff to retryBackoffMax, to spare the nodes that
// take over. The announcement of a new owner ends the wait early.
const (
	retryBackoff    = 20 * time.Millisecond
	retryBackoffMax = 8 * retryBackoff
)

// Do runs a command at the owner of its partition, forwarding it at most one hop. Successful and final results are
// returned only after they are committed. A command may omit the segment if it names a hold. If the partition is
// moving, Do retries for up to Config.QueueWait and then returns *ErrMoving.
func (n *Node) Do(ctx context.Context, cmd stock.Command) (stock.Answer, error) {
	part := partOf(&cmd)
	if cmd.Kind == stock.KindHold && stock.CoordinatorOf(cmd.Hold) != part {
		return stock.Answer{}, fmt.Errorf("hold id %v does not carry partition %d of its segment", cmd.Hold, part)
	}
	if err := n.saleBlocked(cmd.Kind); err != nil {
		return stock.Answer{}, err
	}
	begin := time.Now()
	since := begin
	// Only new holds are shed for their age. Other commands continue a purchase that is in progress.
	if cmd.Kind == stock.KindHold {
		since = arrivalTime(ctx, begin)
	}
	if begin.Sub(since) >= n.cfg.QueueWait {
		return stock.Answer{}, ErrOverloaded
	}
	answer, err := n.route(ctx, part, since.Add(n.cfg.QueueWait),
		func(ctx context.Context, target Owner, local bool) (stock.Answer, error) {
			if local {
				return n.doLocal(ctx, part, cmd, time.Since(since))
			}
			return n.doRemote(ctx, target, part, cmd, time.Since(since))
		})
	n.metrics.do.WithLabelValues(resultOf(answer, err)).Observe(time.Since(begin).Seconds())
	if err != nil || answer.Code == stock.CodeLimitBusy || answer.Code == stock.CodeBusy {
		if err := n.saleBlocked(cmd.Kind); err != nil { // the halt began while the command waited
			return stock.Answer{}, err
		}
	}
	n.recordRejection(&cmd, answer.Code)
	if err == nil && answer.Code == stock.CodeNoHold && answer.Seq == 0 && cmd.Kind != stock.KindUnleg {
		return n.confirmNoHold(ctx, cmd.Hold, answer)
	}
	return answer, err
}

func partOf(cmd *stock.Command) stock.PartitionID {
	if cmd.Segment != 0 {
		return stock.PartitionOf(cmd.Event, cmd.Segment)
	}
	return stock.CoordinatorOf(cmd.Hold)
}

// route calls the try function with the partition's current owner, and retries until it gets a result or the deadline
// passes. An attempt is aborted when the owner changes, because the old owner may be frozen, or cut off from the ledger
// and unaware that it lost the partition.
func (n *Node) route(ctx context.Context, part stock.PartitionID, until time.Time,
	try func(context.Context, Owner, bool) (stock.Answer, error)) (stock.Answer, error) {
	for pause := retryBackoff; ; pause = min(2*pause, retryBackoffMax) {
		target, known := n.routes.owner(part)
		local := !known || target.NodeID == n.cfg.NodeID || n.Local(part) && n.local[part].Load() >= target.Epoch
		if local {
			target.NodeID = n.cfg.NodeID
		}
		answer, err := try(ctx, target, local)
		if errors.Is(err, errOwnerChanged) {
			err = &ErrMoving{RetryAfter: retryBackoff}
		}
		var moving *ErrMoving
		if !errors.Is(err, errNotOwner) && !errors.As(err, &moving) {
			return answer, err
		}
		if time.Until(until) < retryBackoff {
			return stock.Answer{}, &ErrMoving{RetryAfter: retryBackoff}
		}
		if pause == retryBackoffMax { // a handover is announced sooner, and reading all owners would slow it down
			wakeUp(n.ownersStale)
		}
		n.routes.await(ctx, part, target.Epoch, min(pause, time.Until(until)))
		switch {
		case ctx.Err() != nil:
			return stock.Answer{}, context.Cause(ctx)
		case n.ctx.Err() != nil:
			return stock.Answer{}, ErrStopped
		}
	}
}

// arrivedKey is the context key for a request's arrival time.
type arrivedKey struct{}

// Arrived returns a context that carries the time at which a request reached the cluster. Do rejects a new hold with
// ErrOverloaded if its request is older than Config.QueueWait.
func Arrived(ctx context.Context, at time.Time) context.Context {
	return context.WithValue(ctx, arrivedKey{}, at)
}

func arrivalTime(ctx context.Context, fallback time.Time) time.Time {
	if at, ok := ctx.Value(arrivedKey{}).(time.Time); ok {
		return at
	}
	return fallback
}

// doLocal runs a command on this node's core. waited is the time that the client has already spent waiting.
func (n *Node) doLocal(ctx context.Context, part stock.PartitionID, cmd stock.Command,
	waited time.Duration) (stock.Answer, error) {
	reply := make(chan owner.Reply, 1)
	m := message{in: owner.Request{ID: n.requests.Add(1), Part: part, Command: cmd, Waited: waited}, reply: reply}
	select {
	case n.inbox <- m:
	case <-ctx.Done():
		return stock.Answer{}, context.Cause(ctx)
	case <-n.ctx.Done():
		return stock.Answer{}, ErrStopped
	}
	for {
		overtaken, changed := n.routes.ownedByOther(part, n.cfg.NodeID)
		if overtaken {
			return stock.Answer{}, errOwnerChanged
		}
		select {
		case r := <-reply:
			return r.Answer, problemError(r.Problem, r.RetryAfter)
		case <-changed:
		case <-ctx.Done(): // the command still runs; a retry with the same idempotency key gets its result
			return stock.Answer{}, context.Cause(ctx)
		case <-n.ctx.Done():
			return stock.Answer{}, ErrStopped
		}
	}
}

func problemError(p owner.Problem, after time.Duration) error {
	switch p {
	case owner.ProblemNone:
		return nil
	case owner.ProblemNotOwner:
		return errNotOwner
	case owner.ProblemMoving:
		return &ErrMoving{RetryAfter: after}
	case owner.ProblemLedgerAway:
		return ErrLedgerAway
	case owner.ProblemOverloaded:
		return ErrOverloaded
	default:
		return ErrFailed
	}
}

// doRemote forwards a command to another node, which never forwards it again. A failed call is safe to retry, because
// commands are idempotent by their key or their target state.
func (n *Node) doRemote(ctx context.Context, target Owner, part stock.PartitionID, cmd stock.Command,
	waited time.Duration) (stock.Answer, error) {
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	// Start watching late: most responses arrive first, which saves a goroutine.
	watch := time.AfterFunc(retryBackoff, func() {
		n.routes.watch(ctx, part, target.NodeID, func() { end(errOwnerChanged) })
	})
	defer watch.Stop()
	in, timeout := commandDoc{Part: part, Command: cmd, WaitedMs: waited.Milliseconds()}, n.cfg.QueueWait+time.Second
	out, err := n.peerConns.roundTrip(ctx, target.node(), in, timeout)
	if err != nil {
		if ctx.Err() != nil {
			return stock.Answer{}, context.Cause(ctx)
		}
		n.log.Debug("the owner could not be reached", "owner", target.NodeID, "error", err)
		return stock.Answer{}, &ErrMoving{RetryAfter: retryBackoff}
	}
	if out.Problem == owner.ProblemNotOwner {
		n.metrics.misdirected.Inc()
	}
	return out.Answer, problemError(out.Problem, time.Duration(out.RetryMs)*time.Millisecond)
}

// problemOf converts an error of Do to an owner.Problem.
func problemOf(err error) owner.Problem {
	switch {
	case errors.Is(err, ErrLedgerAway):
		return owner.ProblemLedgerAway
	case errors.Is(err, ErrOverloaded):
		return owner.ProblemOverloaded
	case errors.Is(err, ErrFailed):
		return owner.ProblemFailed
	}
	return owner.ProblemMoving
}

// confirmNoHold checks a CodeNoHold result against the ledger, because the owner's memory alone is not authoritative.
func (n *Node) confirmNoHold(ctx context.Context, hold uuid.UUID, answer stock.Answer) (stock.Answer, error) {
	row, _, err := n.store.stock.HoldByID(ctx, hold)
	switch {
	case errors.Is(err, ledger.ErrNotFound):
		return answer, nil
	case err != nil:
		return stock.Answer{}, fmt.Errorf("%w: %w", ErrLedgerAway, err)
	case row.State == stock.HoldHeld:
		return stock.Answer{}, &ErrMoving{RetryAfter: retryBackoff}
	}
	answer.Code = stock.CodeHoldExpired
	return answer, nil
}

// Find returns a hold from its owner's memory, or else from the ledger, so "not found" is authoritative. A hold that
// has ended is found only if its seats were sold.
func (n *Node) Find(ctx context.Context, hold uuid.UUID) (stock.HoldView, bool, error) {
	part := stock.CoordinatorOf(hold)
	if view, ok := n.findLocal(hold); ok {
		return view, true, nil
	}
	if target, known := n.routes.owner(part); known && target.NodeID != n.cfg.NodeID {
		var out holdDoc
		err := n.peers.call(ctx, target.node(), http.MethodGet, "/internal/v1/holds/"+hold.String(), nil,
			&out, 500*time.Millisecond)
		if err == nil && out.Found {
			return out.Hold, true, nil
		}
	}
	return n.findInLedger(ctx, hold)
}

func (n *Node) findLocal(hold uuid.UUID) (view stock.HoldView, ok bool) {
	if n.Local(stock.CoordinatorOf(hold)) {
		n.withCore(func(c *owner.Core) { view, _, ok = c.Hold(hold) })
	}
	return view, ok
}

func (n *Node) findInLedger(ctx context.Context, hold uuid.UUID) (stock.HoldView, bool, error) {
	row, seats, err := n.store.stock.HoldByID(ctx, hold)
	if errors.Is(err, ledger.ErrNotFound) {
		return stock.HoldView{}, false, nil
	}
	if err != nil {
		return stock.HoldView{}, false, fmt.Errorf("%w: %w", ErrLedgerAway, err)
	}
	// unsold seats are no longer held, even if their owners have not freed them yet
	if row.Leg && row.State == stock.HoldEnded {
		seats = slices.DeleteFunc(seats, func(s ledger.HoldSeat) bool { return s.State != stock.Sold })
	}
	if len(seats) == 0 || row.State != stock.HoldHeld && row.State != stock.HoldEnded {
		return stock.HoldView{}, false, nil
	}
	view := stock.HoldView{
		ID: row.ID, Event: row.Event, Segment: row.Segment, Generation: row.Generation,
		State: seats[0].State, Deadline: row.Deadline, MaxExpires: row.MaxExpires,
		Order: row.Order, Attempt: row.Attempt, Terms: stock.TermsOf(row.Quotas),
	}
	for _, s := range seats {
		view.State = max(view.State, s.State) // some sub-holds may be ahead of others
		view.Seats = append(view.Seats, s.HeldSeat)
	}
	return view, true, nil
}

// StalePins returns up to limit reservations in this node's partitions that have been pinned to a payment attempt for
// longer than age.
func (n *Node) StalePins(age time.Duration, limit int) (pins []owner.StalePin) {
	n.withCore(func(c *owner.Core) { pins = c.StalePins(n.Now().Add(-age).UnixMilli(), limit) })
	return pins
}
