// Package chart parses, imports and validates seat maps, and compiles them into segments for package stock.
//
//	ticketrush-chart/1 ── Parse ──────┐
//	CSV ───────────────── Import ─────┼──► Chart ── Compile ──► segments, layouts, labels
//	pretix seating plan ─ Import ─────┘
//
// A chart has sections, a section has rows, a row has blocks (aisle to aisle), a block has seats. Areas are
// for general admission. A seat's label, section-row-seat, is unique. Schema is the JSON Schema of the
// native format.
//
// Compile is deterministic: every node compiles the stored chart itself and must get the same segments, seats
// and numbers.
//
// The package does no I/O and reads no clock.
package chart
