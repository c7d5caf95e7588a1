// Package order implements checkout, from a hold to its tickets: orders, payments, refunds and ticket issuing. Package
// steps contains the workflows. This package provides their I/O, batches it across orders, and runs the background
// workers that resume interrupted workflows.
//
// A sale has three phases: pin, decide and follow. First the order becomes paying and its seats are pinned. Then a
// payment event marks it paid, under the order's lock and only if every seat is pinned; this is the commit point.
// Finally the order is followed up: its seats are sold, the payment is captured and the tickets are issued.
//
//	pending_payment ──pay_start──► paying ──pay_ok──► paid ──issue──► issued
//	      │    ▲                     │ │ │              │
//	deadline   └──────pay_fail───────┘ │ └─deadline─┐   └─capture_fail──► cancelled
//	or cancel            provider silent             ▼
//	                          stuck ──deadline──► expired
//
// A free order takes the same steps with a built-in provider. If a buyer abandons a payment, it is voided at the
// provider, which counts as pay_fail, and the order is cancelled.
//
// A paid or issued order is refunding while a full or partial refund is in flight, and disputed during a chargeback.
// docs/own-shop/orders.md lists all states, transitions and postings.
//
// Each payment event (a "fact") is stored and applied exactly once, in one transaction with the state change, the
// postings and any outbox job that reverses the payment. Any node runs outbox jobs and retries them with exponential
// backoff. Jobs that exhaust their attempts stay in ledger.outbox, with dead_at set, for an operator.
//
// The package guarantees that an order is reported as paid only after the commit, and that a payment that pays for no
// order is reversed automatically. Provider calls must be idempotent. It accesses inventory only through a Stock, and
// Postgres only through package ledger.
package order
