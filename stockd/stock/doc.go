// Package stock is the inventory engine. It selects and reserves seats and general admission units in one [Segment] of
// an event, in memory. Package owner runs the engine and commits its operations to the ledger.
//
// The engine is a deterministic state machine without I/O, clocks, randomness or locks, so the server, the tests and
// the simulator run the same code. A Segment is not safe for concurrent use.
//
// # Apply and Settle
//
// [Segment.Apply] turns a command into a tentative operation. The caller commits the operation and passes the outcome
// to [Segment.Settle], which finalizes it or rolls it back:
//
//	command ── Apply ──► Effect{Op} ── flush ──► Outcome ── Settle ──► Answer
//	               └───► Effect{Answer} (rejected without a commit: busy, seat taken, invalid)
//
// # States
//
// All seats of a hold share its state:
//
//	available ── hold ──► held ── pin ──► paying ── sell ──► sold
//	    ▲ release, expire  │ ▲── unpin ──────┘ │               │
//	    └──────────────────┴───────────────────┴── refund ─────┘
//
// A multi-segment hold has one sub-hold, called a leg, in each segment. Legs have the same states, but the hold's
// ledger row determines when they are freed.
//
// # Invariants
//
//   - Free + held + paying + sold equals the capacity, and a seat belongs to at most one hold. [Segment.Check] verifies
//     this.
//   - Apply only reduces availability, for example by reserving the seats of a new hold. All other changes take effect
//     in Settle, so a seat is never offered again before its release is committed.
//   - A hold has at most one operation in flight.
//   - Final results, including "sold out", are committed before they are returned, so a stale owner cannot report them.
//
// # Seat selection
//
// A block is the run of up to 64 seats between two aisles, stored as a uint64 bitmap of free seats. Adjacency comes
// from the [Layout], never from seat labels. The best-available search prefers adjacent seats near the focal point that
// leave no orphan (a free seat with no free neighbour); see [RungTogether] for the fallbacks.
package stock
