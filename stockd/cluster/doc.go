// Package cluster tracks which nodes are alive, using memberlist's gossip protocol. Membership is only a hint: package
// owner proposes owners from it, and the ledger decides.
//
// The package works around these properties of memberlist:
//
//   - It forgets dead nodes and never heals a long partition, so Cluster rejoins missing seeds periodically.
//   - It calls delegates under its lock, so they must not block.
//   - A node's metadata is limited to 512 bytes.
//   - Leave must be called before Shutdown.
//   - It rejects a quick restart under the same name, so names have a random suffix and the node ID is in the
//     metadata.
//   - Without an encryption key, any host could evict a node.
package cluster
