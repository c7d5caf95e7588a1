// Command stockd runs ticketrush's inventory and checkout service, and provides the tools to operate and audit it. The
// command line is implemented in package command.
package main

import "ticketrush/stockd/command"

func main() { command.Main() }
