// Package order is what happens between a hold and a ticket: the order service, payment providers, and the issuing of
// tickets. Package steps decides what is done next for an order; this package does it, for many orders at a time, and
// has the workers that go on with what a crash has left.
//
// A sale is pin, decide, follow. The order turns paying and its seats are pinned; the provider's word turns it paid,
// under the order's lock and with every seat pinned: that is the commit point. Then the pins become sales, the payment
// is captured, and tickets are issued.
//
//	pending_payment ──pay_start──► paying ──pay_ok──► paid ──issue──► issued
//	      │    ▲                     │ │ │              │
//	deadline   └──────pay_fail───────┘ │ └─deadline─┐   └─capture_fail──► cancelled
//	or cancel            provider silent             ▼
//	                          stuck ──deadline──► expired
//
// An order of 0 takes the same steps with a provider of its own, which needs no bank. A buyer who does not want to pay
// after all leaves: the payment is voided at its provider, which is a pay_fail, and then the order is cancelled.
//
// From paid or issued, money may go back: refunding until it is sent, for all lines or some; disputed while the buyer's
// bank asks for it. docs/own-shop/orders.md has every state, what may follow, and the postings.
//
// What a provider tells is a fact: it is kept, applied once, and has its result, all in one transaction with the
// order's move, the postings and the call that gives money back. Those calls are made from the outbox: by any node,
// repeated with growing pauses, at last given up to people, who find them in ledger.outbox by dead_at.
//
// What it promises: "paid" is said after its commit only; money that pays nothing is given back, by itself; every call
// to a provider may be repeated. It knows stock only by the commands of a Stock, and Postgres only by the ledger
// package.
package order
