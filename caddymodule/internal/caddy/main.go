// Command caddy is the edge of the demo and the tests. It has the same modules as the program that xcaddy.sh builds,
// but is compiled within this Go module, without resolving its dependencies again.
package main

import "ticketrush/caddymodule/program"

func main() { program.Main() }
