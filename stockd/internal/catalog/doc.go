// Package catalog holds a node's in-memory view of the events on sale, with their prices, segments and charts.
//
// A [Catalog] is an immutable snapshot. A [Cache] builds snapshots from the ledger, reloading only the events that
// changed, and writes new events and charts to it. The charts of past events are kept compressed.
//
// Package node exports Catalog, Event, Segment and their companions as aliases, so their exported fields and methods
// are public API. Operations that only the node needs are therefore functions of this package, not methods.
package catalog
