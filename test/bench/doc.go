// Package bench compares ticketrush's durable holds with two common designs, called peers: Redis in front of Postgres,
// and Postgres with one row per seat. All systems run on the local machine, and one load generator tests them in
// interleaved trials.
//
// The peers do less work. They have no journal, per-buyer limits, fencing, failover, hold expiry or input validation.
// The Redis design takes the lowest free seats of a section, which need not be adjacent.
package bench
