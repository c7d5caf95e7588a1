package rest

import (
	"context"
	"time"
)

// requestMax bounds the time of a request, whatever its client does.
const requestMax = 30 * time.Second

// DetachContext lets a request finish although its client has gone away. A client that is out of patience comes back
// with the same request; a query that is cancelled under way costs its connection to Postgres, and making a new one
// costs more than the answer: with impatient clients in front that alone can bring a node down. Who still waits for a
// place, and streams, end with their client.
func DetachContext(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), requestMax)
}
