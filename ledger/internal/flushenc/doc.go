// Package flushenc encodes a batch as the arguments of the SQL function ledger.flush, and computes the digests that the
// journal stores. Arrays are in Postgres's binary format, so the connection must have binary parameters enabled.
package flushenc
