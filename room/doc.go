// Package room implements the admission logic of a waiting room: queue positions, the lobby's draw, the frontier, the
// admission rate, slots and claims.
//
// A room has one owner, a Room, and many edges, each an Edge. Both are state machines without I/O, clock, goroutines or
// locks; callers pass in the time.
//
//	        edge: ranks arrivals, checks passes                       owner: decides
//	join ──► queued ──(Report, Answer four times a second)──► counted ──(frontier passes the rank)──► eligible
//	claim ──► served by rank, rate and slots ──► inside ──(pass expiry + grace)──► slot free
//
// A visitor is identified by a Tid. A visitor is "called" once the frontier has passed their rank, and may then claim a
// pass.
//
// The owner's driver (package room/host) calls Sync, Claim, Renew, Leave and the setters as requests arrive, and Tick
// forty times a second. The Room collects the resulting changes as records. The driver takes them as a Batch, stores it
// durably, calls Stored, and only then responds. A Snapshot and the later batches rebuild the state.
//
// Invariants:
//
//   - At most MaxActive passes are valid. A slot is freed one grace period after its pass expired, or after the
//     visitor left and every live edge rejects the pass.
//   - Within an edition the frontier only advances, even across a restart: the owner stores it before publishing
//     it.
//   - On a full tick, the owner serves the pending claims of each group (main queue, slow lane) in rank order.
//     Between full ticks it serves claims only if there are enough passes for all of them.
//   - Two claims with the same tid get one pass.
//   - A direct admission (Admit) is granted only while the queue is empty, and within the same rate and slots.
//   - A place has one bearer. A single-use code moves it to another device, with its tid and rank (Offer,
//     Handover).
//   - The owner's count is the sum of the places that its edges issued, even if reports are lost, repeated or
//     late.
//   - An edge accepts no pass if its lease has expired or its estimate of the owner's clock is too imprecise.
//   - Memory grows with the number of admitted visitors. For waiting visitors the owner keeps only a bounded
//     buffer of recent joins, and 16 bytes per lobby visitor.
//
// A room may open repeatedly (Settings.Every). Each occurrence is an edition, which Tick starts when its lobby opens.
//
// The draw (package room/draw) ranks the lobby. Later visitors are ranked by arrival time on the owner's clock, within
// the error that Edge.Bound reports.
package room
