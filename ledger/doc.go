// Package ledger stores inventory, orders, payments and waiting rooms durably in Postgres. Its SQL is in queries/,
// migrations/ and functions/, and the generated code in ledger/db. The SQL function ledger.flush writes all stock.
//
// It guarantees:
//   - A flush is one call and one transaction. A partition's work is applied only if its epoch, session and
//     sequence number match. Otherwise it is fenced, and none of it is ever written.
//   - A flush is idempotent: resending an applied batch returns its recorded outcomes.
//   - Claim and Load use separate snapshots, so a new owner sees everything that its predecessor committed.
//   - The row of a multi-segment hold changes only by compare-and-set (the Wide methods). Its seats change in
//     flushes that check the row.
//   - A room's batches are appended in order (RoomLane), fenced by the partition's epoch and session and by the
//     room's own fence. Resending a batch is safe; a different batch with the same number is rejected.
//   - seat_movements, flush_batches, order_events, payment_events, transfers, room_lobby and room_log are
//     append-only, except that an erasure may remove a refund reason from order_events. Each partition's batches
//     form a hash chain.
//
// The package uses the types of stockd/owner and stockd/stock, and writes their batches unchanged. Callers supply the
// time, except for sessions and expiry, which use the database's clock.
package ledger
