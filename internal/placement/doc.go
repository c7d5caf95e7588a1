// Package placement turns a hold request into commands for the owners of an event's segments.
//
// An owner knows only its own segment, so every decision that spans segments is made here: which segments to try and in
// what order, how to split a party, whether a visitor must yield to the waitlist, whether a retry replays an earlier
// result, and whether a rejection means "sold out" or "try again". [Placer.Place] is the entry point.
//
// The package performs no I/O. It reaches owners, the waitlist and the ledger through a [Backend], and takes its clock
// and random numbers from the caller, so that the API server and the simulator run the same code.
package placement
