// Package admission records who enters and leaves an event, and decides whether a ticket may enter.
//
// The only stored facts are scans and their undos. All else is derived from the [History] of a seat, or of one unit of
// an area: its scans in order of time, without those that were undone. These invariants hold:
//
//  1. A seat is inside if its latest scan is an entry. For a ticket with days, only entries of the current day count.
//  2. An online entry is recorded only if the seat is not inside. It is decided while the ticket's row is locked, and
//     is ordered after all scans that the seat has. Online scanners therefore never admit a seat twice.
//  3. An offline scan has already happened, so it is always recorded. Scans form a set: neither the order of uploads
//     nor a retry changes the outcome.
//  4. A double entry is an entry that directly follows another of the same seat and day. In, out, in is none. An exit
//     is recorded even if the seat is not inside, because its entry may still be uploaded.
//  5. An undo is permanent. No retry, upload or restoration brings the scan back.
//  6. A rehearsal has scans of its own, which nothing else reads.
//  7. Each real entry is also a row of ledger.checkins, which refunds and orders read. A trigger copies rows that are
//     written only there into the history.
//  8. Before a result is returned, the seat's latest scans are in the [Memory] of all reachable nodes. If Postgres
//     loses commits, the next scan of the seat or [Door.Worker] writes them again. Exits and undos are remembered like
//     entries, so a restored history has them too.
//  9. A reader of [Door.Changes] misses no commit. Its cursor lists the transactions that were still running, so it
//     does not depend on the order in which they commit.
//
// The package neither verifies ticket codes nor authenticates scanners.
package admission
