// Package chaos injects faults into a real deployment under load, and then verifies its guarantees.
//
//	crowd ──► Caddy ──► node 1..3 ──► Postgres      faults: kill, pause, handover, restarts, cut connections,
//	  └──────────────────┘  (also directly)          network partitions, a full disk, failovers
//	  │
//	  history ──► porcupine, seat by seat · reconcile · gap meters ──► a report and the exit code
//
// Package demo starts the real programs: stockd, Caddy with the module, and Postgres. Clients (package client/shop)
// follow the API's rules: they retry with the same Idempotency-Key, honour Retry-After, and fail over to another node.
//
// The failover faults start their own Postgres servers (package pgtest). Those that lose commits must cause a halt, and
// are followed by the recovery runbook. After all faults, every ticket that a buyer received is scanned at a gate.
//
// All figures are measured at the clients. A segment's gap is the longest period in which it had requests in flight and
// none succeeded. A fault's outage is the median of its longest gaps over several repetitions, less the gap without a
// fault. The history of each seat must be linearizable against a model in which the seat is free, held by one hold, or
// sold through that hold.
package chaos
