// Package client routes API requests to the stockd node that owns their resource.
//
// A [Client] is an http.RoundTripper. It long-polls any node's internal listener for the routes (partition → node and
// epoch), derives the partition from the ID in the request's path, and sends the request to the owner. It hides cluster
// changes from the caller: it follows a 421 (wrong node), retries a 503 with X-Stockd-Retry-After-Ms (partition
// moving), temporarily ejects unreachable nodes, and uses a short timeout for nodes that have left the cluster.
//
// A request is retried only if that is safe: it was never sent, it is a read, or it has an Idempotency-Key. If all
// attempts fail, the client returns a 503 problem document. It returns an error only if the request's context is done
// or its body cannot be read.
//
// The package must not import the node's packages.
package client
