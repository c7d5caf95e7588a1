// Package bench compares ticketrush with common designs, called peers. Whole purchases are compared with a plain Go and
// Postgres shop. Holds are compared with Redis in front of Postgres, and with Postgres with one row per seat. All
// systems run on the local machine, and one load generator tests them in interleaved trials.
//
// The peers do less work. They have no journal, per-buyer limits, fencing, failover, hold expiry or input validation,
// and their seats need not be adjacent.
package bench
