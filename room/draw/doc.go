// Package draw implements the verifiable lottery that orders a lobby. It is a commit-reveal scheme, optionally combined
// with a public randomness beacon.
//
//	secret S ──► publish C = SHA-256(S) ──► seal the list: root R, count N, round ──► beacon ──► seed ──► ranks
//
// The lobby is a set of visitor IDs (tids), so arrival order and duplicates have no effect. Seal sorts the set and
// computes its Merkle root, and Sealed.Draw ranks it. Drawn.Receipt proves one visitor's rank. Drawn.WriteFile
// publishes the whole draw, which VerifyDraw checks.
//
// # The rule, ticketrush/draw/v1
//
// This section is a complete specification. u64(x) is 8 bytes, big-endian. str(x) is u64(length in bytes) followed by
// the UTF-8 bytes.
//
//   - Commitment: C = SHA-256(S), where S is 32 bytes.
//   - List: the distinct 16-byte tids, sorted bytewise. The root R is their Merkle tree hash (RFC 6962, section
//     2.1): a leaf is SHA-256(0x00 ‖ tid), a node is SHA-256(0x01 ‖ left ‖ right), and the root of an empty list is
//     the SHA-256 of the empty string.
//   - Seed: SHA-256(str("ticketrush/draw/v1") ‖ str(room) ‖ u64(edition) ‖ S ‖ R ‖ u64(N) ‖ str(source) ‖
//     u64(round) ‖ str(value)). Source, round and value come from the beacon; in mode "operator" they are "", 0 and
//     "". Edition and N are included because a Merkle root alone does not determine N, and so that any change to a
//     receipt is detected.
//   - Rank: a big-endian 64-bit number made of the bits 001 (class 1) and the first 61 bits of HMAC-SHA-256, with
//     the seed as key and the tid as message. Lower ranks go first, and the lower tid breaks a tie.
//   - Ordinal: the position in that order, starting at 1.
//
// # What it proves
//
// If the published seal names a future beacon round, not even the operator can choose or predict the order. In mode
// "operator", S and the list fix the order, but the operator knew S while the list was open and could have added tids
// to influence it. Neither mode proves that each tid is a person. A receipt proves membership and rank; verifying its
// ordinal requires the full list (VerifyDraw).
//
// Sealed and Drawn are immutable and safe for concurrent use, but List is not. The package uses no network, clock or
// goroutines, and takes randomness from an io.Reader.
package draw
