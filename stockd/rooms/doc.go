// Package rooms runs the waiting rooms of the partitions that this node owns, and serves the edges' requests for them.
// Each room is a host.Host that stores its state in the ledger.
//
//	edge ── client.Room ──► internal listener ──► ServeHTTP ── owned here? ──► host.Host ──(batch)──► ledger.room_append
//	                                                  └── no: one hop, or 421, or 503
//
// A room's name hashes to a partition, and the partition's owner runs the room. The node reports when it gains a
// partition (Begin), loses it (End) or hands it off (LetGo). Each host opens its room in the ledger under the
// partition's epoch and session, which fences the writes of all earlier hosts. Two hosts of one room may therefore
// overlap briefly, but only one can commit.
//
// A host that fails or panics restarts from the ledger's state after a backoff. Other rooms are unaffected.
package rooms
