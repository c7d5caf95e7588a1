//go:build !race

package api

// buildFlags holds the flags for building a test cluster's nodes.
var buildFlags []string
