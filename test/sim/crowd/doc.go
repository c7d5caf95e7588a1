// Package crowd simulates a waiting room with a million visitors, many edges and one owner, under faults.
//
// It runs package room unmodified, and simulates the clocks, the network, the store and the visitors. A run is
// single-threaded and determined by its seed.
//
// It injects these faults:
//   - Edges restart or lose their connection to the owner, once while the owner seals the lobby list.
//   - The owner crashes before or after storing its last batch, and a new owner restores the room.
//   - Each edge's clock is off by up to 30 seconds, and drifts.
//   - Visitors open a second tab, give up, share access codes, and leave with or without notifying the room.
//
// Instead of faults, a run may have an adversary (adversary.go) whose bots take a hundred places per fan, claim passes
// and leave, or occupy all slots. The fans must still get their fair share.
//
// check.go verifies that the edges never accept more than max_active visitors, that each visitor has at most one valid
// pass, and that the frontier never decreases. Ranks must also follow arrival order within the clocks' error bounds.
// measure.go measures admission order, fairness within each class, waiting times and the admission rate.
//
// A second scenario (site.go) puts a room with `queue when_full`, `renew auto` and `release` in front of an unmodified
// site: a quiet phase, a surge, and another quiet phase, with browsers and clients without cookies. site_request.go and
// site_keeper.go model the Caddy module and must be kept in sync with it. site_check.go lists the checks.
package crowd
