// Package mail sends buyers their tickets, and tells them when an event is postponed or cancelled.
//
// The ledger queues a mail in the transaction that causes it (ledger/functions/mail.sql). The row names an order and
// no address. An Outbox on any node leases the row, asks its Source for the Letter as the order is now, fills the
// Templates, and hands the message to the Server.
//
// Delivery is at least once: if a node dies after the server has accepted a message, another sends it again, with the
// same Message-ID.
package mail
