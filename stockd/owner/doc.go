// Package owner manages a node's ownership of partitions. It maintains the node's session, claims and loads partitions,
// applies commands to their engines (package stock), commits the operations in batches, and hands partitions over when
// the cluster membership changes.
//
// [Core] is a deterministic state machine without I/O, goroutines, clocks or randomness, so the server, the tests and
// the simulator run the same code. The caller passes each [Input] to [Core.Step] from a single goroutine, executes each
// returned [Effect], and passes the results back as inputs.
//
// # Terms
//
//   - A session is the node's lease in the ledger. The node accepts operations only while it is valid.
//   - An epoch is a partition's fencing token. A new claim increases it, and the ledger rejects flushes that carry an
//     older one.
//   - A tenure is one period of ownership of a partition, under one epoch.
//   - A lane is a flush connection. Each partition always uses the same lane.
//
// # Partition states
//
//	idle ──► claiming ──► loading ──► serving ──► draining ──► releasing ──► idle
//
// A partition leaves idle when [Propose] assigns it to this node, and starts draining when it should move to another
// node. A fenced flush, a constraint violation, an engine panic or a lost session returns it directly to idle. If it is
// still assigned to this node, it is then claimed and loaded again.
//
// # Invariants
//
//   - A success or final rejection is returned only after its operation is committed. Only the engine's non-final
//     rejections and this package's [Problem] values are returned without a commit.
//   - A partition's flushes carry its epoch and consecutive sequence numbers. A hold has at most one operation in
//     flight.
//   - A lane has at most one batch in flight. If its outcome is unknown, the identical batch is resent until it is
//     known.
//   - A fenced or rolled-back batch was not committed. Its requests wait for the next tenure or get a retryable error.
//   - Safety never depends on clocks. The lease only stops a node from accepting work; the ledger's epoch check
//     prevents a stale owner from committing.
//
// # Operations across segments
//
// Any node can run [Wide], which creates a multi-segment hold; [Area], which sells a sharded area; and [Move], which
// moves stock between allocations. The ledger row of a multi-segment hold is authoritative. A Core checks its sub-holds
// (legs) against their rows after loading and every few seconds, and frees those whose hold was dropped or has ended.
package owner
