// Package upstream connects the edge to stockd. It provides the client that a configuration's rooms and routes share,
// the reverse_proxy transport, and the availability cache.
package upstream

import "github.com/caddyserver/caddy/v2"

// App is the part of the "waiting_room" Caddy app that Transport and StockCounts use.
type App interface {
	caddy.App
	// Cluster returns the client for the given nodes, or for the app's own nodes if none are given.
	Cluster(nodes StockdNodes) (*Cluster, error)
	// Counts returns the availability cache.
	Counts() *Counts
}

// RoomVar is the request variable with the name of the last room that handled the request.
const RoomVar = "waiting_room.room"
