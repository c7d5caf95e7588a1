package command

import "ticketrush/stockd/internal/setup"

type initCommand struct{ setup.Command }

// Run writes the keys, configuration and SQL of a new deployment.
func (i *initCommand) Run(con console) error { return i.Execute(con.out, con.err) }
