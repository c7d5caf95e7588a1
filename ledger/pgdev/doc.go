// Package pgdev runs a private Postgres server for the demo and for tests. It needs only the server binaries, and by
// default uses no TCP port, system cluster or configuration file. The server listens on a Unix socket in its own
// directory, runs as an unprivileged user if the caller is root, and stops when its parent exits.
//
// It is not meant for production.
package pgdev
