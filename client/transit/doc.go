// Package transit encrypts connections between machines: from edges to nodes, and from node to node.
//
// A node with a certificate accepts TLS and plain HTTP on the same port, distinguished by the first byte, and announces
// its TLS support to the others. A running cluster can therefore enable TLS node by node. Guarantees:
//
//   - A client that trusts an authority never sends plain text to a node that is known to speak TLS, not even after a
//     failed handshake.
//   - A failed handshake is a dial error: nothing was sent, so the client may try another node.
//   - Changed certificate files are read again. Unusable files never replace a usable certificate.
//   - HTTP/1.1 over TLS keeps its connections: one handshake for each.
package transit
