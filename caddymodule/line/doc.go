// Package line holds one edge's state of each waiting room, and synchronizes it with the room's owner.
//
// A [Room] issues places and checks passes locally, using room.Edge, and syncs with the owner four times a second. The
// owner is either this process, which stores a [Journal] in Caddy's storage, or a stockd node. [Rooms] keeps each Room
// across configuration reloads.
//
// One mutex guards a Room's state. It is never held during a storage write or a call to the owner.
package line
