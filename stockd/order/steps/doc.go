// Package steps implements the payment workflows of an order, from the first attempt to the capture or refund. It has
// no network, database or clock of its own: all I/O goes through a World, so the simulator can run the same code.
//
//	stockd/order ──► Steps ◄── sim
//	                   │
//	                 World: the ledger, the owners of seats, payment providers
//
// Each method of Steps is one complete workflow. Any node may call it at any time, any number of times. If a process
// crashes between two steps, a background worker finds the order in the ledger and runs the workflow again.
//
// All workflows follow these rules:
//
//  1. An error from the World means that the outcome is unknown, unless it wraps ErrDeclined. The workflow stops,
//     and the next call repeats the step. Every step is therefore idempotent.
//  2. The order's row changes first; seats and money follow. Seats are sold after the order is paid, and unpinned
//     after the order has ended or its attempt has failed.
//  3. A payment is created at its provider after all seats are pinned, and captured after all seats are sold.
//  4. The provider is queried before an unpaid order ends, and the payment is voided afterwards. A payment that
//     succeeds in between either pays the order or is reversed.
//  5. A payment that pays for no order is always voided or refunded, even if the ledger has no record of it.
package steps
