// Package gate validates tickets offline at a venue's door, using public keys, lists of valid and revoked tickets, and
// a log of scans.
//
// A Bundle holds an event's data. Fetch it before the doors open, and again whenever the network is available. A Log is
// a crash-safe, append-only file of scans.
//
// Merging logs is commutative and idempotent: a scan is identified by its ticket, gate and time, and a merged log is
// the union of all scans. Every scan of a seat after the earliest is reported once as a duplicate.
//
//	code ─► signature ─► event ─► revoked? ─► time, day ─► name ─► listed? ─► log ─► green, amber or red
//
// Offline gates cannot see each other's scans, so each may admit the same ticket once; merging their logs reveals this
// later. A bundle lists who was inside when it was fetched, but gates record no exits. Online check-in
// (POST /v1/events/{ev}/checkins) admits only one of two concurrent scans.
//
// The package makes no outgoing connections. The stockd gate command fetches bundles and uploads logs.
package gate
