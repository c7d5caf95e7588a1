// Package botfilter decides when a visitor's place in the queue starts to count.
//
// While the visitor's network has free places, the client only has to present its place again. Further places cost a
// 45-second delay or a proof of work. Above the allowance of one address, places are also delayed by a growing interval
// that no proof of work shortens; see [Networks.Schedule].
//
// The filter never rejects a visitor. Each [Verdict] lists the ways to settle the place, and waiting is always one of
// them unless the site requires accounts.
//
// The package does no I/O and reads no clock; callers pass the time.
package botfilter
