// Package node runs one stockd node. It connects the ownership core to the clock, the ledger and the gossip, accepts
// commands for the whole cluster, and caches the catalog, the routes and the availability of events.
//
//	Do ── owner here? ── yes ──► loop ──► owner.Core ──► effects: lanes (flush), sessions, claims, replies
//	        └─ no ── one hop ──► the owner's internal listener
//
// Only the loop goroutine accesses the core. Effects run in other goroutines and post their results as inputs. The
// catalog is an immutable snapshot behind an atomic pointer. The routing table and each event's availability have their
// own mutexes, which are never held together or during I/O.
//
// Routes and counts are hints and may be stale. Only results that the core has committed are guaranteed.
package node
