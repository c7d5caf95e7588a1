// Package openlog implements a room's transparency log: an append-only, tamper-evident Merkle log of the room's
// decisions and their reasons.
//
// An entry is a one-line JSON object of at most EntryMax bytes, with the fields "n" (its index), "at", "kind",
// "edition" and optionally "why". Further fields depend on its Kind. Log checks only this common format.
//
// A log is published as these files:
//
//	checkpoint                C2SP tlog-checkpoint: origin, size and root, signed with the room's Ed25519 key
//	tile/<L>/<N>[.p/<W>]      C2SP tlog-tiles: 256 hashes of level 8·L
//	tile/entries/<N>[.p/<W>]  256 entries, each prefixed with a two-byte length
//	draw                      the published draw (package draw), which is not part of the tree
//
// Log appends entries and computes the root, keeping at most 63 hashes. Tiles serves the tiles from entries that the
// caller stores. Verify reads a whole log, recomputes the root, and checks the signature and earlier checkpoints. It
// also checks that commitment, seal and draw occur in that order, and that the frontier never moves back.
//
// # What it proves
//
// A checkpoint saved by a third party, such as a fan, a witness or an archive, commits the operator to all earlier
// entries; pass it in Options.Seen. Without one, the operator could rewrite the log and sign it with the same key.
// Timestamps in entries come from the operator and cannot be verified.
//
// Tiles is safe for concurrent use, but Log is not. The package uses no network, clock or goroutines.
package openlog
