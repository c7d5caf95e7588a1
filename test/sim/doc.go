// Package sim is a deterministic, single-threaded simulator of the cluster. It runs stockd/owner, stockd/stock,
// stockd/order/steps, internal/placement and internal/witness unmodified, and simulates the clocks, the network, the
// ledger, the payment provider and randomness. A seed reproduces its run exactly.
//
//	clients ──► processes, each with an owner.Core and its stock.Segments ──► Ledger
//	   ▲            │ ▲ gossip, forwards, announcements: late, false, cut     ▲
//	   └─ checker ◄─┘ └─ faults: kill, pause, partition, clock skew …         │ calls: slow, lost, duplicated
//
// The files are organised as follows:
//   - world.go, run.go, plan.go: the event loop, the phases of a run, and each seed's configuration
//   - process.go, driver.go, route.go: the equivalent of stockd/node, which drives a core and routes commands
//   - share.go, wide.go, placement.go: sharded areas, multi-segment holds, and the backend of package placement
//   - task.go, sale.go, orders.go, refund.go, sweep.go: order workflows and their background workers
//   - client.go, provider.go, fault.go: the buyers, the payment provider, and fault injection
//   - shop.go, external.go: in every seventh seed, a shop with its own payment provider, and its requests
//   - check*.go, counts.go: the invariants and the coverage counters
//
// Loss detection follows stockd/node step by step: server.go has the Postgres servers and connection epochs, session.go
// the check, barrier.go the exchange of marks, halt.go the evidence. In every fifth seed, fault_loss.go replaces the
// ledger with an older copy or starts a second primary, and later runs the recovery. check_loss.go does not read marks:
// it numbers the commits of each history and tracks which process has observed which.
//
// The simulated ledger (ledger*.go) is in memory, with one method per transaction. A differential test runs random
// sequences against it and Postgres, and compares every result and all rows. driver.go and server.go model concurrency
// and failures: a flush locks its partition rows until it commits, a claim skips locked rows, an order update locks the
// order, a server crash releases all locks, and the response to a commit may be lost.
//
// The invariants in invariants.md are checked against the ledger's rows after each commit and each delivered response.
// Once the faults end, every partition must get an owner, and every order, hold and payment must reach a final state.
//
// Mutants are deliberate bugs that the simulator must detect. mutant.go lists those in the simulated components;
// package mutants injects the others into the product's code at build time.
//
// Not simulated: accounting postings (the provider's balance is compared with sales and refunds instead), disputes,
// chargebacks, rejected refunds, HTTP, the waitlist, the state file, the quarantine of area units, adoption, and a
// second loss in one run. Package ledger tests on a real server that concurrent transactions are equivalent to a serial
// order.
package sim
