// Package bulk batches the ledger's per-request queries. Each method handles one request, and shares its database call
// with concurrent requests of the same kind. Writes return after their commit, and reads see all earlier commits.
package bulk

import (
	"context"
	"database/sql"
	"fmt"

	"ticketrush/internal/batch"
	"ticketrush/internal/pgconn"
	"ticketrush/ledger/db"
)

// batchMax is the maximum number of requests in one call.
const batchMax = 256

// Call submits one request to a batch, and waits for its result.
type Call[A, R any] func(ctx context.Context, arg A) (R, error)

// none is the result of a write that returns nothing.
type none = struct{}

// Queries holds one batch queue for each kind of request. It is safe for concurrent use.
type Queries struct {
	orderQueries
	keyQueries
	sandboxQueries
}

// New returns the batched forms of q's queries. turns may be nil.
func New(q *db.Queries, turns *batch.Turns) *Queries {
	return &Queries{newOrderQueries(q, turns), newKeyQueries(q, turns), newSandboxQueries(q, turns)}
}

// batched returns a Call for a function that has one result per request.
func batched[A, R any](turns *batch.Turns, run func(context.Context, []A) ([]R, error)) Call[A, R] {
	b := batch.New(batchMax, turns, run)
	return func(ctx context.Context, arg A) (result R, err error) {
		if err = ctx.Err(); err == nil {
			result, err = b.Do(ctx, arg)
		}
		if err != nil && err == ctx.Err() { //nolint:errorlint // the database's errors are already classified
			err = fmt.Errorf("%w: %w", pgconn.ErrUnavailable, err)
		}
		return result, err
	}
}

// write returns a batched form of a function without results.
func write[A any](turns *batch.Turns, run func(context.Context, []A) error) func(context.Context, A) error {
	call := batched(turns, func(ctx context.Context, all []A) ([]none, error) {
		return make([]none, len(all)), run(ctx, all)
	})
	return func(ctx context.Context, arg A) error {
		_, err := call(ctx, arg)
		return err
	}
}

// found returns a Call for a function that leaves the result nil if there is no row. The Call then returns
// sql.ErrNoRows.
func found[A, R any](turns *batch.Turns, run func(context.Context, []A) ([]*R, error)) Call[A, R] {
	call := batched(turns, run)
	return func(ctx context.Context, arg A) (none R, err error) {
		row, err := call(ctx, arg)
		switch {
		case err != nil:
			return none, err
		case row == nil:
			return none, sql.ErrNoRows
		}
		return *row, nil
	}
}

// lookUp returns a Call for a query that returns the rows of the given keys in any order.
func lookUp[K comparable, R any](turns *batch.Turns, query func(context.Context, []K) ([]R, error),
	keyOf func(*R) K) Call[K, R] {
	return found(turns, func(ctx context.Context, keys []K) ([]*R, error) {
		rows, err := query(ctx, keys)
		byKey := make(map[K]*R, len(rows))
		for i := range rows {
			byKey[keyOf(&rows[i])] = &rows[i]
		}
		return column(keys, func(key K) *R { return byKey[key] }), err
	})
}

// column returns one value of each request, for use as an array argument.
func column[A, V any](all []A, value func(A) V) []V {
	values := make([]V, len(all))
	for i, a := range all {
		values[i] = value(a)
	}
	return values
}
