// Package command implements the stockd command line, with one file per command. The commands parse flags, call other
// packages and print results. Package config reads a node's settings, and package serve runs the node.
//
// All commands use the exit codes of package failure. On failure, a command prints one message with the cause and the
// remedy. docs/reference/commands.md is generated from the struct tags in this package.
package command
