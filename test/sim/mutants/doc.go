// Package mutants runs mutation tests: it injects one bug at a time into the product's code and checks that a simulator
// detects it.
//
// A mutant is a text replacement in one file, applied with `go build -overlay`, so the product contains no test hooks.
// The run fails if the original text no longer occurs; update the mutant when you change that code.
package mutants
