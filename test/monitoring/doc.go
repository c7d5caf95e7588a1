// Package monitoring tests the files in deploy/monitoring: the alert rules, the dashboards and the scrape examples.
//
// The tests that need Prometheus have the build tag deploy, and run with `make test-monitoring`. The others check that
// the rules, their unit tests, the runbook and the metrics reference agree.
package monitoring
