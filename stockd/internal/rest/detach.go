package rest

import (
	"context"
	"time"
)

// requestTimeout limits how long a request runs with the context from DetachContext.
const requestTimeout = 30 * time.Second

// DetachContext returns a context that is not cancelled when the client disconnects, and expires after requestTimeout.
//
// A client that times out retries the same request. Cancelling a query in flight closes its Postgres connection, and
// reconnecting costs more than finishing the query, so impatient clients alone could overload a node. Streams and
// requests that still wait for admission are not detached.
func DetachContext(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
}
