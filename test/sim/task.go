package sim

import (
	"context"
	"errors"
	"fmt"
	"iter"

	"github.com/google/uuid"

	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// task runs a workflow of package steps in a process, and implements steps.World (see sale.go and orders.go). Workflows
// make blocking calls but the simulator is single-threaded, so each task is a coroutine. A task resumes when its
// response arrives, or never if its process has died.
type task struct {
	steps.Steps
	*process
	next  func() (struct{}, bool)
	yield func(struct{}) bool

	remainingMs int64 // remaining TTL of the hold in the last response
	eager       bool  // does not wait for pins; the ledger must detect missing ones
}

// unavailableError reports why a call got no result. The call may have taken effect, or still may.
type unavailableError owner.Problem

func (a unavailableError) Error() string { return fmt.Sprintf("no response: problem %d", a) }

const errUnavailable = unavailableError(owner.ProblemLedgerAway)

type taskKey struct{}

// taskOf returns the task stored in ctx.
func taskOf(ctx context.Context) *task { return ctx.Value(taskKey{}).(*task) }

// runEnded is the panic value that unwinds a blocked task at the end of a run.
type runEnded struct{}

// run starts the given function in a new task, and returns when the task first blocks or finishes.
func (p *process) run(do func(ctx context.Context, t *task)) {
	t := &task{process: p}
	t.Steps = steps.Steps{World: t, Rules: rules}
	next, stop := iter.Pull(func(yield func(struct{}) bool) {
		defer func() {
			if r := recover(); r != nil && r != (runEnded{}) {
				panic(r)
			}
		}()
		t.yield = yield
		do(context.WithValue(context.Background(), taskKey{}, t), t)
	})
	t.next = next
	p.w.tasks = append(p.w.tasks, stop)
	next()
}

// respond runs the do function in a new task and passes its result to the then callback.
func (p *process) respond(then func(response), do func(ctx context.Context, t *task) (stock.Answer, error)) {
	p.run(func(ctx context.Context, t *task) {
		answer, err := do(ctx, t)
		then(response{Answer: answer, problem: problemOf(err), remainingMs: t.remainingMs})
	})
}

// problemOf converts a command's error to an owner.Problem.
func problemOf(err error) owner.Problem {
	var why unavailableError
	switch {
	case err == nil:
		return owner.ProblemNone
	case errors.As(err, &why):
		return owner.Problem(why)
	}
	return owner.ProblemMoving
}

// await starts an asynchronous operation and suspends the task until the operation calls its completion callback.
func (t *task) await(start func(back func())) {
	came, waits := false, false
	start(func() {
		if came = true; waits {
			t.next()
		}
	})
	if waits = true; !came && !t.yield(struct{}{}) {
		panic(runEnded{})
	}
}

// transact runs the do function in a transaction and returns its result, or errUnavailable if no response arrives.
func transact[T any](t *task, begin func() (end func()), do func() (T, error)) (result T, err error) {
	err = errUnavailable
	t.await(func(back func()) {
		var value T
		var txErr error
		t.queryIn(begin, func() {
			value, txErr = do()
			if broken := (*ConstraintError)(nil); errors.As(txErr, &broken) {
				t.w.fail("ledger constraint violated by a transaction of %s: %v", t.name, txErr)
			}
		}, func(ok bool) {
			if ok {
				result, err = value, txErr
			}
			back()
		})
	})
	return result, err
}

// read runs a transaction that locks no order.
func read[T any](t *task, do func() (T, error)) (T, error) { return transact(t, nil, do) }

// write runs a transaction on an order's row, which it locks until it commits. It returns errHalted during a halt.
func write[T any](t *task, id uuid.UUID, do func() (T, error)) (T, error) {
	return transact(t, t.lockOrder(id), func() (result T, err error) {
		switch l := t.w.ledger; {
		case l.halted && l.mutant != OrdersIgnoreHalt:
			t.w.seen[SawOrderHalted]++
			return result, errHalted
		case l.orders[id] == nil && t.w.loss.diverged:
			return result, steps.ErrNotFound
		}
		return do()
	})
}

// lockOrder returns a hook for process.queryIn that locks an order's row for the duration of the transaction.
func (t *task) lockOrder(id uuid.UUID) func() (end func()) {
	return func() func() {
		locked := t.w.ledger.locked
		locked[id]++
		return func() { locked[id]-- }
	}
}

// exec runs a transaction that locks no order and has no result.
func (t *task) exec(do func()) error {
	_, err := read(t, func() (any, error) { do(); return nil, nil })
	return err
}
