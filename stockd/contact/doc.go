// Package contact keeps the buyer of each order: address, name and language.
//
// The ledger has a contact encrypted and bound to its order. It finds an address by the order's pseudonym, and a name
// by keyed hashes of its words. Retention and erasure need no key; they are in package ledger.
package contact
