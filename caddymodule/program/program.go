// Package program exposes Caddy with the waiting room module as a function, for tests that run a whole deployment.
package program

import (
	caddycmd "github.com/caddyserver/caddy/v2/cmd"
	_ "github.com/caddyserver/caddy/v2/modules/standard" // as in the program that xcaddy builds

	_ "ticketrush/caddymodule" // the module itself
)

// Main runs Caddy's command line with the process's arguments.
func Main() { caddycmd.Main() }
