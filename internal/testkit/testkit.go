// Package testkit provides the fixtures that the tests of several packages share: polling, Postgres servers and the
// stockd program. Its subpackages add a migrated ledger (ledgertest) and in-process nodes (nodetest). They are separate
// so that the tests of the ledger and its dependencies can import this package without a cycle.
//
// Every fixture that needs Postgres or builds a program skips the test under `go test -short`.
package testkit

import "testing"

// SkipIfShort skips the test under `go test -short`. The reason completes the sentence "The test ...", as in "needs
// nginx".
func SkipIfShort(t testing.TB, reason string) {
	t.Helper()
	if testing.Short() {
		t.Skip("skipped by -short: the test " + reason)
	}
}
