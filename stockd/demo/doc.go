// Package demo runs a complete deployment on one machine, for evaluation and tests: a private Postgres, several nodes,
// Caddy with the waiting room, and the shop.
//
//	demo ─┬─ Postgres        (pgdev)
//	      ├─ node-1 … node-3 (child processes that run `stockd serve`)
//	      ├─ caddy           (child process)
//	      ├─ the shop        (in this process)
//	      └─ sweeper         (child process in its own session; cleans up after the demo exits)
//
// The servers listen on loopback and keep their files in one temporary directory. Stop shuts them down in order and
// removes the directory. If the demo is killed, the kernel terminates its children (on Linux) and the sweeper removes
// the directory. Each child has its own process group, so Ctrl-C reaches only the demo.
package demo
