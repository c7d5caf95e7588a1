// Package mail emails buyers their tickets, and notifies them when an event is postponed or cancelled.
//
// It implements a transactional outbox: the ledger queues an email in the transaction that causes it
// (ledger/functions/mail.sql). The queued row refers to an order and contains no address. An [Outbox] on any node
// leases the row, gets the order's current data (a [Letter]) from its [Source], renders the templates and submits the
// message to the SMTP server.
//
// Delivery is at least once: if a node crashes after the server has accepted a message, another node resends it with
// the same Message-ID.
package mail
