// Package mail sends buyers their tickets, and notifies them when an event is postponed or cancelled.
//
// The ledger queues a mail in the transaction that causes it (ledger/functions/mail.sql). The row refers to an order
// and contains no address. An Outbox on any node leases the row, gets a Letter with the order's current data from its
// Source, renders the Templates and submits the message to the SMTP Server.
//
// Delivery is at least once: if a node crashes after the server has accepted a message, another node resends it with
// the same Message-ID.
package mail
