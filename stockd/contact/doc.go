// Package contact stores the e-mail address, name and language of each order's buyer, and encrypts billing details.
//
// Contacts are encrypted in the ledger with a key derived for their order. Searches by address use the order's
// pseudonym, and searches by name use keyed hashes of the name's words. Retention and erasure need no key and are
// implemented in package ledger.
package contact
