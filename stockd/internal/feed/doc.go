// Package feed provides the ordered feed of changes to holds, orders, refunds and stock, and delivers it to webhooks.
//
// All state is in the ledger, and ledger/functions/feed.sql explains how entries are ordered. Every node runs the same
// workers, so none has to be elected, and any continues the work of one that has failed.
package feed
