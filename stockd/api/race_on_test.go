//go:build race

package api

// buildFlags enables the race detector in a test cluster's nodes, which are separate processes.
var buildFlags = []string{"-race"}
