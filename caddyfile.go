// Package ticketrush embeds the demo's Caddyfile, for programs that run without the source tree.
package ticketrush

import _ "embed" // the Caddyfile

// Caddyfile is the configuration of the demo's edge.
//
//go:embed Caddyfile
var Caddyfile []byte
