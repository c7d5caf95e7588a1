// Package rush is a load generator that simulates a crowd of fans. Each fan sends the requests of a browser on the
// shop's pages: it queues, loads the map, holds seats, pays and loads its tickets. Some abandon their seats, and some
// compete for the same ones. Afterwards the rush compares what the API acknowledged with the final state.
//
// Package waitpage, shop_pages.go and order_page.go mirror the pages' scripts, and must change with them.
// TestRushFanSendsTheRequestsOfABrowser in test/browser compares a fan with Chromium.
//
//	Run ─► fans (one goroutine each) ─► tally: counts, samples, one row per second
//	          │                           │
//	          ▼                           ▼
//	       edge and API                progress, Summary, Verdict, report
//
// It uses only public endpoints, so it works against any deployment with the sandbox payment provider. It detects the
// losses that a client can observe: an acknowledged hold that expired early, or an acknowledged order or payment that
// disappeared.
//
// The seed determines the fans' profiles. The outcome also depends on timing.
package rush
