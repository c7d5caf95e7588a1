// Package charts embeds the seat maps that ship with stockd.
package charts

import _ "embed" // for go:embed

// Arena is the demo's arena in the format ticketrush-chart/1. `make generate` builds it with charts/arena.
//
//go:embed arena.json
var Arena []byte
